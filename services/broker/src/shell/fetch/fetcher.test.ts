import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Rights } from '@fleetmq/security';
import type { TopicId } from '@fleetmq/shared';
import { MessageBudget } from '@fleetmq/shared/internal';
import { nodeChecksum } from '@fleetmq/shared/node';
import { HandClock } from '@fleetmq/shared/testing';
import { Fetcher, type FetcherOptions } from './fetcher.ts';

const mebibyte = 1024 * 1024;
const topicId = '0'.repeat(32) as TopicId;

test('a batch that exceeds the available memory once it is read is refused and freed immediately', async () => {
  const { clock, timers } = new HandClock();
  const memory = new MessageBudget({ bytesMax: 8 * mebibyte, patienceMs: 1_000, clock, timers });
  memory.claim({}).reserve(4 * mebibyte);
  let releases = 0;
  const lease = { bytes: new Uint8Array(0), retain: () => undefined, release: () => void releases++ };
  const read = async () => ({ bytes: new Uint8Array(3 * mebibyte), baseOffset: 0, nextOffset: 1, lease });
  const log = { startOffset: 0, deletedEndOffset: 0, endOffset: 1, lastStableOffset: () => 1, read, readRecent() {} };
  const leader = { highWatermark: 1, leaderEpoch: 0, servable: true };
  const partitions = {
    byName: () => undefined,
    leading: () => ({ topicId, config: {}, startOffset: 0, state: { leader }, openLog: () => log }),
  };
  const fetcher = new Fetcher({
    partitions: partitions as unknown as FetcherOptions['partitions'],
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
  const ask = { target: { topic: 't', partition: 0 }, fetchOffset: 0, maxBytes: 0, leaderEpoch: 0, topicId };
  const context = {
    listener: 'client',
    isCommittedOnly: false,
    acceptedCodecs: new Set([1, 2, 3]),
    holder: {},
    rights: Rights.unrestricted,
  } as const;
  await assert.rejects(fetcher.readAll([ask], mebibyte, context), { code: 'LIMIT_EXCEEDED' });
  assert.equal(releases, 1);
});
