import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import { execute, testTerminal } from '../testing/terminal.ts';
import { ContextStore } from './context-store.ts';
import { issuerOf, loadCredentials } from './credentials.ts';
import { promptHidden, readSecret } from './secrets.ts';
import { storable } from './settings.ts';
import { resolveTarget } from './target.ts';

const prod = 'https://a.test:1,https://b.test:1';

/** An empty configuration directory. Nothing in this file opens a connection. */
function workstation(t) {
  const home = mkdtempSync(join(tmpdir(), 'fleetmq-config-'));
  t.after(() => rmSync(home, { recursive: true }));
  const env = { XDG_CONFIG_HOME: home, FLEETMQ_URL: '' };
  const file = (name, text) => {
    writeFileSync(join(home, name), text);
    return join(home, name);
  };
  const credentials = async (options = {}, variables = {}) => {
    const terminal = testTerminal({ env: { ...env, ...variables } });
    return loadCredentials(terminal, await resolveTarget(terminal.env, options));
  };
  return { home, file, credentials, store: new ContextStore(env), run: (line) => execute(line.split(' '), { env }) };
}

async function loggedIn(t) {
  const station = workstation(t);
  const ca = '-----BEGIN CERTIFICATE-----';
  const settings = { url: prod, tlsCa: station.file('ca.crt', ca), user: 'alice' };
  const session = { token: 'stored-token', principal: 'User:alice', expiresAt: '2099-01-01T00:00:00.000Z' };
  await station.store.save('prod', { ...settings, session: { ...session, ...issuerOf({ settings }, { ca }) } });
  await station.store.use('prod');
  return station;
}

test('without HOME, as on Windows, contexts are stored under USERPROFILE', async (t) => {
  const { home } = workstation(t);
  await new ContextStore({ USERPROFILE: home }).save('prod', { url: prod });
  assert.deepEqual(await new ContextStore({ HOME: home, USERPROFILE: join(home, 'other') }).names(), ['prod']);
});

test('contexts are created, changed, listed, completed and deleted', async (t) => {
  const { run } = workstation(t);
  const list = async () => JSON.parse((await run('context list -o json')).out);
  assert.deepEqual(await list(), []);
  await run('context set a --url https://a.test --tls-ca ca.crt --user alice --password-file /alice');
  await run('context set b --url b.test:1');
  await run('context set b --brokers b.test:2');
  await run('context use b');
  assert.deepEqual(await list(), [
    {
      name: 'a',
      current: false,
      url: 'https://a.test',
      tlsCa: resolve('ca.crt'),
      user: 'alice',
      passwordFile: '/alice',
    },
    { name: 'b', current: true, brokers: 'b.test:2' },
  ]);
  await run('context set a --user bob --remove tls-ca');
  await run('context delete b --dry-run');
  assert.equal((await list()).length, 2);
  await run('context delete b --yes');
  assert.deepEqual(await list(), [{ name: 'a', current: false, url: 'https://a.test', user: 'bob' }]);
  assert.equal((await run('__complete fleetmq\twhoami\t--context\t')).out, 'a\n');

  for (const [line, message] of [
    ['context use b', /there is no context "b"/],
    ['topic list --context b', /there is no context "b"/],
    ['context set ../x --url x:1', /invalid context name/],
    ['context set c --user u', /needs --url or --brokers/],
    ['context set a --remove ca', /unknown setting "ca"/],
    ['context set a --token-file /t', /both a user and a token/],
    ['context set a --password-file -', /cannot store "-"/],
    ['context set a --url https://u:secret@a.test', /^(?!.*secret).*credentials/],
  ]) {
    const { code, err } = await run(line);
    assert.match(err, message);
    assert.equal(code, 2, line);
  }
});

test('only the owner can read the store, and a listing omits the token', async (t) => {
  const { home, run } = await loggedIn(t);
  const root = join(home, 'fleetmq');
  const modes = ['', ...readdirSync(root, { recursive: true }).sort()].map((path) => [
    path,
    (statSync(join(root, path)).mode & 0o777).toString(8),
  ]);
  assert.deepEqual(Object.fromEntries(modes), {
    '': '700',
    contexts: '700',
    'contexts/prod.json': '600',
    'current-context': '600',
  });
  for (const format of ['table', 'json']) {
    const { out } = await run(`context list -o ${format}`);
    assert.deepEqual([out.includes('2099-01-01'), out.includes('stored-token')], [true, false]);
  }
});

test('a reader never sees half of a context while others write it', async (t) => {
  const { store } = await loggedIn(t);
  const rounds = Array.from({ length: 20 }, async (_, index) => {
    await store.save('prod', { url: `host-${index}`.repeat(5_000) });
    return (await store.get('prod')).url;
  });
  for (const url of await Promise.all(rounds)) assert.match(url, /^(host-\d+)\1{4999}$/);
});

test('a corrupt context is named, is not quoted, and can be deleted', async (t) => {
  const { home, run } = await loggedIn(t);
  const path = join(home, 'fleetmq/contexts/prod.json');
  writeFileSync(path, readFileSync(path, 'utf8').replace('"stored-token"', 'stored-token'));
  assert.equal(
    (await run('context list')).err,
    `error USAGE: ${path} is not a valid context\n  try: fix the file, or run fleetmq context delete prod\n`,
  );
  assert.equal((await run('context delete prod --yes')).code, 0);
  assert.equal((await run('context list -o json')).out, '[]\n');
});

test('a stored token goes only to the addresses and the CA of its login', async (t) => {
  const { credentials, file, store, run } = await loggedIn(t);
  const stored = { token: 'stored-token' };
  assert.deepEqual((await credentials()).auth, stored);
  assert.deepEqual((await credentials({ url: 'https://b.test:1/', user: 'alice' })).auth, stored);
  assert.deepEqual((await credentials({ context: 'prod' }, { FLEETMQ_URL: 'https://c.test:1' })).auth, stored);

  for (const url of ['https://c.test:1', 'http://a.test:1', 'https://a.test:2', `${prod},https://c.test:1`]) {
    assert.deepEqual(await credentials({ url }), { tls: undefined }, url);
    assert.deepEqual(await credentials({}, { FLEETMQ_URL: url }), { tls: undefined }, url);
    await assert.rejects(credentials({ url, context: 'prod' }), /context "prod" is for /);
    await assert.rejects(credentials({}, { FLEETMQ_URL: url, FLEETMQ_CONTEXT: 'prod' }), /context "prod" is for /);
  }
  const changed = /the address or CA has changed/;
  await assert.rejects(credentials({ tlsCa: file('other.crt', '-----BEGIN CERTIFICATE-----x') }), changed);
  const context = await store.get('prod');
  await store.save('prod', { ...context, url: 'https://c.test:1' });
  await assert.rejects(credentials(), changed);
  await store.save('prod', context);
  await run('context set prod --url https://c.test:1');
  assert.equal((await store.get('prod')).session, undefined);
});

test('password and token files are read again, and an incomplete one leaves the last secret in use', async (t) => {
  const { credentials, file } = await loggedIn(t);
  for (const kind of ['password', 'token']) {
    const { auth } = await credentials({ [`${kind}File`]: file(kind, 'first\n') });
    assert.equal(await auth[kind](), 'first');
    for (const content of ['second\n', '']) {
      file(kind, content);
      assert.equal(await auth[kind](), 'second');
    }
  }
});

test('flags override the environment, which overrides the context', async (t) => {
  const { credentials, file, run } = await loggedIn(t);
  await run(`context set prod --password-file ${file('context', 'of-context')}`);
  const [passwordFile, tokenFile] = [file('password', 'of-flag'), file('token', 'token-of-flag\n')];
  const bob = { FLEETMQ_USER: 'bob', FLEETMQ_PASSWORD: 'of-env' };
  for (const [options, variables, expected] of [
    [{}, {}, { username: 'alice', password: 'of-context' }],
    [{}, bob, { username: 'bob', password: 'of-env' }],
    [{ passwordFile }, bob, { username: 'bob', password: 'of-flag' }],
    [{ user: 'carol' }, { FLEETMQ_PASSWORD: 'of-env' }, { username: 'carol', password: 'of-env' }],
    [{ tokenFile }, bob, { token: 'token-of-flag' }],
    [{}, { FLEETMQ_TOKEN: 'token-of-env' }, { token: 'token-of-env' }],
    [{ url: 'https://c.test:1' }, {}, undefined],
  ]) {
    const { auth } = await credentials(options, variables);
    for (const [name, value] of Object.entries(auth ?? {})) if (typeof value === 'function') auth[name] = await value();
    assert.deepEqual(auth, expected);
  }
  // Neither alice's password nor bob's is tried for carol.
  await assert.rejects(credentials({ user: 'carol' }, bob), /no terminal to ask for the password of carol/);
  await assert.rejects(credentials({}, { ...bob, FLEETMQ_TOKEN: 't' }), /both a user and a token/);
  await assert.rejects(credentials({}, { ...bob, FLEETMQ_PASSWORD_FILE: passwordFile }), /both FLEETMQ_PASSWORD and/);
});

test('a password file is one line of text, whose spaces count', async (t) => {
  const { file, home } = workstation(t);
  const read = (contents) => readSecret(testTerminal(), 'password', file('password', contents));
  for (const text of [' pä ss ', ' pä ss \n', '\ufeff pä ss \r\n']) assert.equal(await read(text), ' pä ss ');
  assert.equal(await read(Buffer.from('\ufeff pä ss \r\n', 'utf16le')), ' pä ss ');
  assert.equal(await readSecret(testTerminal({ stdin: 'piped\n' }), 'password', '-'), 'piped');
  await assert.rejects(read('\n'), /it is empty/);
  await assert.rejects(read('a\nb\n'), /more than one line/);
  await assert.rejects(read(Buffer.from('secret', 'utf16le')), /not UTF-8/);
  await assert.rejects(read('x'.repeat(70_000)), /larger than 64 KiB/);
  mkdirSync(join(home, 'directory'));
  await assert.rejects(readSecret(testTerminal(), 'token', join(home, 'directory')), /is a directory/);
  await assert.rejects(readSecret(testTerminal(), 'token', join(home, 'absent')), /absent: no such file or directory$/);
});

test('a prompt echoes nothing, handles editing and pasted lines, and ends at Ctrl-C', async () => {
  const ask = (keys) => {
    const stdin = new PassThrough();
    stdin.write(keys);
    const terminal = testTerminal({ stdin, isTty: true });
    return { terminal, answers: promptHidden(terminal, 'First', 'Second') };
  };
  const { terminal, answers } = ask('onx\x7fe\rtwo\r');
  assert.deepEqual(await answers, ['one', 'two']);
  assert.equal(terminal.err() + terminal.out(), 'First: \nSecond: \n');
  await assert.rejects(ask('half\x03').answers, /no password was entered/);
  await assert.rejects(ask('\r').answers, /the password is empty/);
});

test('a path that starts with ~/ is in the home directory', async (t) => {
  const env = { XDG_CONFIG_HOME: workstation(t).home, FLEETMQ_TLS_CA: '~/ca.crt' };
  const { settings } = await resolveTarget(env, { tokenFile: '~/token' });
  assert.deepEqual([settings.tlsCa, settings.tokenFile], [join(homedir(), 'ca.crt'), join(homedir(), 'token')]);
  assert.deepEqual(storable({ tlsCa: '~/ca.crt', user: '~/a' }), { tlsCa: join(homedir(), 'ca.crt'), user: '~/a' });
});
