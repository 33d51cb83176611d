/** The conditions of nodes that are down or cannot reach each other, as any gateway reports them. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { freePorts } from '@fleetmq/shared/runtime/fleet';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet, startTestFleet } from '@fleetmq/testkit';
import { fleetmq } from '../deploy/testing/command.ts';
import { cleared, conditionsOf, raised } from './conditions.ts';

const health = ({ url }, ...flags) => fleetmq(['cluster', 'health', ...flags], { FLEETMQ_URL: url }).ended;

test('without a quorum, the other conditions are still reported, and the exit code stays that of an unavailable cluster', async () => {
  await using fleet = await startFleet({ brokers: 1, settings: { broker: { 'limits.partitions': 5 } } });
  const { client } = fleet;
  await client.admin.topics.create('orders', { partitions: 4 });
  await raised(client, 'NEAR_CAPACITY');
  await fleet.controller(1).stop();
  assert.equal((await raised(client, 'CONTROLLER_UNREACHABLE')).subject, 'controller 1');
  await fleet.controller(2).kill();
  await raised(client, 'NO_CONTROLLER_LEADER');
  const { code, stdout } = await health(fleet, '-o', 'json');
  const { healthy, conditions } = JSON.parse(stdout);
  assert.deepEqual([code, healthy, conditions[0].code], [3, false, 'NO_CONTROLLER_LEADER']);
  const subjectsOf = (wanted) => conditions.filter((each) => each.code === wanted).map(({ subject }) => subject);
  assert.deepEqual(subjectsOf('CONDITIONS_UNKNOWN'), ['controller 1', 'controller 2']);
  assert.deepEqual(subjectsOf('NEAR_CAPACITY'), ['broker 1']);

  await Promise.all([1, 2].map((id) => fleet.controller(id).start()));
  await client.admin.topics.delete('orders');
  await cleared(client);
});

test('a gateway that cannot reach a broker in service says so, in its metric too', async () => {
  const state = { target: 0, sockets: new Set() };
  await using link = net.createServer((socket) => {
    if (state.target === 0) return void socket.destroy();
    const upstream = net.connect(state.target, '127.0.0.1');
    for (const each of [socket, upstream]) state.sockets.add(each.on('error', () => undefined));
    socket.pipe(upstream).pipe(socket);
  });
  await once(link.listen(0, '127.0.0.1'), 'listening');
  const flags = { broker: [`--advertise.internal.port=${link.address().port}`] };
  await using fleet = await startTestFleet({ controllers: 1, brokers: 1, flags });
  const { message, source, severity } = await raised(fleet.client, 'BROKER_UNREACHABLE');
  assert.deepEqual([source, severity], [`gateway ${new URL(fleet.url).host}`, 'error']);
  assert.match(message, new RegExp(`cannot reach broker 1 at 127.0.0.1:${link.address().port}`));
  assert.equal((await health(fleet)).code, 1);
  const { ops } = fleet.processes.member('gateway').listeners;
  const metrics = await (await fetch(`http://127.0.0.1:${ops.port}/metrics`)).text();
  assert.match(metrics, /^fleetmq_conditions\{code="BROKER_UNREACHABLE",severity="error",subject="gateway .*\} 1$/m);

  state.target = fleet.processes.member('broker').listeners.internal.port;
  await cleared(fleet.client);
  for (const socket of state.sockets) socket.destroy();
});

test("every gateway's conditions are reported, and its silence unless it has stopped cleanly or returned", async () => {
  await using fleet = await startTestFleet({ controllers: 1, brokers: 1 });
  const { client } = fleet;
  const { host, port } = fleet.processes.member('controller').listeners.internal;
  const { client: killedPort, ops: stoppedPort } = (await freePorts({ controllers: 1, brokers: 1 })).gateway;
  const flags = ['--role=gateway', '--security.mode=open', `--controllers=${host}:${port}`, '--listen.ops.port=0'];
  const start = (own) => fleetmq(['server', ...flags, '--limits.connections=1', `--listen.client.port=${own}`]);
  const subjects = async (code) =>
    (await conditionsOf(client)).flatMap((each) => (each.code === code ? each.subject : []));
  await using killed = start(killedPort);
  await using stopped = start(stoppedPort);
  await Promise.all([killed.ready(), stopped.ready()]);
  {
    await using first = await connect({ url: `http://127.0.0.1:${killedPort}` });
    await using second = await connect({ url: `http://127.0.0.1:${stoppedPort}` });
    const areBothFull = async () => {
      await Promise.all([first.ping(), second.ping()]);
      return (await subjects('NEAR_CAPACITY')).length === 2;
    };
    await waitFor('both gateways to report', areBothFull, { intervalMs: 200 });
  }

  await stopped.stop('SIGTERM');
  await killed.stop('SIGKILL');
  await raised(client, 'CONDITIONS_UNKNOWN');
  assert.deepEqual(await subjects('CONDITIONS_UNKNOWN'), [`gateway 127.0.0.1:${killedPort}`]);
  assert.equal((await health(fleet)).code, 0);
  await using _restarted = start(killedPort);
  await cleared(client);
});
