/**
 * Replicas that move while clients write, as operators see it: a move can be watched from anywhere, also after the gateway and the leading
 * controller have gone; it can be called off in the middle; topics get more replicas and fewer; leaderships go home by themselves. No
 * acknowledged record is lost, and the library's clients see no error.
 */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { type Client, connect } from '@fleetmq/client/node';
import type { ReassignmentProgress } from '@fleetmq/gen/controller/admin';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet, type TestFleet } from '@fleetmq/testkit';
import { audit, History, Load } from '../replication/testing/load.ts';

const topic = 'moves';
const partitions = 3;
const mebibyte = 1024 * 1024;
const history = new History();
let fleet: TestFleet;
let direct: Client;
let load: Load;

before(async () => {
  const flags = { controller: () => ['--balance.interval-ms=1000', '--balance.imbalance-percent=0'] };
  fleet = await startTestFleet({ controllers: 3, brokers: 4, flags });
  direct = await connect({ brokers: fleet.brokers });
  await fleet.client.admin.topics.create(topic, { assignments: Array(partitions).fill([1, 2]) });
  await fleet.client.admin.topics.create('stock', { assignments: [[1, 2]] });
  await using producer = direct.producer();
  const value = Buffer.alloc(256 * 1024, 'x');
  await Promise.all(Array.from({ length: 48 }, () => producer.send('stock', value)));
  load = new Load(direct, { history, topic, partitions, name: 'load', rate: 50 });
  await waitFor('the first acknowledgments', () => load.isWritableSince(0));
});

after(async () => {
  await load?.[Symbol.asyncDispose]();
  await direct?.close();
  await fleet?.[Symbol.asyncDispose]();
});

const replicasOf = async (name: string) =>
  (await fleet.client.admin.topics.describe(name)).topic.partitions.map(({ replicas }) => replicas);

/** All partitions of both topics. */
function wish(replicas: readonly number[]) {
  const moving = Array.from({ length: partitions }, (_, partition) => ({ topic, partition, replicas }));
  return [...moving, { topic: 'stock', partition: 0, replicas }];
}

test('a watch survives the loss of the gateway and the leading controller, and a second watch can attach', async () => {
  const { admin } = fleet.client;
  const { id } = await admin.reassignments.start(wish([3, 4]), { bytesPerSecondMax: 2 * mebibyte });
  const seen: ReassignmentProgress[] = [];
  let outage: Promise<void> | undefined;
  for await (const now of admin.reassignments.watch(id)) {
    seen.push(now);
    // The copy may end during the outage, which then leaves only one more step.
    if (seen.length >= 3 && now.copiedBytes > 0n) outage ??= loseGatewayAndLeader();
  }
  await outage;
  const last = seen.at(-1);
  assert.ok(seen.length > 3, `${seen.length} steps`);
  assert.deepEqual([last?.donePartitions, last?.cancelledPartitions], [partitions + 1, 0]);
  assert.ok(last?.copiedBytes === last?.totalBytes, `${last?.copiedBytes} of ${last?.totalBytes} bytes`);
  const again: ReassignmentProgress[] = [];
  for await (const now of admin.reassignments.watch(id)) again.push(now);
  assert.deepEqual(again, [last]);
  assert.deepEqual([...(await replicasOf(topic)), ...(await replicasOf('stock'))], Array(partitions + 1).fill([3, 4]));
});

async function loseGatewayAndLeader(): Promise<void> {
  const { processes, client } = fleet;
  const leader = (await client.admin.listControllers()).find((each) => each.leader);
  assert.ok(leader !== undefined);
  await processes.kill('gateway', 1, 'SIGKILL');
  await processes.kill('controller', leader.controllerId, 'SIGKILL');
  await processes.restart('gateway', 1);
  await processes.restart('controller', leader.controllerId);
}

test('a cancelled reassignment keeps the original replicas, and the partial copies are deleted', async () => {
  const { admin } = fleet.client;
  const { id } = await admin.reassignments.start(wish([1, 2]).slice(-1), { bytesPerSecondMax: mebibyte });
  const foldersOf = (broker: number): string[] =>
    readdirSync(join(fleet.processes.dataFolder, `broker-${broker}`, 'partitions'));
  for await (const { copiedBytes } of admin.reassignments.watch(id)) if (copiedBytes > 0n) break;
  assert.ok(foldersOf(1).length > 0);
  await assert.rejects(admin.reassignments.start(wish([1, 3]).slice(-1)), { code: 'REASSIGNMENT_IN_PROGRESS' });
  const { cancelledPartitions } = await admin.reassignments.cancel(id);
  assert.equal(cancelledPartitions, 1);
  assert.deepEqual(await replicasOf('stock'), [[3, 4]]);
  const [partition] = (await admin.topics.describe('stock')).topic.partitions;
  assert.deepEqual([...(partition?.inSyncReplicas ?? [])].sort(), [3, 4]);
  await waitFor('the copies to go', () => foldersOf(1).length + foldersOf(2).length === 0);
  let count = 0;
  for await (const _ of direct.consumer({ topic: 'stock', from: 'earliest', until: 'end' })) count++;
  assert.equal(count, 48);
});

test("a topic's replication factor is raised and lowered during writes", async () => {
  const { admin } = fleet.client;
  for (const replicationFactor of [4, 1, 3]) {
    const wanted = Array.from({ length: partitions }, (_, partition) => ({ topic, partition, replicationFactor }));
    const { id } = await admin.reassignments.start(wanted);
    for await (const _ of admin.reassignments.watch(id));
    const counts = (await replicasOf(topic)).map((replicas) => new Set(replicas).size);
    assert.deepEqual(counts, Array(partitions).fill(replicationFactor));
    const sinceMs = performance.now();
    await waitFor(`writes to ${replicationFactor} replicas`, () => load.isWritableSince(sinceMs));
  }
  const tooMany = admin.reassignments.start([{ topic, partition: 0, replicationFactor: 5 }]);
  await assert.rejects(tooMany, { code: 'INVALID_REPLICATION_FACTOR' });
});

test('transferred leaderships return to their preferred brokers automatically', async () => {
  const { admin } = fleet.client;
  const state = async () => (await admin.topics.describe(topic)).topic.partitions;
  const others = (await state()).map(({ partition, replicas }) => ({ topic, partition, leaderId: replicas[1] ?? 0 }));
  const handed = await admin.leaders.elect(others);
  assert.ok(handed.every(({ errorCode }) => errorCode === 0));
  const isHome = async () => (await state()).every(({ leaderId, replicas }) => leaderId === replicas[0]);
  await waitFor('the preferred leaders', isHome, { retryErrors: true });
});

test('no acknowledged record is lost or duplicated, and no send has failed', async () => {
  await load.stop();
  assert.deepEqual(load.failures, []);
  assert.deepEqual((await audit(direct, topic, history)).findings, []);
});
