import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { BatchBuilder, defaultBatchLimits, validateProduced } from '@fleetmq/record';
import { nodeCodecs, zstd } from '@fleetmq/record/codecs/node';
import { DomainError, silentLogger, tableChecksum } from '@fleetmq/shared';
import { VerificationQueue } from './verification-queue.ts';

function batchOf(valueBytes, options = { codec: zstd }) {
  const builder = new BatchBuilder({ recordBytesMax: 6_000_000 });
  builder.append(undefined, new Uint8Array(valueBytes));
  return validateProduced(builder.build(options, tableChecksum).bytes, defaultBatchLimits, tableChecksum);
}

const [plain, small, large] = [batchOf(10, {}), batchOf(60_000), batchOf(100_000)];

/** A queue whose thread and timers the test drives. `left` lists the batches that waited, as they leave. */
function start() {
  const [jobs, timeouts, left] = [[], [], []];
  const queue = new VerificationQueue({
    codecs: nodeCodecs,
    inflater: { verify: () => new Promise((resolve, reject) => jobs.push({ resolve, reject })) },
    timers: { after: (_ms, callback) => timeouts.push(callback) },
    logger: silentLogger,
  });
  const admit = (partition, batch, name = '', lease = undefined) =>
    queue.admit(partition, batch, lease, (refusal) => left.push(refusal ? `${name} ${refusal.code}` : name));
  return { admit, jobs, timeouts, left };
}

test("a partition's batches leave in the order of their arrival, and other partitions do not wait", async () => {
  const { admit, jobs, left } = start();
  const waiting = Object.entries({ a: large, b: plain, c: large, d: small, e: large });
  for (const [name, batch] of waiting) assert.equal(admit('t-0', batch, name), false);
  assert.ok(admit('t-1', plain) && admit('t-1', small));
  assert.equal(jobs.length, 3);
  jobs[2].resolve();
  jobs[1].reject(new DomainError('CORRUPT_BATCH', 'wrong count'));
  await nextTurn();
  assert.deepEqual(left, []);
  jobs[0].resolve();
  await nextTurn();
  assert.deepEqual(left, ['a', 'b', 'c CORRUPT_BATCH', 'd', 'e']);
  assert.ok(admit('t-0', plain));
});

test('the memory of a waiting batch is retained until the batch has left', async () => {
  const { admit, jobs, left } = start();
  admit('t-0', large, 'appended', { retain: () => left.push('retain'), release: () => left.push('release') });
  jobs[0].resolve();
  await nextTurn();
  assert.deepEqual(left, ['retain', 'appended', 'release']);
});

test('the event loop verifies only a limited number of bytes per turn', () => {
  const { admit, timeouts } = start();
  const atOnce = Array.from({ length: 7 }, (_, partition) => admit(`t-${partition}`, small));
  assert.deepEqual(atOnce, [true, true, true, true, true, false, false]);
  assert.equal(timeouts.length, 1);
  timeouts[0]();
  assert.ok(admit('t-7', small));
});

test('a batch that is refused for its frame header needs no worker thread', () => {
  const { admit, jobs } = start();
  assert.throws(() => admit('t-0', batchOf(5_000_000)), { code: 'RECORD_TOO_LARGE' });
  assert.equal(jobs.length, 0);
});

test('the waiting batches are limited per partition and in total bytes, until they leave', async () => {
  const { admit, jobs } = start();
  const full = { code: 'LIMIT_EXCEEDED', retryAfterMs: 50 };
  admit('t-0', large);
  for (let i = 1; i < 1_000; i++) admit('t-0', plain);
  assert.throws(() => admit('t-0', plain), full);
  const megabyte = batchOf(1_000_000, {});
  admit('t-1', large);
  for (let i = 0; i < 33; i++) admit('t-1', megabyte);
  assert.throws(() => admit('t-1', megabyte), full);
  assert.ok(admit('t-2', megabyte));
  jobs[1].resolve();
  await nextTurn();
  admit('t-1', large);
  assert.equal(admit('t-1', megabyte), false);
});
