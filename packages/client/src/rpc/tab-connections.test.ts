import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pause } from '@fleetmq/shared';
import { TestTime } from '../testing/test-time.ts';
import { TabConnections } from './tab-connections.ts';

test('among seven tabs, a gateway that needs a second after its heartbeat still delivers, and most turns stay short', async (t) => {
  t.mock.method(console, 'warn', () => undefined);
  const time = new TestTime();
  const channel = { postMessage: () => undefined, onmessage: null };
  const tabs = new TabConnections(channel, time);
  channel.onmessage({ data: ['the other tabs', 6] });
  async function* open(signal) {
    yield 'heartbeat';
    await pause(time.timers, 1000, signal);
    signal.throwIfAborted();
    yield 'record';
  }
  const closing = new AbortController();
  const received = [];
  const following = (async () => {
    const call = { signal: closing.signal, offerTurnEnd: () => true };
    while (!closing.signal.aborted) for await (const message of tabs.run(call, open)) received.push(message);
  })().catch(() => assert.ok(closing.signal.aborted));
  await time.pass(60_000);
  closing.abort();
  await following;
  const count = (kind) => received.filter((message) => message === kind).length;
  assert.ok(count('record') > 0);
  assert.ok(count('record') < count('heartbeat') / 10);
});
