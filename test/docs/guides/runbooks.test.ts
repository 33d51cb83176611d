/**
 * Follows the runbooks through the life of one secured installation. Each command is typed as the page gives it, in a new shell of an
 * operator with sudo, and the services run as their own user. The last test fails if the page has a command that no test has typed.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { blocksToRun } from '../testing/guide.ts';
import { readPage } from '../testing/markdown.ts';
import { bootHosts, type Host, needsHosts } from './testing/host.ts';
import { PageCommands } from './testing/page-commands.ts';

const page = 'docs/operating/runbooks.md';
const data = '/var/lib/fleetmq';
const roles = ['controller', 'broker', 'gateway'];
const next = 'fleetmq consume orders --group billing --from earliest -n 1';

/** The settings in the prose of a section. */
function settingsOf(title: string) {
  const [text] = readPage(page).split(`\n## ${title}\n`)[1].split('\n## ');
  return [...text.matchAll(/`(\w+: \{.*?\})`/g)].map(([, setting]) => setting);
}

describe('the runbooks', needsHosts, () => {
  const stack = new AsyncDisposableStack();
  const commands = new PageCommands(page);
  let hosts: Host[];
  let first: Host;
  before(async () => {
    hosts = await bootHosts(stack);
    [first] = hosts;
  });
  after(() => stack.disposeAsync());

  const type = (text: string, values = {}, host = first) => host.run(commands.take(text, values));
  const confirm = (text: string, values = {}) => first.runConfirming(commands.take(text, values));
  const logIn = () => type('fleetmq login');
  const logInToCluster = (file = 'admin.password') =>
    first.run(`fleetmq login --url https://10.0.0.1:7600 --tls-ca ca.crt --user admin --password-file ${file}`);
  const readOrders = () => first.run('fleetmq consume orders --from earliest --until end');
  const orders = 'coffee\ntea\njuice\n';

  async function restart(unit = 'fleetmq', host = first) {
    await host.run(`sudo systemctl restart ${unit}`);
    await host.started(unit);
  }

  /** Types each row's command, and checks its screen. A command may be refused, if that is what the row expects. */
  async function typeAll(rows: Record<string, RegExp>, values: object) {
    for (const [text, expected] of Object.entries(rows)) {
      const screen = await confirm(text, values).catch((error) => `exit ${error.code}: ${error.stdout}`);
      assert.match(screen, expected, text);
      assert.equal(screen.startsWith('exit '), expected.source.startsWith('exit '), screen);
    }
  }

  test('log in to a single node, and reset its password', async () => {
    const config = `data: { folder: ${data}/server }\nbackup: { url: "file://${data}/backup" }\ngroups: { partitions: 2 }\n`;
    await first.write('/etc/fleetmq/server.yaml', `${config}security:\n  mode: secured\n`);
    await first.run(`sudo install -d -o fleetmq ${data}/backup`);
    await restart();
    await logIn();
    await first.run('fleetmq topic create orders -p 1; fleetmq produce orders', orders);
    assert.equal(await first.run(next), 'coffee\n');
    assert.match(await type('fleetmq cluster health'), /^healthy/);

    await first.run(`sudo cat ${data}/server/security/admin.password > old.password`);
    await type('sudo rm');
    const [reset] = settingsOf("The administrator's password is lost");
    await first.edit('/etc/fleetmq/server.yaml', (text) => `${text}  ${reset}\n`);
    await type('sudo systemctl restart fleetmq');
    await first.started('fleetmq');
    await first.logs('fleetmq', /administrator reset/);
    await assert.rejects(first.run('fleetmq login --password-file old.password'), { code: 4 });
    await logIn();
    await first.edit('/etc/fleetmq/server.yaml', (text) => text.replace(reset, ''));
  });

  test("return root's files", async () => {
    await first.run('sudo systemctl stop fleetmq');
    await first.run(`sudo cp -r ${data}/server/broker-1 ${data}/copy; sudo rm -r ${data}/server/broker-1`);
    await first.run(`sudo mv ${data}/copy ${data}/server/broker-1; sudo systemctl start fleetmq`);
    await first.logs('fleetmq', /EACCES.*exited with status/s);
    await type('sudo chown');
    await first.started('fleetmq');
    assert.equal(await readOrders(), orders);
  });

  test('salvage a log, put back a file, and move a journal', async () => {
    const broker = `${data}/server/broker-1`;
    const { topicId } = JSON.parse(await first.run('fleetmq topic describe orders -o json')).topic;
    const log = `${broker}/partitions/${topicId}-0`;
    await first.run(`sudo systemctl stop fleetmq; sudo rm ${log}/checkpoint`);
    await restart();
    await assert.rejects(type('fleetmq cluster health'), { stdout: /salvage/ });
    await type('touch FILE', { FILE: `${log}/salvage` });
    await restart();
    assert.equal(await readOrders(), orders);

    await first.run(`sudo cat ${broker}/meta.json > meta.json; sudo rm ${broker}/meta.json`);
    await first.logs('fleetmq', /metaJson/);
    await type('COPY FILE', { COPY: 'meta.json', FILE: `${broker}/meta.json` });
    await restart();

    await first.run('sudo systemctl crash fleetmq');
    await type('corrupt-journal');
    await restart();
    assert.equal(await readOrders(), orders);
  });

  test('restore a node that has lost its disk', async () => {
    await type('fleetmq backup sync');
    await first.run('sudo systemctl stop fleetmq');
    await type('-delete', { DIRECTORY: `${data}/server` });
    await restart();
    await logIn();
    await confirm('fleetmq backup restore');
    await logIn();
    assert.equal(await readOrders(), orders);
    await type('fleetmq backup sync');
    await typeAll(
      {
        'fleetmq backup status': /url +file:/,
        'fleetmq backup list': /this cluster/,
        'fleetmq backup verify': /is intact/,
        'fleetmq backup resume': /nothing was changed/,
        'fleetmq backup resume --reclaim': /has everything/,
        'fleetmq backup restore --partial': /exit 1.*TOPIC_ALREADY_EXISTS/s,
      },
      {},
    );
  });

  test('inspect and repair groups, queues, transactions and users', async () => {
    await first.run(`fleetmq queue create mail -p 1; fleetmq queue add mail 1; fleetmq queue pause mail
      fleetmq user create intruder --generate-password; fleetmq group seek unused -t orders --to earliest`);
    await typeAll(
      {
        'fleetmq cluster servers': /has not invited/,
        'fleetmq topic list': /orders/,
        'fleetmq topic list --internal': /__groups/,
        'fleetmq topic describe TOPIC': /3 records/,
        'fleetmq partition repair': /no corrupt/,
        'fleetmq group list': /unused/,
        'fleetmq group delete GROUP': /deleted group/,
        'fleetmq queue describe QUEUE': /paused/,
        'fleetmq queue resume QUEUE': /resumed/,
        'fleetmq queue jobs QUEUE': /0:0/,
        'fleetmq queue jobs QUEUE --state dead': /ATTEMPTS/,
        'fleetmq queue show QUEUE JOB': /waiting/,
        'fleetmq queue retry QUEUE --dead': /retried 0/,
        '--rate-limit RATE': /10 per 1 s/,
        'fleetmq queue schedules QUEUE': /TIMING/,
        'fleetmq user list': /intruder/,
        'fleetmq acl list': /admin/,
        'fleetmq user delete USER': /deleted user/,
      },
      { TOPIC: 'orders', GROUP: 'unused', QUEUE: 'mail', JOB: '0:0', RATE: '10/s', USER: 'intruder' },
    );
    await first.run('fleetmq group seek unused -t orders --to earliest');
    assert.match(await confirm('group delete-offsets', { GROUP: 'unused', TOPIC: 'orders' }), /deleted/);
    const watch = commands.take('--watch', { GROUP: 'billing' });
    assert.match(await first.run(`exec 3< <(exec ${watch}); grep -m1 orders <&3; kill $!`), /orders/);
  });

  test('abort a stuck transaction', async () => {
    await first.run('fleetmq topic create payments -p 1');
    const password = await first.read(`${data}/server/security/admin.password`);
    await first.run('/run/node /run/checkout/test/docs/guides/testing/abandon-transaction.ts', password);
    await first.run('echo later | fleetmq produce payments');
    assert.match(await type('fleetmq txn list'), /stuck/);
    assert.match(await type('fleetmq txn list --open'), /stuck/);
    assert.match(await confirm('txn abort', { ID: 'stuck' }), /stuck.*payments/s);
    assert.equal(await first.run('fleetmq consume payments --from earliest -n 1'), 'later\n');
  });

  async function installSecrets(host: Host) {
    await host.run('base64 -d | tar x', await first.run(`tar c machine-${host.id} | base64`));
    await type('machine-N', { N: host.id }, host);
  }

  test('grow the node into a cluster', async () => {
    await first.run(`sudo cat ${data}/server/security/admin.password > admin.password`);
    await type('systemctl disable');
    await type(`sudo mv ${data}/server/controller-1`);
    await type('fleetmq certs node');
    const quorums = settingsOf('Grow a single node into a cluster');
    const files = blocksToRun('docs/operating/security.md').filter(({ text }) => text.startsWith('# /etc/fleetmq/'));
    for (const host of hosts) {
      const { id } = host;
      await installSecrets(host);
      for (const { text } of files) {
        const edited = text
          .replace(/(?<=id: |host: 10\.0\.0\.)1|1(?=\.(crt|key))/g, `${id}`)
          .replace(/^quorum: .*/m, quorums[id === 1 ? 0 : 1])
          .replace(/^ +bootstrap: .*\n/m, '');
        await host.write(/^# (.*)/.exec(text)[1], edited);
      }
      await type('systemctl enable', {}, host);
    }
    for (const host of hosts) for (const role of roles) await host.started(`fleetmq@${role}`);
    await logInToCluster();
    await type('for id in 1 2 3; do fleetmq controller add');
    assert.equal((await first.run('fleetmq controller status')).match(/^ *\d .*\b(leader|follower)\b/gm).length, 3);
    assert.equal((await type('fleetmq broker list')).match(/active/g).length, 3);
    const isReplicated = async () => !(await first.run('fleetmq cluster health -o json')).includes('NOT_REPLICATED');
    await waitFor('the new replicas', isReplicated, { retryErrors: true });
    const peers = 'quorum: { peers: [1@10.0.0.1:7621, 2@10.0.0.2:7621, 3@10.0.0.3:7621]';
    for (const host of hosts)
      await host.edit('/etc/fleetmq/controller.yaml', (config) => config.replace(/^quorum: .*\]/m, peers));
    for (const name of ['orders', '__groups'])
      for (const { inSyncReplicas } of await partitionsOf(name)) assert.deepEqual(inSyncReplicas.toSorted(), [1, 2, 3]);
  });

  async function partitionsOf(name: string) {
    return JSON.parse(await first.run(`fleetmq topic describe ${name} -o json`)).topic.partitions;
  }

  test('rebalance and reassign', async () => {
    const replicas = async () => (await partitionsOf('events')).flatMap((each) => each.replicas).sort();
    const values = { TOPIC: 'events' };
    await first.run('fleetmq topic create events -p 6 -r 1');
    for (const text of ['fleetmq cluster rebalance', 'fleetmq partition move TOPIC']) {
      await first.run('fleetmq partition move events --to 1');
      await confirm(text, values);
      assert.deepEqual(new Set(await replicas()), new Set([1, 2, 3]));
    }
    await confirm('TOPIC -r 3', values);
    assert.equal((await replicas()).length, 18);
    // test/reassignment and test/replication/unclean-election.test.ts have the situations in which these succeed.
    const [{ leaderId }] = await partitionsOf('events');
    await typeAll(
      {
        '--to 4,5,6': /exit 1.*BROKER_NOT_FOUND/s,
        'partition cancel': /exit 1.*REASSIGNMENT_NOT_FOUND/s,
        '--unsafe-lose-records': /0 of 1 partition changed/,
      },
      { ...values, ID: 1, N: 0, BROKER: leaderId },
    );
  });

  test('free disk space', async () => {
    const values = { TOPIC: 'events', PARTITION: 0, OFFSET: 1 };
    const read = () => first.run('fleetmq consume events --from earliest --until end');
    const [deleteTopic, deleteRecords, lowerRetention] = commands.take('--before latest', values).split('\n');
    await first.run('fleetmq produce events -p 0', 'lost\nold\n');
    await confirm('--before OFFSET', values);
    assert.equal(await read(), 'old\n');
    await first.runConfirming(deleteRecords);
    assert.equal(await read(), '');
    await first.run('fleetmq topic alter events -c remote.storage.enable=true');
    await confirm('local.retention.ms', values);
    await first.runConfirming(lowerRetention);
    const { config } = JSON.parse(await first.run('fleetmq topic describe events -o json')).topic;
    assert.deepEqual([config['retention.ms'], config['local.retention.ms']], ['3600000', '60000']);
    await first.runConfirming(deleteTopic);
    assert.doesNotMatch(await type('fleetmq topic list'), /events/);
  });

  test('renew a certificate in place', async () => {
    const options = `--host 10.0.0.1 --dir ${data}/server/security --out /etc/fleetmq/secrets --force`;
    await first.run(`sudo fleetmq certs node gateway 1 ${options}`);
    await restart('fleetmq@gateway');
  });

  test('replace a lost broker', async () => {
    await first.run('sudo systemctl crash fleetmq@broker');
    assert.equal(await first.run(next), 'tea\n');
    await type('-delete', { DIRECTORY: `${data}/broker` });
    await restart('fleetmq@broker');
    assert.match(
      await first.run('fleetmq cluster health --nodes --exit-when-healthy --timeout 2m --max-wait 2m'),
      /^healthy/m,
    );
  });

  test('reset the password and the ACLs of a cluster', async () => {
    const file = '/etc/fleetmq/controller.yaml';
    await first.run('fleetmq acl revoke admin --operation all --cluster --yes --confirm-lockout');
    await assert.rejects(type('fleetmq user list'), { code: 4 });
    const [, reset] = settingsOf("The administrator's password is lost");
    for (const host of hosts) {
      await host.run('umask 077; echo a new password > new.password');
      await type('COPY FILE', { COPY: 'new.password', FILE: '/etc/fleetmq/secrets/admin.password' }, host);
      await host.edit(file, (config) => `${config}  ${reset}\n`);
      await restart('fleetmq@controller', host);
    }
    await waitFor('the reset', () => logInToCluster('new.password').then(() => true), { retryErrors: true });
    for (const host of hosts) {
      await host.edit(file, (config) => config.replace('reset: true, ', ''));
      await restart('fleetmq@controller', host);
    }
    await assert.rejects(logInToCluster(), { code: 4 });
    await logInToCluster('new.password');
    assert.match(await type('fleetmq user list'), /^admin /m);
  });

  async function emptyController(host: Host) {
    await host.run('sudo systemctl crash fleetmq@controller');
    await type('-delete', { DIRECTORY: `${data}/controller` }, host);
    await host.run('sudo systemctl start fleetmq@controller');
    await host.started('fleetmq@controller');
  }

  test('recover from the loss of most controllers, also if the operator leaves out the user', async () => {
    const recover = commands.take('--quorum.recover');
    for (const host of hosts) await host.run('sudo systemctl crash fleetmq@controller');
    for (const command of [recover, recover.replace('-u fleetmq ', '')]) {
      await first.run(`sudo systemctl stop fleetmq@controller; ${command}`);
      await restart('fleetmq@controller');
    }
    await first.run('fleetmq topic create later -r 2');
    assert.equal(await first.run(next), 'juice\n');
  });

  test('change the quorum', async () => {
    const at = (id: number) => ({ ID: id, 'HOST:PORT': `10.0.0.${id}:7621` });
    for (const host of hosts.slice(1)) await emptyController(host);
    assert.match(await type('--learner', at(2)), /learner/);
    assert.match(await type('fleetmq controller add HOST:PORT', at(2)), /voter/);
    assert.match(await type('fleetmq controller add HOST:PORT', at(3)), /voter/);

    const [, , third] = hosts;
    await first.run(
      `sudo fleetmq certs node controller 4 --host 10.0.0.4 --dir ${data}/server/security --out machine-3`,
    );
    await installSecrets(third);
    await third.run('sudo ip address add 10.0.0.4/24 dev eth0');
    await third.edit('/etc/fleetmq/controller.yaml', (config) =>
      config.replace(/(?<=id: |host: 10\.0\.0\.|controller-)3/g, '4'),
    );
    await emptyController(third);
    assert.match(await confirm('controller replace', { ...at(4), ID: 3 }), /controller 4/);
    assert.match(await confirm('controller remove', { ID: 4 }), /removed/);
  });

  test('decommission a broker', async () => {
    // With three replicas, the other two brokers could not take this one's.
    await first.run(`for topic in $(fleetmq topic list --internal | awk 'NR > 1 { print $1 }'); do
      fleetmq partition move "$topic" -r 2; done`);
    await confirm('fleetmq broker drain ID', { ID: 3 });
    await confirm('--move-replicas', { ID: 3 });
    await hosts[2].run('sudo systemctl stop fleetmq@broker');
    await confirm('broker remove', { ID: 3 });
    assert.doesNotMatch(await type('fleetmq broker list'), /10\.0\.0\.3/);
    assert.equal(await readOrders(), orders);
  });

  test('only the names of commands are left, which the page mentions without their arguments', () => {
    const names = ['server', 'consume', 'group seek', 'erase', 'topic describe'];
    assert.deepEqual(
      commands.left(),
      names.map((name) => `fleetmq ${name}`),
    );
  });
});
