import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Roster } from './roster.ts';

const beat = (tab, sequence, fields) => ({ tab, sequence, ttlMs: 50_000, ageMs: 0, ...fields });

function room() {
  const roster = new Roster();
  const store = (subject, timeMs, heartbeat) => roster.add({ subject, timeMs, text: JSON.stringify(heartbeat) });
  const at = (timeMs) =>
    roster
      .at(timeMs)
      .members.map(({ subject, state }) => `${subject} ${state}`)
      .join();
  return { roster, store, at };
}

test('a user stays until its last tab leaves, with the state that was set last', () => {
  const { store, at } = room();
  store('ann', 0, beat('1', 1, { state: 'reading' }));
  store('ann', 1_000, beat('2', 1, { state: 'typing', forMs: 5_000 }));
  store('ann', 2_000, beat('1', 2, { state: 'reading', ageMs: 2_000 }));
  assert.deepEqual([at(5_999), at(6_000)], ['ann typing', 'ann reading']);
  store('ann', 7_000, beat('1', 4, { ttlMs: 0 }));
  store('ann', 8_000, beat('1', 3, { state: 'late' }));
  assert.deepEqual([at(50_999), at(51_000)], ['ann undefined', '']);
});

test("a forged heartbeat cannot end another user's tab, or last longer", () => {
  const { store, at } = room();
  store('ann', 0, beat('1', 1, { state: 'here' }));
  const forged = { subject: 'ann', tab: '1', sequence: 9, ttlMs: 0, ageMs: 0 };
  for (const heartbeat of [forged, null, 5, { tab: {} }, { ...forged, tab: '2', ttlMs: 1e15 }])
    store('eve', 0, heartbeat);
  assert.deepEqual([at(1), at(150_000)], ['ann here,eve undefined', '']);
});

test("a server's pause extends the tabs that were present, but not a state with its own lifetime", () => {
  const { roster, store, at } = room();
  store('ann', 0, beat('1', 1, { state: 'here' }));
  store('bob', 0, beat('2', 1, { state: 'typing', forMs: 5_000 }));
  store('eve', 0, beat('3', 1, { ttlMs: 0 }));
  roster.extend(200_000);
  assert.deepEqual([at(249_999), at(250_000)], ['ann here,bob undefined', '']);
});
