import assert from 'node:assert/strict';
import { test } from 'node:test';
import { tableChecksum, toOffset } from '@fleetmq/shared';
import {
  afterPass,
  cutState,
  decodeCompaction,
  encodeCompaction,
  nothingCompacted,
  tombstonesEnd,
} from './compaction-state.ts';

const pass = (cleanedTo: number, nowMs: number, droppedTo = 0, isComplete = true) => ({
  cleanedTo: toOffset(cleanedTo),
  nowMs,
  droppedTo: toOffset(droppedTo),
  isComplete,
  hasTombstones: true,
});
const endAt = (state: typeof nothingCompacted, nowMs: number): number =>
  tombstonesEnd(state, { nowMs, deleteRetentionMs: 100 });

test('tombstones expire one grace period after the pass that removed their records', () => {
  let state = afterPass(nothingCompacted, pass(10, 1000));
  state = afterPass(state, pass(20, 1050));
  // This pass could not read everything.
  state = afterPass(state, pass(30, 1060, 0, false));
  const steps = [1099, 1100, 1149, 1150, 9999].map((nowMs) => endAt(state, nowMs));
  assert.deepEqual(steps, [0, 10, 10, 20, 20]);
  state = afterPass(state, pass(30, 1200, 20));
  assert.deepEqual([endAt(state, 1299), endAt(state, 1300)], [0, 30]);
  // If the clock goes back, tombstones are kept for longer.
  state = afterPass(state, pass(30, 500, 20));
  assert.deepEqual([endAt(state, 599), endAt(state, 600)], [0, 30]);
});

test('few marks are kept however many passes run, and no tombstone expires early', () => {
  let state = nothingCompacted;
  for (let i = 1; i <= 100; i++) state = afterPass(state, pass(i * 10, i));
  assert.ok(state.marks.length <= 16);
  for (let nowMs = 0; nowMs < 300; nowMs++) assert.ok(endAt(state, nowMs) <= Math.max(0, (nowMs - 100) * 10));
  assert.equal(endAt(state, 200), 1000);
});

test('the state round-trips through its file, truncation lowers it, and corruption is detected', () => {
  const state = afterPass(afterPass(nothingCompacted, pass(10, 1000)), pass(20, 1050, 5));
  const bytes = encodeCompaction(state, tableChecksum);
  assert.deepEqual(decodeCompaction(bytes, tableChecksum), state);
  const cut = cutState(state, toOffset(15));
  assert.deepEqual([cut.cleanedTo, cut.droppedTo, cut.marks.length], [15, 5, 1]);
  bytes[6]! ^= 1;
  assert.equal(decodeCompaction(bytes, tableChecksum), undefined);
});
