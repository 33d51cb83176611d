import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromBinary } from '@bufbuild/protobuf';
import { FetchResponseSchema } from '@fleetmq/gen/client/consumer';
import { decodeCursor } from '@fleetmq/metadata';
import type { RawMessage } from '@fleetmq/rpc';
import { concatBytes, DomainError, type ErrorName, type TopicId } from '@fleetmq/shared';
import { nodeChecksum } from '@fleetmq/shared/node';
import { HandClock } from '@fleetmq/shared/testing';
import type { FetchPartitionParams } from '../../wire/fetch.ts';
import type { ReadPass } from './fetcher.ts';
import { ReaderAdmission } from './reader-admission.ts';
import { runSubscription } from './subscription.ts';

const target = { topic: 't', partition: 0 };
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/**
 * Creates subscriptions to a log whose batches have `batchBytes` each, and counts the reads of all of them. With
 * `failure`, any read past the first batch fails with that code.
 */
function subscriptions(batchBytes: number, failure?: ErrorName) {
  const time = new HandClock();
  const readerAdmission = new ReaderAdmission({ timers: time.timers, placesMax: 4, placeMs: 250 });
  const reads = { count: 0 };
  const fetcher = {
    async readAll([ask]: Iterable<FetchPartitionParams>): Promise<ReadPass> {
      reads.count++;
      const nextOffset = (ask?.fetchOffset ?? 0) + 1;
      const offsets = { highWatermark: 1_000, lastStableOffset: 1_000, logStartOffset: 0, leaderEpoch: 0, nextOffset };
      const error = failure === undefined || nextOffset === 1 ? undefined : new DomainError(failure, 'fault');
      const batches = new Uint8Array(error === undefined ? batchBytes : 0);
      return { answers: [{ target, error, ...offsets, batches, aborted: [] }], bytes: batchBytes };
    },
    park: () => undefined,
    waitForNews: async () => undefined,
  };
  const open = () =>
    runSubscription({
      fetcher,
      readerAdmission,
      checksum: nodeChecksum,
      clock: time.clock,
      timers: time.timers,
      signals: [],
      starts: [{ target, topicId: '0'.repeat(32) as TopicId, nextOffset: 0 }],
      maxBytes: 1_000_000,
      heartbeatMs: 5_000,
      maxAgeMs: 60_000,
      context: { listener: 'client', isCommittedOnly: false, acceptedCodecs: new Set(), holder: {} },
      onSent: () => undefined,
      adopt: () => undefined,
    });
  return { time, reads, open };
}

test('large batches are read for only a few stalled subscribers at a time', async () => {
  const { time, reads, open } = subscriptions(800_000);
  const readers = Array.from({ length: 20 }, open);
  const first = readers.map((reader) => reader.next());
  await turn();
  assert.equal(reads.count, 4);
  time.moveTo(250);
  await turn();
  assert.equal(reads.count, 8);
  // A reader that consumes its responses frees its slot immediately.
  await first[5];
  await readers[5]?.next();
  await readers[5]?.next();
  await turn();
  assert.equal(reads.count, 8 + 2 + 1);
});

test('readers of small batches do not wait for each other', async () => {
  const { reads, open } = subscriptions(10_000);
  await Promise.all(Array.from({ length: 20 }, () => open().next()));
  assert.equal(reads.count, 20);
});

test('the cursor keeps a position across a leader change, and drops one that is out of range', async () => {
  const placesAfter = async (failure: ErrorName): Promise<number[]> => {
    let last: RawMessage = [];
    for await (const answer of subscriptions(100, failure).open()) last = answer;
    const pieces = 'pieces' in last ? last.pieces : (last as readonly Uint8Array[]);
    const { cursor } = fromBinary(FetchResponseSchema, concatBytes(pieces));
    return decodeCursor(cursor, nodeChecksum).map(({ nextOffset }) => nextOffset);
  };
  assert.deepEqual(await placesAfter('NOT_LEADER'), [1]);
  assert.deepEqual(await placesAfter('OFFSET_OUT_OF_RANGE'), []);
});
