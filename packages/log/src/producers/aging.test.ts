/** Tests what a log remembers when its leaders' clocks disagree (P15, P23). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defaultLogConfig } from '../config.ts';
import type { PartitionLog } from '../partition-log.ts';
import { at, batch, openTestLog } from '../testing/batches.ts';
import { MemoryDisk } from '../testing/memory-disk.ts';

const { idempotencyWindowMs, producerIdleMs, producerExpiryMs } = defaultLogConfig;
const aheadMs = 3 * producerExpiryMs;
const numbered = (baseSequence: number, producerId = 5n) => batch(['n'], { producerId, baseSequence });
const keyed = (idempotencyKey: string) => batch(['k'], { idempotencyKey });
/** Returns a stamp from a leader whose clock is days ahead of the first leader's. */
const later = (ledMs: number, leaderEpoch = 2) => ({ ...at(aheadMs + ledMs, leaderEpoch), ledMs });

async function logOfFirstLeader(disk = new MemoryDisk()): Promise<PartitionLog> {
  const log = await openTestLog(disk);
  for (const each of [numbered(0), numbered(1), keyed('a')]) log.appendAsLeader(each, at(0));
  return log;
}

function offsetsOfRetries(log: PartitionLog, stamp: ReturnType<typeof later>): number[] {
  return [numbered(0), numbered(1), keyed('a')].map((each) => log.appendAsLeader(each, stamp).baseOffset);
}

test('a new leader whose clock is days ahead deduplicates retries, even after other batches and a crash', async () => {
  const disk = new MemoryDisk();
  const log = await logOfFirstLeader(disk);
  assert.deepEqual(offsetsOfRetries(log, later(0)), [0, 1, 2]);
  for (const each of [numbered(0, 6n), keyed('b'), numbered(2)]) log.appendAsLeader(each, later(1));
  assert.deepEqual(offsetsOfRetries(log, later(idempotencyWindowMs)), [0, 1, 2]);
  await log.flush();
  const reopened = await openTestLog(disk.afterPowerLoss(() => false));
  assert.deepEqual(offsetsOfRetries(reopened, later(0, 3)), [0, 1, 2]);
});

test('old entries expire once the new leader has led for long enough, even without appends', async () => {
  const log = await logOfFirstLeader();
  assert.equal(log.appendAsLeader(keyed('a'), later(idempotencyWindowMs + 1)).kind, 'appended');
  assert.equal(log.appendAsLeader(numbered(1), later(producerIdleMs)).kind, 'duplicate');
  assert.throws(() => log.appendAsLeader(numbered(1), later(producerIdleMs + 1)), { code: 'UNKNOWN_PRODUCER' });
  log.appendAsLeader(numbered(0), later(producerIdleMs + 1));
  assert.deepEqual(
    log.producerState(5n)?.batches.map(({ baseOffset }) => baseOffset),
    [4],
  );
});

test("old entries are evicted once one leader's batches span enough time", async () => {
  const log = await logOfFirstLeader();
  log.appendAsLeader(numbered(0, 6n), later(0));
  log.appendAsLeader(numbered(1, 6n), later(producerIdleMs));
  assert.notEqual(log.producerState(5n), undefined);
  log.appendAsLeader(numbered(2, 6n), later(producerIdleMs + 1));
  assert.equal(log.producerState(5n), undefined);
});

test('a jump of the leader’s clock makes no replica forget what a producer may still retry', async () => {
  const log = await openTestLog(new MemoryDisk());
  for (let atMs = 0; atMs <= 2 * producerIdleMs; atMs += 30_000) log.appendAsLeader(batch(['x']), at(atMs));
  const first = [numbered(0), keyed('a')].map((each) => log.appendAsLeader(each, at(2 * producerIdleMs)).baseOffset);
  for (const each of [numbered(0, 6n), keyed('b')]) log.appendAsLeader(each, later(0, 1));
  assert.deepEqual(
    [numbered(0), keyed('a')].map((each) => log.appendAsLeader(each, later(0, 2)).baseOffset),
    first,
  );
});

test('entries from a clock that was ahead do not block a full table after the clock is corrected', async () => {
  const log = await openTestLog(new MemoryDisk(), { idempotencyKeysMax: 1, producerIdsMax: 1 });
  for (const each of [numbered(0), keyed('a')]) log.appendAsLeader(each, at(aheadMs));
  for (const each of [numbered(0, 6n), keyed('b')]) assert.equal(log.appendAsLeader(each, at(0)).kind, 'appended');
  assert.throws(() => log.appendAsLeader(keyed('c'), at(1)), { code: 'LIMIT_EXCEEDED' });
});
