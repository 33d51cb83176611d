/** What a queue does when its log is not as its state expects: deleted, truncated, incomplete or unreachable. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defaultQueueLimits, MemoryPool, Queue, QueueCoordinator } from '@fleetmq/coordinator';
import { BatchBuilder, gapFrame, joinFrame, sealFrame } from '@fleetmq/record';
import { tableChecksum as checksum, concatBytes, DomainError } from '@fleetmq/shared';
import { LRUCache } from 'lru-cache';
import { JobReader } from './job-reader.ts';
import { Pager } from './pager.ts';

function frameAt(baseOffset: number) {
  const builder = new BatchBuilder();
  builder.append(undefined, Uint8Array.of(baseOffset));
  const { bytes } = builder.build({}, checksum);
  return joinFrame(sealFrame({ bytes, recordCount: 1 }, { baseOffset, leaderEpoch: 1, appendTimeMs: 1 }, checksum));
}

/** A queue that has read a log of five jobs. */
async function start() {
  const log = { start: 0, frames: [0, 1, 2, 3, 4].map(frameAt), error: undefined };
  const messages = [];
  const table = new QueueCoordinator().open('t');
  const queue = new Queue(
    table,
    defaultQueueLimits,
    { nowMs: 0, runningMs: 0, wallMs: 1, settings: {} },
    () => undefined,
  );
  const cache = new LRUCache({ max: 100 });
  const read = async ({ offset, maxBytes }) => {
    if (log.error !== undefined) throw log.error;
    const end = log.frames.length;
    const from = Math.min(Math.max(offset, log.start), end);
    const batches = concatBytes(maxBytes === 0 ? [] : log.frames.slice(from));
    return {
      batches,
      nextOffset: maxBytes === 0 ? from : end,
      logStartOffset: log.start,
      lastStableOffset: end,
      highWatermark: end,
    };
  };
  const note = (_fields, message) => messages.push(message);
  const { signal } = new AbortController();
  const reader = new JobReader({
    topicId: 't',
    partition: 0,
    partitionCount: () => 1,
    queue,
    cache,
    checksum,
    pager: new Pager({
      queue,
      pool: new MemoryPool({ neededBytesMax: () => Infinity }),
      signal,
      clock: { monotonicMs: () => 1 },
    }),
    peers: { read },
    clock: { wallMs: () => 1, monotonicMs: () => 1 },
    timers: { after: (_ms, run) => ({ cancel: clearImmediate.bind(undefined, setImmediate(run)) }) },
    logger: { info: note, warn: note },
    signal,
    onChange: () => undefined,
  });
  await reader.catchUp();
  const jobs = () => [...table.from({ partition: 0, offset: 0 })];
  return { log, reader, cache, messages, jobs, offsets: () => jobs().map(({ offset }) => offset) };
}

test('a record that has left the cache is read again, together with the next ones', async () => {
  const { reader, cache, jobs } = await start();
  const record = cache.get(jobs()[2]);
  cache.clear();
  assert.deepEqual(await reader.recordOf(jobs()[2]), record);
  assert.deepEqual(
    jobs().map((job) => cache.has(job)),
    [false, false, true, true, true],
  );
});

test('deleting records deletes their jobs', async () => {
  const { log, reader, cache, jobs, offsets, messages } = await start();
  cache.clear();
  log.start = 2;
  assert.equal(await reader.recordOf(jobs()[0]), undefined);
  assert.deepEqual([offsets(), messages], [[2, 3, 4], ['dropped the jobs whose records were deleted']]);
});

test('after a truncation, the new records at the same offsets are new jobs', async () => {
  const { log, reader, jobs, offsets, messages } = await start();
  const old = jobs()[3];
  log.frames.length = 3;
  await reader.catchUp();
  assert.deepEqual([offsets(), messages.length], [[0, 1, 2], 1]);
  log.frames.push(frameAt(3));
  await reader.catchUp();
  assert.deepEqual([offsets(), jobs().includes(old)], [[0, 1, 2, 3], false]);
});

test('a job whose record a partial restore has skipped is dropped with a warning', async () => {
  const { log, reader, cache, jobs, offsets, messages } = await start();
  cache.clear();
  log.frames[1] = gapFrame({ baseOffset: 1, endOffset: 2, leaderEpoch: 1, appendTimeMs: 1 }, checksum);
  assert.equal(await reader.recordOf(jobs()[1]), undefined);
  assert.deepEqual([offsets(), messages], [[0, 2, 3, 4], ['dropped a job whose record is not in the log']]);
});

test('an unreachable partition keeps its jobs, and is reported as a problem until it recovers', async () => {
  const { log, reader, offsets } = await start();
  log.error = new DomainError('NOT_AVAILABLE', 'no leader');
  await reader.catchUp();
  assert.deepEqual([reader.problem, offsets().length], ['partition 0 cannot be read: no leader', 5]);
  log.error = undefined;
  await reader.catchUp();
  assert.equal(reader.problem, undefined);
});

test("an error from a partition's leader neither ends nor redirects the worker", async () => {
  const { log, reader, cache, jobs } = await start();
  cache.clear();
  for (const code of ['TOPIC_NOT_FOUND', 'NOT_LEADER']) {
    log.error = new DomainError(code, 'refused', { leaderHint: 'other:7611' });
    await assert.rejects(reader.recordOf(jobs()[0]), {
      code: 'NOT_AVAILABLE',
      leaderHint: undefined,
      message: 'partition 0 cannot be read: refused',
    });
  }
});
