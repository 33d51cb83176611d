/** With `kafka.advertise.all-gateways`, each running gateway is a broker. The conformance suite `failover` runs real clients. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { DescribeLogDirs, FindCoordinator, ListGroups, Metadata } from '@fleetmq/kafka/messages';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet } from '@fleetmq/testkit';
import { allGateways, extraGateway } from './testing/gateways.ts';
import { connectWire } from './testing/wire-client.ts';

const stack = new AsyncDisposableStack();
after(() => stack.disposeAsync());
const fleet = stack.use(
  await startTestFleet({ controllers: 1, brokers: 1, inMemory: true, flags: { gateway: [allGateways] } }),
);
const extras = await Promise.all([2, 3].map((id) => extraGateway(fleet, stack, id)));
const ports = [Number(new URL(fleet.url).port), ...extras.map(({ listeners }) => listeners.client.port)];
const wires = await Promise.all(ports.map(async (port) => stack.use(await connectWire(`http://127.0.0.1:${port}`))));
await fleet.client.admin.topics.create('t', { partitions: 60 });

/** Resolves with the port of each partition's leader, once this gateway shows exactly these. */
function leadersAt(wire, wanted) {
  const look = async () => {
    const { brokers, topics } = await wire.call(Metadata, { topics: [{ name: 't' }] });
    const leaders = topics[0].partitions.map(({ leaderId }) => brokers.find(({ nodeId }) => nodeId === leaderId)?.port);
    return (
      [brokers.map(({ port }) => port), [...new Set(leaders)]].every(
        (each) => `${each.sort()}` === `${wanted.toSorted()}`,
      ) && leaders
    );
  };
  return waitFor(`the brokers ${wanted}`, look);
}

test('all gateways name the same leaders and coordinators, and list each group and log once', async () => {
  const groups = Array.from({ length: 12 }, (_, index) => `g${index}`).sort();
  for (const group of groups)
    await fleet.client.admin.groups.reset(group, 'earliest', { partitions: [{ topic: 't', partition: 0 }] });
  const askAll = (api, body) => Promise.all(wires.map((wire) => wire.call(api, body)));
  // On an overloaded machine, a gateway may be silent for a moment.
  const agree = async () => {
    const leaders = await Promise.all(wires.map((wire) => leadersAt(wire, ports)));
    assert.deepEqual(leaders.slice(1), [leaders[0], leaders[0]]);
    const [{ coordinators }] = await askAll(FindCoordinator, { coordinatorKeys: groups });
    const listed = (await askAll(ListGroups, {})).map((each) => each.groups.map(({ groupId }) => groupId).sort());
    assert.deepEqual(
      listed,
      ports.map((port) => coordinators.filter((each) => each.port === port).map(({ key }) => key)),
    );
    const logs = (await askAll(DescribeLogDirs, { topics: null })).flatMap(({ results }) => results[0].topics);
    assert.equal(logs.filter(({ name }) => name === 't').flatMap(({ partitions }) => partitions).length, 60);
    return true;
  };
  await waitFor('agreement', agree, { retryErrors: true });
});

test('a killed gateway loses its partitions, even without controllers', async () => {
  await fleet.processes.kill('controller', 1);
  extras[1].signal('SIGKILL');
  assert.equal(new Set(await leadersAt(wires[0], ports.slice(0, 2))).size, 2);
});

test('a gateway that listens on every address must say which one clients use', async () => {
  await assert.rejects(extraGateway(fleet, stack, 4, '0.0.0.0'), /set kafka.advertise.client.host/);
});
