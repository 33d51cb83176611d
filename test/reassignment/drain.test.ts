/**
 * `fleetmq broker drain` as operators use it before they take a machine away: it ends well only when the broker has nothing left that
 * would be lost, and says what is in its way where waiting does not help.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { BrokerState } from '@fleetmq/gen/common/metadata';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet, type TestFleet } from '@fleetmq/testkit';

const cli = fileURLToPath(new URL('../../apps/cli/src/main.ts', import.meta.url));
let fleet: TestFleet;

before(async () => {
  fleet = await startTestFleet({ controllers: 1, brokers: 3 });
});

after(async () => {
  await fleet?.[Symbol.asyncDispose]();
});

async function drain(id: number, ...flags: readonly string[]): Promise<string> {
  const args = [cli, 'broker', 'drain', `${id}`, ...flags, '--url', fleet.url];
  return (await promisify(execFile)(process.execPath, args, { timeout: 120_000 })).stdout;
}

/** A topic of one partition, with 3 MiB, that begins to move, and would for a minute. */
async function startMove(topic: string, from: readonly number[], to: readonly number[]): Promise<string> {
  const { admin } = fleet.client;
  await admin.topics.create(topic, { assignments: [from] });
  await using producer = fleet.client.producer({ compression: 'none' });
  const value = Buffer.alloc(256 * 1024, 'x');
  await Promise.all(Array.from({ length: 12 }, () => producer.send(topic, value)));
  const wanted = [{ topic, partition: 0, replicas: to }];
  return (await admin.reassignments.start(wanted, { bytesPerSecondMax: 50_000 })).id;
}

const replicasOf = async (topic: string) =>
  (await fleet.client.admin.topics.describe(topic)).topic.partitions.map(({ replicas }) => replicas);

test("a reassignment's target broker is not emptied, and the error names the partition", async () => {
  const { admin } = fleet.client;
  const id = await startMove('coming', [1], [2]);
  await assert.rejects(drain(2, '--move-replicas'), {
    code: 1,
    stderr: new RegExp(`^error REASSIGNMENT_IN_PROGRESS: .*reassignment ${id} is moving coming-0 to it`),
  });
  await admin.reassignments.cancel(id);
  await admin.topics.delete('coming');
});

test('a drain waits for another reassignment, and moves the partition itself if that one is cancelled', async () => {
  const { admin } = fleet.client;
  const id = await startMove('going', [1, 2], [1, 3]);
  const stateOf = async () => (await admin.describeCluster()).brokers.find(({ broker }) => broker?.id === '2')?.state;
  const callOff = async (): Promise<void> => {
    await waitFor('the broker to be drained', async () => (await stateOf()) === BrokerState.DRAINING, {
      retryErrors: true,
    });
    await admin.reassignments.cancel(id);
  };
  const [said] = await Promise.all([drain(2, '--move-replicas'), callOff()]);
  assert.deepEqual(await replicasOf('going'), [[1, 3]]);
  assert.equal(said, 'broker 2 holds no replicas\n');
  await admin.drainBroker(2, { cancel: true });
});

test('a drain lists the partitions that have no other replica, and does not wait for them', async () => {
  const { admin } = fleet.client;
  await admin.topics.create('alone', { assignments: [[3], [1], [3]] });
  await admin.topics.create('shared', { assignments: [[3, 1]] });
  await assert.rejects(drain(3), { code: 1, stderr: /alone-0, alone-2: .*fleetmq broker drain 3 --move-replicas/ });
});
