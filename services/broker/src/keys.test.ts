import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { type KeyRangeResult, LookupOrder } from '@fleetmq/gen/broker/keys';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { AcknowledgmentLevel } from '@fleetmq/gen/common/types';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { TestFleet } from './testing/fleet.ts';

const encode = (text: string): Uint8Array => new TextEncoder().encode(text);
const offsetsOf = (result: KeyRangeResult | undefined) => result?.records.map(({ offset }) => Number(offset));

/** Creates a topic of one partition, and returns functions that write to it and search it at a broker. */
async function roomsOf(fleet: TestFleet, replicas: readonly number[]) {
  const { topicId } = fleet.controller.createTopic('rooms', replicas, { config: { 'min.insync.replicas': '1' } });
  const replicaAt = (id: number) => fleet.broker(id).partitions.byName('rooms', 0);
  const untilLeader = (id: number) => waitFor(`${id} leads`, () => replicaAt(id)?.state.leader?.servable === true);
  await untilLeader(1);
  type Request = Parameters<ReturnType<TestFleet['clients']>['keys']['lookUpKeys']>[0];
  return {
    topicId,
    replicaAt,
    untilLeader,
    write: (id: number, keys: readonly string[], value = 'x'.repeat(100)) =>
      fleet.clients(id).producer.produce({
        topicPartition: { topic: 'rooms', partition: 0 },
        records: keys.map((key) => ({ key: encode(key), value: encode(value) })),
        acks: AcknowledgmentLevel.ACK_ALL,
      }),
    async lookUp(id: number, key: string, request: Omit<Request, '$typeName'> = {}) {
      const defaults = { topicId, selection: { keys: [encode(key)] }, ranges: [{}], order: LookupOrder.NEWEST_FIRST };
      const { results } = await fleet.clients(id, 'internal').keys.lookUpKeys({ ...defaults, ...request } as Request);
      return results[0];
    },
  };
}

test('followers index a partition that is read by key, and a continuation survives a failover and a restart', async () => {
  await using fleet = await TestFleet.start([1, 2], { lagTimeMaxMs: 600_000 });
  const { topicId, replicaAt, untilLeader, write, lookUp } = await roomsOf(fleet, [1, 2]);
  const keys = Array.from({ length: 4_000 }, (_, offset) => `room-${offset % 1_000}`);
  await write(1, keys);
  assert.equal(replicaAt(2)?.isReadByKey, false);
  let first = await lookUp(1, 'room-7', { limit: 3, maxBytes: 1 });
  while (first?.records.length === 0) first = await lookUp(1, 'room-7', { limit: 3, maxBytes: 1 });
  assert.deepEqual([offsetsOf(first), first?.reachedOffset, first?.endOffset], [[3_007], 2_008n, 4_000n]);
  assert.equal((await lookUp(2, 'room-7'))?.errorCode, ErrorCode.NOT_LEADER);
  const directory = join(fleet.folderOf(2), 'partitions', `${topicId}-0`, 'keys');
  const hasRun = async () => (await readdir(directory).catch(() => [])).some((name) => name.endsWith('.keys'));
  await waitFor('the follower has written a run', hasRun);

  await fleet.stopBroker(1, { handOver: false });
  fleet.controller.elect(topicId, 2, [2]);
  await untilLeader(2);
  await write(2, ['room-7']);
  const rest = await lookUp(2, 'room-7', { limit: 3, ranges: [{ continuation: first?.continuation as Uint8Array }] });
  assert.deepEqual([offsetsOf(rest), rest?.continuation.length, rest?.endOffset], [[2_007, 1_007], 0, 4_000n]);

  await fleet.stopBroker(2, { handOver: false });
  await fleet.startBroker(2);
  await waitFor('the index is resumed without a lookup', () => replicaAt(2)?.isReadByKey === true);
  fleet.controller.elect(topicId, 2, [2]);
  await untilLeader(2);
  const all = await lookUp(2, 'room-7', { order: LookupOrder.OLDEST_FIRST, omitsFrames: true });
  assert.deepEqual([offsetsOf(all), all?.records[0]?.frame.length], [[7, 1_007, 2_007, 3_007, 4_000], 0]);

  fleet.controller.deleteTopic(topicId);
  await waitFor('the index is deleted with its log', async () => !(await hasRun()));
});

test('a lookup fails as a fetch does, and can continue past a corrupt batch', async () => {
  await using fleet = await TestFleet.start([1]);
  const { untilLeader, topicId, write, lookUp } = await roomsOf(fleet, [1]);
  for (const value of ['first', 'second', 'third']) await write(1, ['room'], value);
  await fleet.stopBroker(1);
  await fleet.damage(1, 'second');
  await fleet.startBroker(1);
  fleet.controller.elect(topicId, 1, [1]);
  await untilLeader(1);
  for (const [order, before, after] of [
    [LookupOrder.NEWEST_FIRST, 2, 0],
    [LookupOrder.OLDEST_FIRST, 0, 2],
  ] as const) {
    const next = (last: KeyRangeResult | undefined) =>
      lookUp(1, 'room', { order, ranges: [{ continuation: last?.continuation ?? new Uint8Array(0) }] });
    const intact = await next(undefined);
    const corrupt = await next(intact);
    assert.deepEqual([offsetsOf(intact), corrupt?.errorCode], [[before], ErrorCode.CORRUPT_LOG]);
    assert.deepEqual([corrupt?.resumeOffset, offsetsOf(await next(corrupt))], [2n, [after]]);
  }
  const pastEnd = await lookUp(1, 'room', { order: LookupOrder.OLDEST_FIRST, ranges: [{ fromOffset: 9n }] });
  assert.equal(pastEnd?.errorCode, ErrorCode.OFFSET_OUT_OF_RANGE);
  assert.equal((await lookUp(1, 'room', { topicId: 'f'.repeat(32) }))?.errorCode, ErrorCode.TOPIC_NOT_FOUND);
  await assert.rejects(lookUp(1, ''), /has 0 bytes/);
  await assert.rejects(lookUp(1, 'room', { ranges: [{ continuation: Uint8Array.of(1, 2) }] }), /invalid continuation/);
});
