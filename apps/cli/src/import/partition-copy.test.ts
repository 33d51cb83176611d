/** Drives a copy through the transitions of copy-states.ts, and checks what it asks of FleetMQ and reports in each state. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nextComparison, nextCopyState } from './copy-states.ts';
import { PartitionCopy } from './partition-copy.ts';

/** FleetMQ has offsets 0 to 9, of which the last two are the tail. Kafka's log has the same end, and consists of holes. */
function resumedCopy(tombstoneMs) {
  const source = { topic: 't', partition: 0, leaderId: 1, leaderEpoch: 1 };
  const calls = [];
  let storedEnd = 10;
  let kafkaEnd = 10;
  let nowMs = 1;
  let checksum = 0;
  const target = {
    async sync(_source, _startOffset, compactableOffset = 0) {
      if (compactableOffset > 0) calls.push(`compact ${compactableOffset}`);
      return { startOffset: 0, endOffset: storedEnd, tailOffset: storedEnd - 2, compactableOffset };
    },
    async append(_source, { fromOffset, toOffset }, { compareOnly }) {
      calls.push(`${compareOnly ? 'compare' : 'append'} ${fromOffset}-${toOffset}`);
      storedEnd = Math.max(storedEnd, toOffset);
      return { recordCount: 0, checksum };
    },
  };
  const copy = new PartitionCopy(
    source,
    { tombstoneMs, startedAtMs: nowMs, isEmpty: false },
    { target, nowMs: () => nowMs },
  );
  const steps = {
    async look() {
      await copy.sync();
      await copy.follow({ startOffset: 0, stableOffset: kafkaEnd, endOffset: kafkaEnd }, nowMs);
    },
    async copy() {
      for (const range of copy.readGap()) await copy.store(range);
    },
    fail: () => copy.invalidate(),
    failInFlight: () => Promise.all([steps.copy(), steps.fail()]),
    keepLeader: () => copy.relocate({ ...source }),
    elect: () => copy.relocate({ ...source, leaderEpoch: 2 }),
    compact: () => copy.allowCompaction(),
    grow() {
      kafkaEnd += 10;
    },
    truncate() {
      kafkaEnd -= 1;
    },
    rewrite() {
      checksum += 1;
    },
    expire() {
      nowMs += 1_000;
    },
  };
  /** Returns the calls that these steps have caused. */
  const run = async (script) => {
    for (const step of script.split(' ')) await steps[step]();
    return calls.splice(0);
  };
  return { copy, run };
}

const synced = 'look copy look';
const running = `${synced} grow expire look copy look`;
const passed = `${running} copy look`;
const due = `${passed} grow expire look copy`;
const scripts = { unsynced: 'fail', synced, outdated: 'rewrite look copy', running, passed, due };

for (const [state, script, calls, flags] of [
  ['unsynced', 'copy compact', [], []],
  ['unsynced', 'look', [], ['isBehind']],
  ['unsynced', 'grow look copy', ['compare 8-10', 'append 10-20'], ['isVerified']],
  ['unsynced', 'rewrite grow look copy', ['compare 8-10'], ['isOutdated']],
  ['unsynced', 'rewrite look failInFlight', ['compare 8-10'], ['isOutdated']],
  ['synced', 'keepLeader grow look copy', ['append 10-20'], ['isVerified']],
  ['synced', 'elect grow look copy', ['compare 8-10', 'append 10-20'], ['isVerified']],
  ['synced', 'grow look fail copy', [], []],
  ['synced', 'grow look compact', ['compact 10'], ['isBehind']],
  ['synced', 'grow expire look copy', [], []],
  ['outdated', 'fail grow look copy', [], ['isOutdated']],
  ['running', 'copy compact', ['compare 0-10', 'append 10-20'], ['isVerified']],
  ['running', 'fail look copy', ['compare 0-10', 'append 10-20'], ['isVerified']],
  ['running', 'rewrite copy', ['compare 0-10'], ['isOutdated']],
  ['running', 'expire copy', ['compare 0-10', 'append 10-20'], []],
  ['passed', 'compact', ['compact 20'], ['isVerified']],
  ['passed', 'fail look copy', ['compare 18-20'], ['isVerified']],
  ['passed', 'grow expire look copy', ['append 20-30'], []],
  ['due', 'compact', [], []],
  ['due', 'fail grow look copy', ['compare 28-30', 'append 30-40'], []],
  ['due', 'look copy', ['compare 0-30'], ['isVerified']],
]) {
  test(`a compacted partition, from ${state}: ${script}`, async () => {
    const { copy, run } = resumedCopy(1_000);
    await run(scripts[state]);
    assert.deepEqual(await run(script), calls);
    const reported = ['isBehind', 'isVerified', 'isOutdated'].filter((flag) => copy[flag]);
    assert.deepEqual(reported, flags);
  });
}

test('without compaction, no hole is suspect, and a changed log is refused', async () => {
  assert.deepEqual(await resumedCopy().run('grow expire look copy'), ['compare 8-10', 'append 10-20']);
  for (const script of ['rewrite look copy', 'truncate look'])
    await assert.rejects(resumedCopy().run(script), /truncated or replaced/);
});

test('an outdated copy cannot resume, and a comparison cannot be skipped', () => {
  assert.throws(() => nextCopyState('outdated', 'sync'), /outdated cannot sync/);
  assert.throws(() => nextComparison('unneeded', 'defer'), /unneeded cannot defer/);
  assert.throws(() => nextComparison('due', 'pass'), /due cannot pass/);
});
