/** Checks that producer state outlives its records, whether they were deleted, truncated or never sent to a replica. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError, tableChecksum, toOffset } from '@fleetmq/shared';
import * as fc from 'fast-check';
import { defaultLogConfig } from '../config.ts';
import type { PartitionLog } from '../index.ts';
import { at, batch, openTestLog, readAll } from '../testing/batches.ts';
import { compact } from '../testing/keyed.ts';
import { MemoryDisk } from '../testing/memory-disk.ts';
import { decodeProducers, ProducerMemory } from './producer-snapshot.ts';

const config = { segmentBytes: 300, retentionMs: -1 };
const quiet = batch(['q'], { producerId: 7n });
const keyed = batch(['k'], { idempotencyKey: 'order-7' });
const busy = (i: number) => batch([`${i}`], { producerId: 6n, baseSequence: i });

/** Builds a log with offsets 8 to 14, from which the quiet producer's batch and the keyed batch have been deleted. */
async function leaderLog(): Promise<PartitionLog> {
  const log = await openTestLog(new MemoryDisk(), config);
  for (const one of [quiet, keyed]) log.appendAsLeader(one, at(1));
  for (let i = 0; i < 13; i++) log.appendAsLeader(busy(i), at(10 + i));
  await log.advanceStartOffset(toOffset(8));
  return log;
}

/**
 * Checks that the log responds as the leader would to retries of deleted batches and to the last writer's next batch.
 */
function checkKnown(log: PartitionLog, label: string): void {
  const answers = [quiet, keyed].map((one) => log.appendAsLeader(one, at(50)));
  assert.deepEqual(
    answers.map(({ kind, baseOffset }) => [kind, baseOffset]),
    [
      ['duplicate', 0],
      ['duplicate', 1],
    ],
    label,
  );
}

function stateOf(bytes: Uint8Array) {
  const memory = new ProducerMemory(defaultLogConfig);
  assert.equal(decodeProducers(bytes, undefined, memory, tableChecksum), true);
  return { producers: [...memory.table.entries()], keys: [...memory.keys.entries()] };
}

test("a reset replica has the leader's producer state, including after a power loss and after catching up", async () => {
  const leader = await leaderLog();
  const exported = leader.exportProducers();
  assert.equal(exported.offset, 8);
  let disk = new MemoryDisk();
  let follower = await openTestLog(disk, config);
  for (let i = 0; i < 4; i++) follower.appendAsLeader(batch(['old'], { producerId: 9n, baseSequence: i }), at(1));
  await follower.resetTo(exported.offset, exported.bytes);
  const check = (label: string): void => {
    checkKnown(follower, label);
    assert.equal(follower.producerState(9n), undefined, label);
    assert.deepEqual(stateOf(follower.exportProducers().bytes), stateOf(exported.bytes), label);
  };
  check('at once');
  disk = disk.afterPowerLoss(() => false);
  follower = await openTestLog(disk, config);
  check('after a power cut');
  follower.appendAsFollower(await readAll(leader));
  await follower.flush();
  check('caught up');
  for (const id of [6n, 7n]) assert.deepEqual(follower.producerState(id), leader.producerState(id));
  disk = disk.afterPowerLoss(() => false);
  follower = await openTestLog(disk, config);
  for (const id of [6n, 7n]) assert.deepEqual(follower.producerState(id), leader.producerState(id));
  await follower.resetTo(exported.offset);
  assert.equal(follower.producerState(7n), undefined);
});

test('a replica that is reset to a lower offset skips the exported batches that it will replicate', async () => {
  const leader = await leaderLog();
  await leader.advanceStartOffset(toOffset(13));
  const follower = await openTestLog(new MemoryDisk(), config);
  await follower.resetTo(toOffset(12), leader.exportProducers().bytes);
  checkKnown(follower, 'below');
  assert.deepEqual(
    follower.producerState(6n)?.batches.map(({ baseOffset }) => baseOffset),
    [10, 11],
  );
});

test('an invalid export is refused and changes nothing', async () => {
  const log = await leaderLog();
  const { bytes } = log.exportProducers();
  bytes[bytes.length >> 1]! ^= 1;
  await assert.rejects(log.resetTo(toOffset(20), bytes), { code: 'INVALID_REQUEST' });
  assert.deepEqual([log.startOffset, log.endOffset], [8, 15]);
  checkKnown(log, 'after the refusal');
});

test('a power loss at any operation of a reset leaves the old log, or an empty one with the producer state', async () => {
  const { bytes } = (await leaderLog()).exportProducers();
  const outcomes = new Set<number>();
  let isDone = false;
  for (let stopAt = 1; !isDone; stopAt++) {
    let operations = 0;
    const disk: MemoryDisk = new MemoryDisk();
    const log = await openTestLog(disk, config);
    for (let i = 0; i < 4; i++) log.appendAsLeader(batch(['old'], { producerId: 9n, baseSequence: i }), at(1));
    await log.flush();
    disk.intercept = () => {
      if (++operations < stopAt) return undefined;
      disk.powerOff();
      return { error: new DomainError('STORAGE_FAILED', 'the power goes') };
    };
    const reset = log.resetTo(toOffset(8), bytes);
    isDone = await reset.then(
      () => true,
      () => false,
    );
    for (const keep of [true, false]) {
      const found = await openTestLog(
        disk.afterPowerLoss(() => keep),
        config,
      );
      const label = `operation ${stopAt}, ${keep ? 'all' : 'nothing'} kept`;
      outcomes.add(found.startOffset);
      if (found.startOffset === 8) checkKnown(found, label);
      else assert.deepEqual([found.endOffset, found.producerState(9n)?.batches.length], [4, 4], label);
    }
  }
  assert.deepEqual([...outcomes].sort(), [0, 8]);
});

test('truncating a batch that starts below the log start forgets that batch, but keeps earlier producer state', async () => {
  const log = await openTestLog(new MemoryDisk(), config);
  for (const one of [quiet, keyed, batch(['a', 'b', 'c'], { producerId: 5n })]) log.appendAsLeader(one, at(1));
  await log.advanceStartOffset(toOffset(4));
  await log.truncateTo(toOffset(4));
  assert.deepEqual([log.startOffset, log.endOffset], [4, 4]);
  checkKnown(log, 'after the cut');
  assert.equal(log.producerState(5n), undefined);
});

test("a truncation after a deletion restores each producer's last five batches before the truncation point", async () => {
  let disk = new MemoryDisk();
  let log = await openTestLog(disk, config);
  for (let i = 0; i < 20; i++) log.appendAsLeader(busy(i), at(10 + i));
  await log.advanceStartOffset(toOffset(14));
  await log.truncateTo(toOffset(16));
  const check = (): void =>
    assert.deepEqual(
      log.producerState(6n)?.batches.map(({ baseOffset }) => baseOffset),
      [11, 12, 13, 14, 15],
    );
  check();
  disk = disk.afterPowerLoss(() => false);
  log = await openTestLog(disk, config);
  check();
});

for (const when of ['during', 'after'] as const) {
  test(`producer state survives a power loss if a segment rolled ${when} the deletion of all records`, async () => {
    const disk = new MemoryDisk();
    const log = await openTestLog(disk, { ...config, idempotencyWindowMs: 0 });
    const ends = [quiet, keyed, busy(0), busy(1)].map((one) => log.appendAsLeader(one, at(1)).endOffset);
    await log.flush();
    const deleted = log.advanceStartOffset(toOffset(ends.at(-1) as number));
    if (when === 'after') await deleted;
    log.appendAsLeader(batch(['x'.repeat(250)]), at(2));
    await Promise.all([deleted, log.flush()]);
    // Writes a checkpoint.
    await compact(log, { dirtyRatioMin: 0 });
    const again = await openTestLog(
      disk.afterPowerLoss(() => false),
      config,
    );
    assert.equal(again.startOffset, log.startOffset);
    for (const id of [6n, 7n]) assert.deepEqual(again.producerState(id), log.producerState(id));
  });
}

type Step = { readonly producer: number; readonly records: number } | { readonly key: string } | 'delete' | 'reset';

const anyStep: fc.Arbitrary<Step> = fc.oneof(
  fc.record({ producer: fc.integer({ min: 1, max: 3 }), records: fc.integer({ min: 1, max: 3 }) }),
  fc.record({ key: fc.constantFrom('a', 'b', 'c', 'd') }),
  fc.constantFrom('delete', 'reset'),
);

test("P15: after any writes and deletions, a reset replica that has caught up has all of its leader's producer state", async () => {
  const run = async (steps: readonly Step[]): Promise<void> => {
    let log = await openTestLog(new MemoryDisk(), config);
    const keys = new Map<string, number>();
    for (const [i, step] of [...steps, 'reset' as const].entries()) {
      const { startOffset, endOffset } = log;
      if (step === 'delete') await log.advanceStartOffset(toOffset((startOffset + endOffset + 1) >> 1));
      else if (step === 'reset') log = await successorOf(log);
      else if ('key' in step) {
        const { baseOffset } = log.appendAsLeader(batch(['k'], { idempotencyKey: step.key }), at(i));
        assert.equal(baseOffset, keys.get(step.key) ?? endOffset);
        keys.set(step.key, baseOffset);
      } else {
        const last = log.producerState(BigInt(step.producer))?.batches.at(-1);
        const baseSequence = last === undefined ? 0 : last.baseSequence + last.recordCount;
        const values = Array.from({ length: step.records }, () => 'v');
        log.appendAsLeader(batch(values, { producerId: BigInt(step.producer), baseSequence }), at(i));
      }
    }
    for (const [key, offset] of keys) {
      const answer = log.appendAsLeader(batch(['k'], { idempotencyKey: key }), at(99));
      assert.deepEqual([answer.kind, answer.baseOffset], ['duplicate', offset]);
    }
  };
  await fc.assert(fc.property(fc.array(anyStep, { maxLength: 40 }), run), { numRuns: 200 });
});

/** Returns a replica that was reset to this leader's log start and has then caught up. */
async function successorOf(leader: PartitionLog): Promise<PartitionLog> {
  const { startOffset, endOffset } = leader;
  const { baseOffset } = await leader.read({ from: startOffset, upTo: endOffset, maxBytes: 1 });
  const log = await openTestLog(new MemoryDisk(), config);
  await log.resetTo(baseOffset, leader.exportProducers().bytes);
  log.appendAsFollower(await readAll(leader));
  await log.advanceStartOffset(startOffset);
  for (const id of [1n, 2n, 3n]) assert.deepEqual(log.producerState(id), leader.producerState(id));
  return log;
}
