/** Tabs with one stream each share a browser's connections, on virtual time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pause } from '@fleetmq/shared';
import { TestTime } from '../testing/test-time.ts';
import { StreamSlots } from './stream-slots.ts';
import { TabConnections } from './tab-connections.ts';

for (const [count, readMs, withinMs, isLongPoll] of [
  [6, 50, 1000],
  [7, 1000, 60_000],
  [6, 2600, 30_000],
  [6, 2600, 30_000, true],
  [6, 20_000, 300_000],
  [12, 2600, 120_000],
]) {
  test(`each of ${count} ${isLongPoll ? 'polls' : 'streams'} completes a read of ${readMs} ms, and most turns stay short`, async (t) => {
    t.mock.method(console, 'warn', () => undefined);
    const time = new TestTime();
    const channels = [];
    const served = new Set();
    const turnsMs = [];
    const openSinceMs = new Map();
    async function* open(tab, signal) {
      const sinceMs = time.clock.monotonicMs();
      openSinceMs.set(tab, sinceMs);
      if (!isLongPoll) yield 'heartbeat';
      await pause(time.timers, readMs, signal);
      if (!signal.aborted) served.add(tab);
      await pause(time.timers, withinMs, signal);
      openSinceMs.delete(tab);
      turnsMs.push(time.clock.monotonicMs() - sinceMs);
      signal.throwIfAborted();
    }
    async function openTab(tab) {
      const deliver = (data) => {
        for (const other of channels) if (other !== channel) other.onmessage({ data });
      };
      const channel = { postMessage: (data) => queueMicrotask(() => deliver(data)) };
      channels.push(channel);
      const tabs = new TabConnections(channel, time);
      const slots = new StreamSlots(
        () => 4,
        () => tabs,
        time,
      );
      const call = { signal: new AbortController().signal, offerTurnEnd: () => true, isLongPoll };
      for (;;) await Array.fromAsync(slots.run(call, (signal) => open(tab, signal)));
    }
    for (let tab = 0; tab < count; tab++) {
      void openTab(tab);
      await time.pass(7);
    }
    do {
      await time.pass(500);
      const long = [...openSinceMs.values()].filter((sinceMs) => time.clock.monotonicMs() - sinceMs > 400);
      assert.ok(long.length <= 4, 'two connections are left for short turns and other calls');
    } while (served.size < count && time.clock.monotonicMs() < withinMs);
    assert.equal(served.size, count);
    assert.ok(turnsMs.filter((ms) => ms > 400).length < turnsMs.length / 5);
    t.diagnostic(`all were served after ${time.clock.monotonicMs()} ms`);
  });
}
