import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as settle } from 'node:timers/promises';
import { Rights } from '@fleetmq/security';
import type { TopicId } from '@fleetmq/shared';
import { MessageBudget } from '@fleetmq/shared';
import { nodeChecksum } from '@fleetmq/shared/node';
import { HandClock } from '@fleetmq/shared/testing';
import { Fetcher, type FetcherOptions } from './fetcher.ts';

const mebibyte = 1024 * 1024;
const topicId = '0'.repeat(32) as TopicId;

const ask = { target: { topic: 't', partition: 0 }, fetchOffset: 0, maxBytes: 0, leaderEpoch: 0, topicId };
const context = {
  listener: 'internal',
  isCommittedOnly: false,
  acceptedCodecs: new Set([1, 2, 3]),
  rights: Rights.unrestricted,
} as const;

/** Its only partition has one batch, which `read` returns. */
function start(read, config = {}) {
  const { clock, timers } = new HandClock();
  const memory = new MessageBudget({ bytesMax: 8 * mebibyte, patienceMs: 1_000, clock, timers });
  const log = { startOffset: 0, deletedEndOffset: 0, endOffset: 1, lastStableOffset: () => 1, read, readRecent() {} };
  const leader = { highWatermark: 1, leaderEpoch: 0, servable: true };
  const replica = { topicId, config, startOffset: 0, state: { leader }, openLog: () => log };
  const fetcher = new Fetcher({
    partitions: { byName: () => replica, leading: () => replica } as unknown as FetcherOptions['partitions'],
    memory,
    checksum: nodeChecksum,
    clock,
    timers,
    latest: { reach: () => assert.fail('nobody reads behind the end') },
    inflater: { inflate: () => assert.fail('the batch is not compressed') },
    readersPerPartitionMax: 1,
    passesMax: 1,
    assertServing: () => undefined,
    onInflated: () => undefined,
  });
  return { memory, fetch: () => fetcher.readAll([ask], mebibyte, { ...context, holder: {} }) };
}

const batchOf = (bytes, lease) => ({ bytes: new Uint8Array(bytes), baseOffset: 0, nextOffset: 1, lease });

test('a batch that exceeds the available memory once it is read is refused and freed immediately', async () => {
  let releases = 0;
  const lease = { bytes: new Uint8Array(0), retain: () => undefined, release: () => void releases++ };
  const { memory, fetch } = start(async () => batchOf(3 * mebibyte, lease));
  memory.claim({}).reserve(4 * mebibyte);
  await assert.rejects(fetch(), { code: 'LIMIT_EXCEEDED' });
  assert.equal(releases, 1);
});

test('reads that wait for their turn at large batches leave the memory to the one that has it', async () => {
  const reads = [];
  const { fetch } = start(() => new Promise((resolve) => reads.push(resolve)), { maxMessageBytes: 15 * mebibyte });
  const fetches = Array.from({ length: 300 }, () => fetch().then(({ claim }) => claim.release()));
  const outcomes = Promise.allSettled(fetches);
  for (await settle(); reads.length > 0; await settle()) reads.shift()(batchOf(5 * mebibyte));
  assert.equal((await outcomes).filter(({ status }) => status === 'fulfilled').length, 300);
});
