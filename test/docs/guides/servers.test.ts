/** Grows a secured server to three as Deployment says, on loopback addresses, and then follows docs/operating/servers.md. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { fromBinary, toBinary } from '@bufbuild/protobuf';
import { createClient } from '@connectrpc/connect';
import { createAuthority } from '@fleetmq/certificates';
import { codec, connect } from '@fleetmq/client/node';
import { JoinService } from '@fleetmq/gen/controller/join';
import { InvitationSchema } from '@fleetmq/gen/controller/servers';
import { createLaneTransport } from '@fleetmq/rpc';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { untilCanLoseServer } from '../../servers/testing/machines.ts';
import { network } from '../../servers/testing/network.ts';
import { blocksToRun, Guide, readyLineOf } from '../testing/guide.ts';
import { needsLinux } from './testing/machines.ts';

const [first, invite, joinWith, wait] = blocksToRun('docs/operating/deployment.md')
  .find(({ text }) => text.includes('cluster invite'))
  .text.replaceAll(' --security.mode open', '')
  .split(/ *#.*\n/);

describe('a cluster of servers', needsLinux, () => {
  const stack = new AsyncDisposableStack();
  const guide = stack.use(new Guide('docs/operating/servers.md'));
  after(() => stack.disposeAsync());
  const pathOf = (name) => join(guide.directory, name);
  const read = (name) => readFileSync(pathOf(name), 'utf8');
  const servers = {};
  const started = [];
  const acknowledged = [];
  let client: Awaited<ReturnType<typeof connect>>;

  function start(machine, command, store = 'shared') {
    const settings = `--data.folder m${machine} --backup.url file://${pathOf(store)} --backup.interval-ms 1s --groups.partitions 3`;
    servers[machine] = guide.start(`${command.replace(/10\.0\.0\.\d/, network + machine)} ${settings}`);
    started.push(servers[machine]);
    return servers[machine];
  }
  async function kill(machine) {
    servers[machine].child.kill('SIGKILL');
    await servers[machine].closed;
  }
  async function isRefused(server, reason) {
    assert.deepEqual(await server.closed, [2, null], server.stderr);
    assert.match(server.stderr, reason);
  }
  async function write(topic = 'orders') {
    await using producer = client.producer();
    const records = [0, 1, 2].map((partition) => ({ topic, partition, value: `${acknowledged.length + partition}` }));
    await producer.send(records);
    if (topic === 'orders') acknowledged.push(...records.map(({ value }) => value));
  }
  const saveInvitation = async () =>
    writeFileSync(pathOf('invitation'), (await client.admin.servers.invite()).invitation);
  const hasCondition = async (wanted) => (await client.admin.conditions()).some(({ code }) => code === wanted);

  test('the first server keeps its data and its CA', async () => {
    const hosts = `--listen.client.host ${network}1 --listen.client.port 0`;
    await guide.run('mkdir shared local');
    const { url } = await readyLineOf(start(1, `fleetmq server --security.mode secured ${hosts}`));
    const auth = { username: 'admin', password: read('m1/security/admin.password').trim() };
    const login = { tls: { ca: read('m1/security/ca.crt') }, auth, timeoutMs: 120_000 };
    client = await connect({ url, ...login });
    await client.admin.topics.create('orders', { partitions: 3 });
    await write();
    await client.close();
    await kill(1);
    await readyLineOf(start(1, first));
    client = stack.use(await connect({ url: `${network}1:7600`, discoverGateways: true, ...login }));
    const urls = [1, 2, 3].map((machine) => `${network}${machine}:7600`);
    await guide.run(
      `cp m1/security/ca.crt .; fleetmq login --url ${urls} --tls-ca ca.crt --user admin --password-file m1/security/admin.password`,
    );
  });

  test('a machine that the cluster cannot reach is not admitted, and only an invited one is called', async () => {
    const text = (await client.admin.servers.invite()).invitation.slice('fleetmq-invitation-'.length);
    const { clusterId, secret, ca, joinAddresses } = fromBinary(InvitationSchema, Buffer.from(text, 'base64url'));
    await using transport = createLaneTransport({ baseUrl: `https://${joinAddresses[0]}`, tls: { ca } });
    const { joinCluster } = createClient(JoinService, transport);
    const features = { 'metadata.version': 1_000 };
    const request = { clusterId, machineId: 'm', host: `${network}2`, port: 7600, features };
    await assert.rejects(joinCluster(request), /invitation is unknown/);
    await assert.rejects(joinCluster({ ...request, secret }), /cannot connect to \S+:7611 \(ECONNREFUSED\)/);
    assert.equal((await client.admin.servers.list()).servers.length, 1);
  });

  test('a joiner reveals nothing to a cluster with another CA, and can be killed before or after its admission', async () => {
    await guide.run(invite);
    const [prefix, text] = read('invitation').split(/(?<=^fleetmq-invitation-)/);
    const forged = {
      ...fromBinary(InvitationSchema, Buffer.from(text, 'base64url')),
      ca: (await createAuthority()).cert,
    };
    writeFileSync(
      pathOf('invitation-2'),
      prefix + Buffer.from(toBinary(InvitationSchema, forged)).toString('base64url'),
    );
    await start(2, `${joinWith}-2`).prints(
      /certificate.*cannot join the cluster yet|cannot join the cluster yet.*certificate/,
    );
    await kill(2);
    assert.equal((await client.admin.servers.list()).servers.length, 1);

    // Putting the file back is the same as losing the response.
    const joining = read('m2/cluster.json');
    await start(2, joinWith).prints(/joined the cluster/);
    await kill(2);
    for (const name of ['controller-2', 'broker-2', 'security/ca.crt'])
      rmSync(pathOf(`m2/${name}`), { recursive: true, force: true });
    writeFileSync(pathOf('m2/cluster.json'), joining);
    assert.equal((await readyLineOf(start(2, joinWith, 'local'))).server.id, 2);
    assert.equal(statSync(pathOf('m2/security/ca.key')).mode & 0o777, 0o600);
    assert.equal(existsSync(pathOf('m2/security/admin.password')), false);
  });

  test('an invitation works once, and is audited without its secret', async () => {
    await isRefused(start(3, joinWith), /has already been used/);
    await servers[1].prints(/invitation created.*invitation used.*join refused/s);
    const text = read('invitation').trim().slice('fleetmq-invitation-'.length);
    const secret = Buffer.from(fromBinary(InvitationSchema, Buffer.from(text, 'base64url')).secret);
    const logs = started.map(({ stdout, stderr }) => stdout + stderr).join();
    for (const form of [text, secret.toString('hex'), secret.toString('base64')]) assert.ok(!logs.includes(form));
  });

  test('with two servers, health warns of them and of a local backup directory, and the second can be lost', async () => {
    await waitFor(
      'both warnings',
      async () => (await hasCondition('BACKUP_STORE_NOT_SHARED')) && hasCondition('CANNOT_LOSE_SERVER'),
    );
    await client.admin.topics.create('later', { partitions: 3 });
    await kill(2);
    await write('later');
    await write();
    await readyLineOf(start(2, 'fleetmq server'));
  });

  test('with the third, the cluster can lose any server', async () => {
    await saveInvitation();
    await readyLineOf(start(3, joinWith));
    assert.match(await guide.run(wait), /the cluster can lose any one server\n$/);
    assert.equal((await guide.sh('cluster servers')).match(/member +yes +yes/g).length, 3);
    await waitFor(
      'the warnings to end',
      async () => !(await hasCondition('CANNOT_LOSE_SERVER')) && !(await hasCondition('BACKUP_STORE_NOT_SHARED')),
    );
    assert.match(await guide.run('fleetmq cluster health --exit-when-healthy'), /^servers: the cluster can lose any/m);
  });

  test('without the first machine, a client finds the others, and a server restarts with a new certificate', async () => {
    await kill(1);
    await write();
    const list = () => client.admin.servers.list();
    await waitFor('the missing voter', async () => /only 2 running servers/.test((await list()).summary));
    assert.match((await list()).activity, /server 1 is down: .*remove-server 1/);
    const serial = () => new X509Certificate(read('m3/security/broker-3.crt')).serialNumber;
    const before = serial();
    rmSync(pathOf('invitation'));
    await kill(3);
    await readyLineOf(start(3, joinWith));
    assert.notEqual(serial(), before);
    await write();
  });

  test('the first machine is replaced at the same address', async () => {
    await guide.sh('remove-server');
    await isRefused(start(1, first), /server 1 (was|has been) removed/);
    rmSync(pathOf('m1'), { recursive: true });
    await saveInvitation();
    assert.equal((await readyLineOf(start(1, joinWith))).server.id, 4);
    await guide.run(wait);
  });

  test('a live server leaves through its own gateway and stays out', async () => {
    await guide.run('fleetmq cluster remove-server 4 --yes');
    await isRefused(servers[1], /server 4 has been removed/);
    await isRefused(start(1, joinWith), /server 4 has been removed/);
    await write();
  });

  test('the last survivor is recovered, and no record was lost', async () => {
    await Promise.all([kill(2), kill(3)]);
    const recovery = start(
      3,
      guide
        .take('--quorum.recover')
        .replace(/sudo -u fleetmq|--config \S+/g, '')
        .trim(),
    );
    guide.end();
    assert.deepEqual(await recovery.closed, [0, null], recovery.stderr);
    await readyLineOf(start(3, 'fleetmq server'));
    await write();
    const records = client.consumer({ topic: 'orders', from: 'earliest', until: 'end', value: codec.string });
    assert.deepEqual((await Array.fromAsync(records, ({ value }) => value)).sort(), acknowledged.sort());
  });
});

test("Deployment's commands, and the one that an invitation suggests, grow an open server", needsLinux, async () => {
  await using guide = new Guide('docs/operating/deployment.md');
  const block = blocksToRun('docs/operating/deployment.md').find(({ text }) => text.includes('cluster invite'));
  const [founding, inviting, joining] = block.text.replaceAll('10.0.0.', `${network}10`).split(/ *#.*\n/);
  const start = (command, machine) => readyLineOf(guide.start(`${command} --data.folder m${machine}`));
  const inviteAtFirst = () => guide.run(`FLEETMQ_URL=http://${network}101:7600 ${inviting} 2>advice; cat advice`);
  await start(founding, 1);
  await inviteAtFirst();
  await start(joining, 2);
  const [, suggested] = /run: (.*)/.exec(await inviteAtFirst());
  await start(suggested.replace('ADDRESS', `${network}103`).replace('FILE', 'invitation'), 3);
  await using client = await connect({ url: `${network}101:7600` });
  assert.equal((await untilCanLoseServer(client)).servers.length, 3);
});
