/** `fleetmq server` as a real process. The tests share one data directory, which goes from open to secured mode. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { codec, connect } from '@fleetmq/client/node';
import { Metadata } from '@fleetmq/kafka/messages';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { root } from '../../scripts/tools.ts';
import { connectWire } from '../kafka/testing/wire-client.ts';
import { fleetmq } from './testing/command.ts';

const directory = mkdtempSync(join(tmpdir(), 'fleetmq-server-'));
after(() => rmSync(directory, { recursive: true }));
const data = join(directory, 'data');
const server = (flags, env) => fleetmq(['server', '--data.folder', data, '--listen.client.port=0', ...flags], env);

async function valuesOf(client) {
  const consumer = client.consumer({ topic: 'orders', from: 'earliest', until: 'end', value: codec.string });
  return (await Array.fromAsync(consumer)).map(({ value }) => value);
}

/** Returns the number of connections to a broker's internal listener. */
async function internalConnections({ listeners }) {
  const metrics = await (await fetch(`http://127.0.0.1:${listeners.ops.port}/metrics`)).text();
  return Number(/^fleetmq_connections\{listener="internal"\} (\d+)$/m.exec(metrics)[1]);
}

test('runs in one process, and takes settings from a file, the environment and flags', async () => {
  const file = join(directory, 'server.yaml');
  writeFileSync(file, 'cors: { origins: [https://app.example] }\nlimits: { topics: 100 }');
  const env = { FLEETMQ_GROUPS_PARTITIONS: '2', FLEETMQ_USER: 'for the other commands' };
  await using running = server(['--config', file, '--limits.partitions-per-topic', '3'], env);
  const ready = await running.ready();
  assert.deepEqual([ready.pid, ready.data], [running.pid, data]);
  if (process.platform === 'linux') {
    assert.match(readFileSync(`/proc/${ready.pid}/cmdline`, 'utf8'), /--max-semi-space-size=16/);
    assert.match(readFileSync(`/proc/${ready.pid}/environ`, 'utf8'), /UV_THREADPOOL_SIZE=16/);
  }
  for (const role of ['gateway', 'broker', 'controller']) {
    assert.equal((await fetch(`http://127.0.0.1:${ready[role].listeners.ops.port}/readyz`)).status, 200);
  }
  const headers = { origin: 'https://app.example', 'access-control-request-method': 'POST' };
  const preflight = await fetch(ready.url, { method: 'OPTIONS', headers });
  assert.equal(preflight.headers.get('access-control-allow-origin'), headers.origin);

  await using client = await connect({ url: ready.url });
  await assert.rejects(client.admin.topics.create('wide', { partitions: 4 }), /\b3\b/);
  await client.admin.topics.create('orders', { partitions: 1 });
  await client.producer().send('orders', 'one coffee');
  assert.equal(await internalConnections(ready.broker), 0, 'the gateway writes without a socket');
  await Array.fromAsync(client.consumer({ group: 'baristas', topic: 'orders', from: 'earliest', until: 'end' }));
  assert.equal((await client.admin.topics.describe('__groups')).topic.partitions.length, 2);
  await client.transactionalProducer({ transactionalId: 'till' }).transaction(() => undefined);
  await client.admin.queues.create('emails');
  await client.admin.queues.describe('emails');
  await client.close();
  assert.equal(`http://${ready.kafka}`, ready.url);
  assert.doesNotMatch((await running.stop('SIGKILL')).stderr, /too few brokers/);
});

test('listen.kafka opens a second listener, which advertises its own address', async () => {
  const advertise = ['--kafka.advertise.kafka.host=kafka.example', '--kafka.advertise.kafka.port=9092'];
  await using running = server(['--listen.kafka.port=0', ...advertise]);
  const { url, kafka, gateway } = await running.ready();
  assert.equal(kafka, `127.0.0.1:${gateway.listeners.kafka.port}`);
  using first = await connectWire(url);
  using second = await connectWire(`tcp://${kafka}`);
  const responses = await Promise.all([first, second].map((each) => each.call(Metadata, { topics: [] })));
  assert.deepEqual(
    responses.map(({ brokers: [{ host, port }] }) => `${host}:${port}`),
    [new URL(url).host, 'kafka.example:9092'],
  );
  await waitFor('the record', async () => (await second.fetch('orders')).values.includes('one coffee'));
});

test('keeps its records after SIGKILL, and in secured mode creates certificates and an administrator', async () => {
  const hosts = ['--security.tls.hosts=mq.example.com,10.1.2.3', '--kafka.advertise.client.host=kafka.example'];
  await using running = server(['--security.mode=secured', ...hosts]);
  const { url, security, broker } = await running.ready();
  const certificate = new X509Certificate(readFileSync(join(data, 'security/gateway.crt')));
  assert.ok(certificate.checkHost('mq.example.com') && certificate.checkIP('10.1.2.3'));
  assert.ok(certificate.checkHost('kafka.example'));

  const tls = { ca: readFileSync(security.caFile, 'utf8') };
  const auth = { username: security.user, password: readFileSync(security.passwordFile, 'utf8').trim() };
  await using client = await connect({ url, tls, auth });
  // The group does not read this topic. To measure a lag, the broker would connect to itself.
  await client.admin.topics.create('receipts');
  await client.producer().send('receipts', 'paid');
  assert.equal(await internalConnections(broker), 0, 'the gateway writes without a socket');
  await client.producer().send('orders', 'two teas');
  assert.deepEqual(await valuesOf(client), ['one coffee', 'two teas']);
  await assert.rejects(connect({ url, tls }), { code: 'UNAUTHENTICATED' });
  await client.close();

  const { code, stderr } = await running.stop();
  assert.equal(code, 0);
  assert.doesNotMatch(stderr, /"level":"error"|left open/);
});

test('refuses settings that would expose or hide data, with exit code 2', async () => {
  const cases = [
    [[], /security\.mode is required because .* has run in secured mode/],
    [['--security.mode=open'], /has been secured.*security\.confirm-open/],
    [['--security.mode=secured', '--security.confirm-open'], /confirm-open contradicts/],
    [['--listen.client.host=0.0.0.0'], /security\.mode is required because listen\.client\.host is 0\.0\.0\.0/],
    [['--listen.kafka.host=0.0.0.0', '--listen.kafka.port=0'], /required because listen\.kafka\.host is 0\.0\.0\.0/],
    [['--data.folder', join(data, 'broker-1')], /data directory of a single service: add --role/],
    [['--node.id=2', '--security.tls.cert=a.crt'], /unknown key --node\.id.*issues its own certificates/s],
  ];
  for (const [flags, pattern] of cases) {
    await using running = server(flags);
    const { code, stderr } = await running.ended;
    assert.match(stderr, pattern);
    assert.equal(code, 2);
  }
});

test("names the broker's directory if it is lost, and starts once it is back", async () => {
  const [directoryOfBroker, saved] = [join(data, 'broker-1'), join(directory, 'saved')];
  renameSync(directoryOfBroker, saved);
  await using failed = server(['--security.mode=open', '--security.confirm-open']);
  const { code, stderr } = await failed.ended;
  assert.match(stderr, /broker-1 is not the directory that has this server's records: put the original back/);
  assert.equal(code, 1);

  rmSync(directoryOfBroker, { recursive: true });
  renameSync(saved, directoryOfBroker);
  await using running = server(['--security.mode=open']);
  await using client = await connect({ url: (await running.ready()).url });
  assert.equal((await valuesOf(client))[0], 'one coffee');
});

test('prints text on a terminal', {
  skip: process.platform !== 'linux' && 'needs the script command of Linux',
}, async (t) => {
  const command = `exec "$NODE" "$CLI" server --data.folder terminal --listen.client.port 0`;
  const env = { PATH: process.env.PATH, NODE: process.execPath, CLI: join(root, 'apps/cli/bin/fleetmq.mjs') };
  const terminal = spawn('script', ['--quiet', '--return', '--command', command, '/dev/null'], { cwd: directory, env });
  t.after(() => terminal.kill());
  const closed = once(terminal, 'close');
  let screen = '';
  terminal.stdout.on('data', (chunk) => {
    screen += chunk;
  });
  await waitFor('the summary', () => screen.includes('Data') || terminal.exitCode !== null);
  assert.match(await (await fetch(/Console +(\S+)/.exec(screen)[1])).text(), /<title>/);
  assert.match(screen, /is ready at http:\/\/(\S+)\. .*Kafka +\1\s/s);
  terminal.stdin.write('\x03');
  assert.deepEqual(await closed, [0, null]);
  assert.match(screen, /WARN {2}gateway: security\.mode = open.*is ready at http.*INFO {2}stopped/s);
  assert.doesNotMatch(screen, /"level"|"ready"|state changed/);
});

/** After SIGUSR2, the bodies of heartbeats are never sent. */
const lateHeartbeats = `process.on('SIGUSR2', () => {
  require('node:diagnostics_channel').subscribe('http2.client.stream.created', ({ stream, headers }) => {
    if (headers[':path'].endsWith('/HeartbeatBroker')) stream.write = stream.end = () => true;
  });
});`;

test('a server does not fence its own broker for late heartbeats', async () => {
  const preload = join(directory, 'late.cjs');
  writeFileSync(preload, lateHeartbeats);
  const flags = ['--data.folder', join(directory, 'late'), '--broker.session-timeout-ms=1s'];
  await using running = fleetmq(['server', '--listen.client.port=0', ...flags], {
    NODE_OPTIONS: `--require=${preload}`,
  });
  await running.ready();
  process.kill(running.pid, 'SIGUSR2');
  await waitFor('a heartbeat to time out', () => running.stderr().includes('heartbeat failed'));
  process.kill(running.pid, 'SIGKILL');
  assert.doesNotMatch(running.stderr(), /broker fenced/);
});

test('--check-config applies the rules between settings, and creates nothing', async () => {
  const folder = join(data, 'unchecked');
  const check = (flags) => fleetmq(['server', '--check-config', '--data.folder', folder, ...flags.split(' ')]).ended;
  const mistakes = {
    '--raft.heartbeat-ms=5s': /raft\.heartbeat-ms/,
    '--backup.url=ftp://host/path': /backup\.url/,
    '--backup.restore-on-start=true': /set backup\.url/,
    '--listen.client.tls-cert=only.crt': /tls-key/,
    '--listen.client.port=65530': /would need port/,
    '--listen.client.host=0.0.0.0': /security\.mode is required/,
  };
  for (const [flag, cause] of Object.entries(mistakes)) {
    const { code, stderr } = await check(flag);
    assert.match(stderr, cause);
    assert.equal(code, 2);
  }
  for (const flags of [
    '--backup.restore-on-start=true --backup.url=file:///mnt/backup',
    '--join-file=invitation --listen.client.host=0.0.0.0',
    '--security.mode=secured --cluster.address=10.0.0.1 --listen.client.host=0.0.0.0',
  ])
    assert.deepEqual(await check(flags), { code: 0, stdout: '', stderr: '' });
  assert.equal(existsSync(folder), false);
});
