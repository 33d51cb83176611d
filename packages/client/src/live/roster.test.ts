import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Roster } from '@fleetmq/shared';
import { Heartbeats } from './heartbeats.ts';

const own = (state, atMs, forMs) => ({ json: JSON.stringify(state), atMs, options: { forMs } });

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

test("a user stays until its last tab leaves, with the state that was set last, whatever the tabs' clocks say", () => {
  const { store, at } = room();
  const [one, two] = [new Heartbeats('1'), new Heartbeats('2')];
  const reading = own('reading', 9_000_000);
  store('ann', 0, one.next(reading, 9_000_000));
  store('ann', 1_000, two.next(own('typing', 5, 5_000), 5));
  store('ann', 2_000, one.next(reading, 9_002_000));
  assert.deepEqual([at(5_999), at(6_000)], ['ann typing', 'ann reading']);
  const late = one.next(reading, 9_006_000);
  store('ann', 7_000, one.leave(9_007_000));
  store('ann', 8_000, late);
  assert.deepEqual([at(50_999), at(51_000)], ['ann undefined', '']);
});

test("a forged heartbeat cannot end another user's tab, or last longer", () => {
  const { store, at } = room();
  store('ann', 0, new Heartbeats('1').next(own('here', 0), 0));
  const forged = { subject: 'ann', tab: '1', sequence: 9, ttlMs: 0, ageMs: 0 };
  for (const heartbeat of [forged, null, 5, { tab: {} }, { ...forged, tab: '2', ttlMs: 1e15 }])
    store('eve', 0, heartbeat);
  assert.deepEqual([at(1), at(150_000)], ['ann here,eve undefined', '']);
});

test('a hidden tab stays although its timers run once a minute, and one heartbeat is lost', () => {
  const { store, at } = room();
  const tab = new Heartbeats('1');
  const state = own('away', 0);
  tab.next(state, 0);
  assert.equal(tab.dueAtMs(state), 20_000);
  tab.hiddenAtMs = 1_000;
  assert.equal(tab.dueAtMs(state), 3_000);
  store('ann', 3_000, tab.next(state, 3_000));
  assert.equal(at(3_000 + 2 * 60_000), 'ann away');
});

test('a minute of typing takes one write in each half of forMs, and never lapses', () => {
  const { store, at } = room();
  const tab = new Heartbeats('1');
  let writes = 0;
  for (let nowMs = 0; nowMs < 60_000; nowMs += 100) {
    const state = own('typing', nowMs, 5_000);
    if (tab.dueAtMs(state) <= nowMs) {
      store('ann', nowMs, tab.next(state, nowMs));
      writes++;
    }
    assert.equal(at(nowMs + 2_000), 'ann typing');
  }
  assert.equal(writes, 24);
});

test("a server's pause extends the tabs that were present, but not a state with its own lifetime", () => {
  const { roster, store, at } = room();
  store('ann', 0, new Heartbeats('1').next(own('here', 0), 0));
  store('bob', 0, new Heartbeats('2').next(own('typing', 0, 5_000), 0));
  store('eve', 0, new Heartbeats('3').leave(0));
  roster.extend(200_000);
  assert.deepEqual([at(249_999), at(250_000)], ['ann here,bob undefined', '']);
});
