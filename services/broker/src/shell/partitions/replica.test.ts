import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openLog } from '@fleetmq/log';
import { MemoryDisk } from '@fleetmq/log/testing';
import { effectiveTopicConfig } from '@fleetmq/metadata';
import { BatchBuilder, defaultBatchLimits, validateProduced } from '@fleetmq/record';
import { DomainError, type LeaderEpoch, tableChecksum, toOffset } from '@fleetmq/shared';
import { HandClock } from '@fleetmq/shared/testing';
import { ByteBudget } from '../byte-budget.ts';
import { Replica } from './replica.ts';

const settings = { config: new Map() };
const assignment = { replicas: [1, 2], inSyncReplicas: [1, 2] };

/** Opens a replica on broker 1 whose log has one durable batch per argument, with that many records. */
async function openReplica(...batches: readonly number[]): Promise<Replica> {
  const replica = new Replica({
    localId: 1,
    topicId: 'a'.repeat(32),
    topic: 't',
    partition: 0,
    replicationFactor: 2,
    highWatermark: 0,
    config: effectiveTopicConfig(settings, settings, 2),
    waitersMax: 10,
    pendingBudget: new ByteBudget('batches', 1_000_000),
    listener: { onProgress() {}, onRoleChange() {}, onFailure() {}, onAckWaiting() {} },
    clock: { monotonicMs: () => 0, wallMs: () => 0 },
  });
  const onDurable = (end: number): void => replica.onDurable(end);
  const { timers } = new HandClock();
  const log = await openLog({ disk: new MemoryDisk(), folder: 'l', checksum: tableChecksum, timers, onDurable });
  for (const count of batches) {
    const builder = new BatchBuilder();
    for (let i = 0; i < count; i++) builder.append(undefined, new Uint8Array(1), [], 0);
    const batch = validateProduced(builder.build({}, tableChecksum).bytes, defaultBatchLimits, tableChecksum);
    log.appendAsLeader(batch, { leaderEpoch: 1 as LeaderEpoch, appendTimeMs: 1 });
  }
  await log.flush();
  replica.attach(log);
  return replica;
}

test('P7: a replica that is elected during a truncation starts leading from the truncated end', async () => {
  const replica = await openReplica(5, 5);
  replica.assign({ ...assignment, leaderId: 2, leaderEpoch: 2, partitionEpoch: 2 });
  const cut = replica.runJob(() => replica.openLog().truncateTo(toOffset(5)));
  replica.assign({ ...assignment, leaderId: 1, leaderEpoch: 3, partitionEpoch: 3 });
  assert.equal(replica.state.role, 'follower');
  await cut;
  await replica.runJob(async () => undefined);
  assert.equal(replica.state.role, 'leader');
  assert.deepEqual([replica.state.leader?.epochStartOffset, replica.state.leader?.durableEndOffset], [5, 5]);
});

test('a deferred assignment does not override a newer one', async () => {
  const replica = await openReplica(5);
  const cut = replica.runJob(() => replica.openLog().truncateTo(toOffset(0)));
  replica.assign({ ...assignment, leaderId: 1, leaderEpoch: 3, partitionEpoch: 3 });
  replica.assign({ ...assignment, leaderId: 2, leaderEpoch: 4, partitionEpoch: 4 });
  await cut;
  await replica.runJob(async () => undefined);
  assert.deepEqual([replica.state.role, replica.state.leaderEpoch], ['follower', 4]);
});

test('P4: a leader that had to wait for its log uses the latest min.insync.replicas', async () => {
  const replica = await openReplica(5);
  const elected = { ...assignment, leaderId: 1, leaderEpoch: 3, partitionEpoch: 3 };
  void replica.runJob(() => replica.openLog().truncateTo(toOffset(0)));
  replica.assign(elected, 1);
  replica.assign(elected, 2);
  replica.configure({ ...replica.config, minInsyncReplicas: 2 }, 2);
  await replica.runJob(async () => undefined);
  assert.equal(replica.state.leader?.minInsyncReplicas, 2);
});

/** Counts the DomainErrors that `work` creates, thrown or not, by temporarily replacing their base class. */
function errorsMadeBy(work: () => void): number {
  let count = 0;
  class CountedError extends Error {
    readonly number = ++count;
  }
  Object.setPrototypeOf(DomainError, CountedError);
  try {
    work();
  } finally {
    Object.setPrototypeOf(DomainError, Error);
  }
  return count;
}

test('a leader change allocates no error if nothing is waiting, because thousands may happen at once', async () => {
  const replica = await openReplica(1);
  const elect = (leaderId: number, epoch: number, inSyncReplicas = [1, 2]): number => {
    const elected = { ...assignment, inSyncReplicas, leaderId, leaderEpoch: epoch, partitionEpoch: epoch };
    return errorsMadeBy(() => replica.assign(elected, 2));
  };
  assert.deepEqual([elect(1, 2), elect(1, 3, [1]), elect(2, 4), elect(2, 5)], [0, 0, 0, 0]);

  const told: unknown[] = [];
  replica.whenDurable(toOffset(2), (error) => told.push(error?.code));
  assert.equal(elect(1, 6), 1);
  assert.deepEqual(told, ['STALE_EPOCH']);
});
