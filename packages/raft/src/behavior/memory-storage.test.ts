/** What `MemoryStorage` returns after each kind of write, and which writes it refuses. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AssertionFailure } from '@fleetmq/shared';
import { type Entry, emptyConfState, MemoryStorage } from '../index.ts';
import { emptyBytes } from '../values/entry.ts';
import { emptyHardState } from '../values/state.ts';
import { bytes, entry, members, snapshot } from './testing/values.ts';

const log = [entry(2, 11, 'aa'), entry(2, 12, 'bb'), entry(3, 13, 'cc')];

function filled(): MemoryStorage {
  const storage = new MemoryStorage();
  storage.applySnapshot(snapshot(1, 10));
  storage.append(log);
  return storage;
}

function contents(storage: MemoryStorage): readonly Entry[] | undefined {
  return storage.entries(storage.firstIndex(), storage.lastIndex() + 1, Infinity);
}

test('new storage is empty', () => {
  const storage = new MemoryStorage();
  assert.deepEqual(storage.initialState(), { hardState: emptyHardState, confState: emptyConfState });
  assert.deepEqual([storage.firstIndex(), storage.lastIndex(), storage.term(0), storage.term(1)], [1, 0, 0, undefined]);
  assert.deepEqual(storage.snapshot(), snapshot(0, 0, {}));
});

test('terms are known from the last compacted entry to the last entry', () => {
  const storage = filled();
  assert.deepEqual(
    [9, 10, 11, 13, 14].map((index) => storage.term(index)),
    [undefined, 1, 2, 3, undefined],
  );
});

test('a range is limited by encoded size, but has at least one entry', () => {
  const storage = filled();
  assert.deepEqual(storage.entries(12, 13, Infinity), [log[1]]);
  assert.deepEqual(
    [0, 19, 20, 30].map((limit) => storage.entries(11, 14, limit)?.length),
    [1, 1, 2, 3],
  );
  assert.equal(storage.entries(10, 12, Infinity), undefined);
  assert.throws(() => storage.entries(11, 15, Infinity), AssertionFailure);
});

test('an append replaces the rest of the log, without changing a range that was read before', () => {
  const storage = filled();
  const before = contents(storage);
  storage.append([entry(4, 12)]);
  assert.deepEqual(contents(storage), [log[0], entry(4, 12)]);
  assert.deepEqual(before, log);
});

test('an append skips compacted entries, and must not leave a gap', () => {
  const storage = filled();
  storage.append([]);
  storage.append([entry(1, 9), entry(1, 10)]);
  assert.deepEqual(contents(storage), log);
  storage.append([entry(1, 10), entry(5, 11)]);
  assert.deepEqual(contents(storage), [entry(5, 11)]);
  assert.throws(() => storage.append([entry(5, 13)]), AssertionFailure);
});

test('a received snapshot replaces the log and the configuration, but not the hard state', () => {
  const storage = filled();
  const hardState = { term: 3, vote: 2, commit: 11 };
  const received = snapshot(4, 12, { voters: [7] });
  storage.setHardState(hardState);
  storage.applySnapshot(received);
  assert.deepEqual([storage.firstIndex(), storage.lastIndex(), storage.term(12)], [13, 12, 4]);
  assert.deepEqual(storage.initialState(), { hardState, confState: received.confState });
  assert.deepEqual(storage.snapshot(), received);
  assert.throws(() => storage.applySnapshot(snapshot(5, 12)), { code: 'STALE_EPOCH' });
});

test('a created snapshot takes its term from the log, and keeps the log', () => {
  const storage = filled();
  const confState = members({ voters: [1, 2] });
  const expected = { index: 12, term: 2, confState, data: bytes('state') };
  assert.deepEqual(storage.createSnapshot(12, confState, bytes('state')), expected);
  assert.deepEqual(storage.snapshot(), expected);
  assert.deepEqual(storage.initialState().confState, confState);
  assert.deepEqual(contents(storage), log);
  assert.throws(() => storage.createSnapshot(12, confState, emptyBytes), { code: 'STALE_EPOCH' });
  assert.throws(() => storage.createSnapshot(14, confState, emptyBytes), AssertionFailure);
});

test('compaction drops entries, and keeps the last term and the snapshot', () => {
  const storage = filled();
  storage.compact(12);
  assert.deepEqual(contents(storage), [log[2]]);
  assert.deepEqual([storage.term(11), storage.term(12)], [undefined, 2]);
  assert.equal(storage.snapshot()?.index, 10);
  assert.throws(() => storage.compact(12), { code: 'INVALID_REQUEST' });
  assert.throws(() => storage.compact(14), AssertionFailure);
});
