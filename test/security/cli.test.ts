/** The CLI, run in this process, against one secured cluster. Each test has its own configuration directory. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { after, before, test } from 'node:test';
import { type Fleet, startFleet } from '@fleetmq/testkit';
import { execute } from '../../apps/cli/src/testing/terminal.ts';

const directory = mkdtempSync(join(tmpdir(), 'fleetmq-cli-'));
let fleet: Fleet;
let cluster: string;
let admin: ReturnType<typeof workstation>;

before(async () => {
  fleet = await startFleet({ controllers: 1, brokers: 2, secure: true, topics: { orders: {}, payroll: {} } });
  const { caFile, user, passwordFile } = fleet.security;
  cluster = `--url ${fleet.url} --tls-ca ${caFile}`;
  admin = workstation();
  await admin.ok(`login ${cluster} --user ${user} --password-file ${passwordFile}`);
});
after(async () => {
  await fleet[Symbol.asyncDispose]();
  rmSync(directory, { recursive: true });
});

function workstation() {
  const home = mkdtempSync(join(directory, 'home-'));
  const run = (line, options = {}) =>
    execute(line.split(' '), { ...options, env: { XDG_CONFIG_HOME: home, FLEETMQ_URL: '', ...options.env } });
  const ok = async (line, options) => {
    const { code, out, err } = await run(line, options);
    assert.equal(code, 0, `${line}: ${err}`);
    return out;
  };
  const fails = async (line, expectedCode, pattern, options) => {
    const { code, err } = await run(line, options);
    assert.match(err, pattern);
    assert.equal(code, expectedCode, err);
    return err;
  };
  const json = async (line, options) => JSON.parse(await ok(`${line} -o json`, options));
  const stored = (name) => readFileSync(join(home, 'fleetmq/contexts', `${name}.json`), 'utf8');
  return { run, ok, fails, json, stored };
}

function file(name, text) {
  writeFileSync(join(directory, name), text);
  return join(directory, name);
}

function typing(keys) {
  const stdin = new PassThrough();
  stdin.write(keys);
  return { stdin, isTty: true };
}

async function loggedIn(name) {
  await fleet.client.admin.users.set(name, `${name}-secret`, { iterations: 4_096 });
  const station = workstation();
  await station.ok(`login --context prod ${cluster} --user ${name}`, { env: { FLEETMQ_PASSWORD: `${name}-secret` } });
  return station;
}

test('a login at the prompt stores a token but no password, and logout revokes it', async () => {
  await admin.ok('user create alice', typing('pä ss\rpä ss\r'));
  const { ok, fails, json, stored } = workstation();
  const login = `login --context prod ${cluster} --user alice`;
  await fails(
    login,
    4,
    /^Password for alice: \n.*\n {2}try: check the user name and the password\n$/,
    typing('wrong\r'),
  );
  assert.deepEqual(await json('context list'), []);
  await ok(login, typing('pä ss\r'));
  assert.match(
    await ok('whoami'),
    /^principal: +User:alice\nmethod: +password\nexpires: .*\ncluster: .*\ncontext: +prod\n$/,
  );
  assert.doesNotMatch(stored('prod'), /pä ss/);

  const { token } = JSON.parse(stored('prod')).session;
  assert.deepEqual(await json('logout'), { context: 'prod', revoked: true });
  assert.ok(!stored('prod').includes(token));
  await fails('whoami', 4, /was revoked.*\n {2}try: get a new token/, { env: { FLEETMQ_TOKEN: token } });
  await fails('topic list', 4, /alice is not logged in.*\n {2}try: fleetmq login --context prod\n/);
  await ok('login --password-file -', { stdin: 'pä ss\n' });
  assert.equal((await json('whoami')).principal, 'User:alice');
});

test('a session that has ended says why, and how to log in again', async () => {
  const { ok, fails } = await loggedIn('bob');
  await admin.ok('user set-password bob', { env: { FLEETMQ_NEW_PASSWORD: 'changed' } });
  await fails('topic list', 4, /was ended by .* a password change.*\n {2}try: fleetmq login --context prod\n/);
  await ok('logout');
});

test('an expired session ends a stream with advice, but a password file outlasts it', async () => {
  const settings = { gateway: { 'security.session-ms': '1s' } };
  await using brief = await startFleet({ controllers: 1, brokers: 1, secure: true, settings, topics: { t: {} } });
  const { caFile } = brief.security;
  await brief.client.admin.users.set('quick', 'secret', { iterations: 4_096 });
  await brief.client.admin.acls.create({
    principal: 'User:quick',
    operation: 'READ',
    resourceType: 'topic',
    resourceName: 't',
  });
  const passwordFile = file('quick.password', 'secret');
  const { ok, fails } = workstation();
  await ok(`login --context brief --url ${brief.url} --tls-ca ${caFile} --user quick --password-file ${passwordFile}`);
  const patient = ok(`consume t --from earliest -n 1 --password-file ${passwordFile}`);
  const expired = /the session of context brief expired at .*\n {2}try: fleetmq login --context brief\n/;
  await fails('consume t', 4, expired);
  await fails('topic list', 4, expired);
  // A second session, which began after the consumer's first, has expired too.
  await ok(`login --password-file ${passwordFile}`);
  await fails('consume t', 4, expired);
  await brief.client.producer().send('t', 'late');
  assert.equal(await patient, 'late\n');
});

test('missing credentials and TLS failures say what to do', async () => {
  const { fails } = workstation();
  const plain = fleet.url.replace('https:', 'http:');
  await fails(`topic list ${cluster}`, 4, new RegExp(`not logged in\n {2}try: fleetmq login ${cluster} --user NAME\n`));
  await fails(`login ${cluster}`, 2, /give --user, --token-file or --tls-cert/);
  await fails(`topic list --url ${fleet.url}`, 3, /try: give the cluster's CA certificate with --tls-ca/);
  await fails(`login --url ${fleet.url} --user admin`, 3, /^error .*\n {2}try: .*--tls-ca/, typing(''));
  await fails(`topic list --url ${plain}`, 3, /try: use an https:\/\/ address, with --tls-ca/);
  await fails(
    `topic list --url ${plain} --tls-ca ${fleet.security.caFile}`,
    2,
    /try: use an https:\/\/ address, or drop/,
  );
  await fails(`topic list --url ${fleet.url} --tls-ca ${fleet.security.passwordFile}`, 2, /contains no certificate/);
  const { cert, key } = await fleet.security.issue({ client: 'old', validForMs: -1_000 });
  const expired = `--tls-cert ${file('old.crt', cert)} --tls-key ${file('old.key', key)}`;
  assert.match(
    (await workstation().run(`whoami ${cluster} ${expired}`)).err,
    /try: check .* expiry .*fleetmq certs show/,
  );
});

test('a denial names the grant that lifts it', async () => {
  const { ok, fails } = await loggedIn('carol');
  const lift = async (line) => {
    const [, grant] = /try: ask an administrator to run fleetmq (acl grant User:carol .*)/.exec(
      await fails(line, 4, /UNAUTHORIZED/),
    );
    await admin.ok(grant);
    await ok(line);
  };
  await lift('topic alter payroll -c retention.ms=30d');
  await lift('user set-password carol-2 --generate-password');
  await lift('cluster describe');
  await admin.ok('acl deny carol --operation describe --cluster --yes');
  await fails('cluster describe', 4, /a deny rule applies\n {2}try: .*fleetmq acl check/);
});

test("rules for a certificate's subject and for Kafka's operations are listed and revoked as they were given", async () => {
  const subject = 'CN=till,OU=pay';
  await admin.ok(`acl grant ${subject} --operation AlterConfigs,idempotent_write,create --cluster`);
  assert.deepEqual(
    (await admin.json(`acl list ${subject}`)).map(({ principal, operation }) => `${principal} ${operation}`),
    ['ALTER_CONFIGS', 'IDEMPOTENT_WRITE', 'CREATE'].map((operation) => `User:${subject} ${operation}`),
  );
  await admin.ok('acl check cn=till,ou=pay --operation create --topic anything');
  for (const command of ['list CN=till', 'check CN=till --operation read --topic t', 'revoke CN=till --yes']) {
    assert.match((await admin.run(`acl ${command}`)).err, /leaves out the rules for "User:CN=till,OU=pay"/);
  }
  await admin.ok(`acl revoke ${subject} --cluster --yes`);
  assert.deepEqual(await admin.json(`acl list ${subject}`), []);
});

test('the shortcuts allow producing and consuming, and nothing else', async () => {
  const [shop, billing] = [await loggedIn('shop'), workstation()];
  const { cert, key } = await fleet.security.issue({ client: 'billing' });
  await billing.ok(`login ${cluster} --tls-cert ${file('b.crt', cert)} --tls-key ${file('b.key', key)}`);
  await admin.ok('acl grant shop --producer --topic orders');
  await admin.ok('acl grant CN=billing --consumer --topic ord* --group billing');

  await shop.ok('produce orders --create', { stdin: 'one coffee\n' });
  assert.equal(await billing.ok('consume orders -g billing --from earliest -n 1'), 'one coffee\n');
  assert.equal(await billing.ok('consume orders --from -1 --until end'), 'one coffee\n');
  assert.equal((await billing.json('group list'))[0].groupId, 'billing');
  await billing.ok('group describe billing');
  assert.deepEqual(
    (await shop.json('topic list')).map(({ name }) => name),
    ['orders'],
  );
  await shop.fails('consume orders --from earliest -n 1', 4, /--topic orders --operation read/);
  await shop.fails('produce payroll', 4, /--topic payroll with --producer, --consumer or/, { stdin: 'x\n' });
  await billing.fails('produce orders', 4, /acl grant User:CN=billing --topic orders --operation write/, {
    stdin: 'x\n',
  });
  await billing.fails('consume orders -g other -n 1', 4, /--group other --operation read/);
});

test('check names the deciding rule, and revoke deletes only what matches', async () => {
  const { ok, run, fails, json } = admin;
  const rules = async () =>
    (await json('acl list dave')).map((acl) => `${acl.allow} ${acl.operation} ${acl.resourceName}`);
  assert.match((await run('acl grant dave --consumer -t pay* -g g --dry-run')).err, /there is no user dave/);
  for (const principal of ['oidc:https://a.test#ns:*', 'Group:team-*', 'CN=*'])
    assert.match((await run(`acl grant ${principal} --producer -t a --dry-run`)).err, /is not a wildcard/);
  assert.deepEqual(await rules(), []);
  await ok('acl grant dave --consumer -t pay* -g g');
  await ok('acl grant Group:staff --producer -t payroll');
  await ok('acl deny dave --operation read -t payroll --host ::ffff:10.0.0.7 --yes');

  assert.match(await ok('acl check dave --consumer -t payroll'), /allowed +allow User:dave READ on topic pay\*\n$/);
  assert.match(await ok('acl check dave --producer -t payroll --member-of staff'), /allow Group:staff WRITE/);
  const denied = await run('acl check dave --operation read,write -t payroll --host 10.0.0.7');
  assert.match(denied.out, /denied +deny User:dave READ on topic payroll from 10\.0\.0\.7\nWRITE .* denied +default/);
  assert.equal(denied.code, 1);

  await fails('acl revoke dave -t payroll --yes', 1, /no allow rule of User:dave matches/);
  await fails('acl revoke dave', 2, /This will delete 2 rules: allow User:dave READ on topic pay\*, /, typing('n\n'));
  assert.equal((await json('acl revoke dave --dry-run')).acls.length, 2);
  await ok('acl revoke dave -t pay* --yes');
  assert.deepEqual(await rules(), ['true READ g', 'false READ payroll']);
  await ok('acl revoke dave --deny --host 10.0.0.7 --yes');
  assert.deepEqual(await rules(), ['true READ g']);
  assert.match((await run('acl deny * --operation all --cluster --dry-run')).err, /your own permissions/);
});

test('--iterations sets the cost of a login', async () => {
  const iterations = async () => (await admin.json('user list')).find(({ name }) => name === 'mover').iterations;
  await admin.ok('user create mover --generate-password --iterations 4096');
  assert.equal(await iterations(), 4_096);
  await admin.ok('user set-password mover --generate-password --iterations 8192');
  assert.equal(await iterations(), 8_192);
  await admin.ok('user delete mover --yes');
});

test('users are created once, change their own password, and are deleted', async () => {
  const { ok, run, fails, json } = admin;
  await fails('user create erin', 2, /the passwords differ/, typing('one\rtwo\r'));
  const passwordFile = file('erin.password', await ok('user create erin --generate-password'));
  await fails('user create erin --generate-password', 1, /already exists/);
  await fails('user set-password eirn --generate-password', 1, /USER_NOT_FOUND/);
  await ok('acl grant erin --operation alter --resource user:erin');
  await ok(`user set-password erin --new-password-file - --user erin --password-file ${passwordFile}`, {
    stdin: 'new',
  });
  assert.equal((await json('whoami --user erin', typing('new\r'))).principal, 'User:erin');
  assert.equal(await ok('__complete fleetmq\tuser\tdelete\ter'), 'erin\n');
  assert.match((await run('user delete erin --yes')).err, /would inherit 1 ACL/);
  assert.ok(!(await ok('user list')).includes('erin'));
});

test('removing the last administrator in any way prints a warning', async () => {
  const { ok, run } = admin;
  const commands = ['user delete admin', 'acl revoke admin --cluster', 'acl deny admin --operation alter --cluster'];
  const warnings = async () => {
    const results = [];
    for (const command of commands) results.push(await run(`${command} --dry-run`));
    return results.map(({ err }) => err.includes('removes the last administrator'));
  };
  // A rule for a user who does not exist makes no administrator.
  await ok('acl grant deputy --operation alter --cluster');
  assert.deepEqual(await warnings(), [true, true, true]);
  for (const command of commands)
    assert.match((await run(`${command} --yes`)).err, /LAST_ADMINISTRATOR.*--confirm-lockout/s);
  assert.match(
    (await run('user create deputy --generate-password')).err,
    /inherits 1 existing ACL: allow User:deputy ALTER/,
  );
  assert.deepEqual(await warnings(), [false, false, false]);
});

test('the first administrator can reassign an internal topic', async () => {
  const { ok } = admin;
  await ok('topic create seeked');
  await ok('group seek seekers -t seeked --to earliest');
  assert.match(await ok('topic list --internal'), /__groups/);
  await ok('partition move __groups -r 1 --dry-run');
});

test('a rebalance is refused unless the caller may describe every topic', async () => {
  const { ok, fails } = await loggedIn('balancer');
  await admin.ok('acl grant balancer --operation alter --cluster');
  await fails('cluster rebalance --yes', 4, /needs all \d+ topics, but you may describe only/);
  await admin.ok('acl grant balancer --operation describe --topic *');
  await ok('cluster rebalance --dry-run');
  await admin.ok('acl revoke balancer --yes');
});

test('quota set keeps the limits that it is not given', async () => {
  const { ok, fails, json } = admin;
  await ok('quota set frank --produce 1MiB/s --request-time 200ms');
  await ok('quota set frank --consume 2MB --request-time none');
  await ok('quota set frank --consume 1B --dry-run');
  await ok('quota set --default --client-id importer --produce 1KiB');
  assert.deepEqual(await json('quota list'), [
    { clientId: 'importer', produceBytesPerSecond: 1_024 },
    { user: 'frank', produceBytesPerSecond: 1_048_576, consumeBytesPerSecond: 2_000_000 },
  ]);
  await fails('quota delete --default --yes', 1, /the default quota does not exist/);
  await ok('quota delete frank --yes');
  await ok('quota set --default --client-id importer --produce none');
  assert.deepEqual(await json('quota list'), []);
});

test('a token allows only its scope, until it is revoked', async () => {
  const token = file('token', await admin.ok('token create --producer -t payroll --lifetime 5m'));
  const { ok, fails } = workstation();
  await ok(`login ${cluster} --token-file ${token}`);
  assert.match(await ok('whoami'), /limited to: WRITE on topic payroll\n/);
  await ok('produce payroll', { stdin: 'x\n' });
  await fails('produce orders', 4, /try: create a token that includes it/, { stdin: 'x\n' });
  await admin.ok(`token revoke ${token}`);
  await fails('whoami', 4, /try: fleetmq login --context \S+ --token-file FILE/);
  await admin.ok('whoami');
});

test('every other command works for the administrator', async () => {
  await admin.ok('produce t --create', { stdin: 'a\nb\n' });
  const { caFile, user, passwordFile } = fleet.security;
  const direct = `--brokers ${fleet.brokers} --tls-ca ${caFile} --user ${user} --password-file ${passwordFile}`;
  assert.equal(await admin.ok(`consume t -g g --from earliest -n 2 ${direct}`), 'a\nb\n');
  const aborted = fleet.client.transactionalProducer({ transactionalId: 'x' }).transaction(async (transaction) => {
    await transaction.send([{ topic: 't', value: 'c' }]);
    await admin.ok('txn describe x');
    await admin.ok('txn abort x --yes');
  });
  await assert.rejects(aborted, (error) => error.code !== 'ERR_ASSERTION');
  for (const line of [
    'topic list --internal',
    'topic describe t',
    'topic alter t -c retention.ms=1d',
    'topic grow t 2',
    'group list',
    'group describe g',
    'group seek g --to earliest',
    'group delete-offsets g other --yes',
    'group delete g --yes',
    'topic delete-records t --before latest --yes',
    'token revoke-subject ann',
    'txn list',
    'partition move t -p 0 --to 2,1',
    'partition moves',
    'partition lead t',
    'cluster describe',
    'cluster health --exit-when-healthy',
    'cluster alter -c retention.ms=30d',
    'cluster config',
    'cluster features',
    'cluster upgrade --yes',
    'broker list',
    'broker drain 2',
    'broker drain 2 --cancel',
    'broker remove 2 --dry-run',
    'controller status',
    'topic delete t --yes',
  ]) {
    await admin.ok(line);
  }
});

test('login to an open cluster saves a context without credentials', async () => {
  await using open = await startFleet({ controllers: 1, brokers: 1 });
  const { ok, json } = workstation();
  await ok(`login --context open --url ${open.url} --user admin`);
  assert.deepEqual(await json('context list'), [{ name: 'open', current: true, url: open.url }]);
  assert.match(await ok('whoami'), /User:ANONYMOUS/);
  await ok('user create admin --generate-password');
});

test('--partition limits rules and tokens, and revoking one partition keeps the others', async () => {
  await admin.ok('topic create regions -p 4');
  const password = file('berlin', 'a long enough password');
  await admin.ok(`user create berlin --new-password-file ${password}`);
  assert.match(await admin.ok('acl grant berlin --producer -t regions --partition 3,0-1'), /regions partitions 0-1,3/);
  await admin.ok('acl check berlin --producer -t regions -p 0,3');
  await admin.fails('acl check berlin --producer -t regions -p 1-2', 1, /denied WRITE on topic regions partitions 1-2/);
  await admin.fails('acl check berlin --producer -t regions', 1, /denied/);
  await admin.fails('acl grant berlin --operation all -t regions -p 0', 2, /only to read and write/);
  await admin.fails('acl grant berlin --operation read -g team -p 0', 2, /needs --topic/);

  const load = `load regions ${file('rows.ndjson', '1\n')} ${cluster} --user berlin --password-file ${password}`;
  await workstation().ok(`${load} -p 3`);
  assert.match((await workstation().run(`${load} -p 2`)).err, /--topic regions --partition 2 --operation write/);
  const token = file('regions.token', await admin.ok('token create --consumer -t regions -p 3'));
  assert.match(await workstation().ok(`whoami ${cluster} --token-file ${token}`), /READ on topic regions partition 3/);

  const listed = async () =>
    (await fleet.client.admin.acls.list({ principal: 'User:berlin' })).map((acl) => acl.partitions);
  await admin.fails('acl revoke berlin -p 2 --yes', 1, /nothing was deleted/);
  await admin.ok('acl revoke berlin --producer -t regions -p 1 --yes');
  assert.deepEqual(await listed(), [[0, 3]]);
  await admin.ok('acl revoke berlin --producer -t regions --yes');
  assert.deepEqual(await listed(), []);
});
