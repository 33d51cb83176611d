import assert from 'node:assert/strict';
import { afterEach, beforeEach, test } from 'node:test';
import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { connect } from '../page.ts';

let window: EventTarget;
beforeEach(() => {
  window = new EventTarget();
  globalThis.addEventListener = window.addEventListener.bind(window);
  globalThis.removeEventListener = window.removeEventListener.bind(window);
});
afterEach(() => {
  delete globalThis.addEventListener;
  delete globalThis.removeEventListener;
});

test('a feed that joins while an update is half received stops no other feed', async () => {
  const calls = [];
  async function fetch(_, { body }) {
    const { feeds } = JSON.parse(Buffer.from(body.subarray(5)).toString());
    const stream = new ReadableStream({ start: (response) => void calls.push({ feeds, response }) });
    return new Response(stream, { headers: { 'content-type': 'application/connect+json' } });
  }
  await using page = await connect({ url: 'http://gateway.invalid', ping: false, fetch });
  const follow = (job) =>
    page
      .queue('q')
      .result(job)
      .catch(({ code }) => assert.equal(code, 'CANCELLED'));
  const update = Buffer.from('{"updates":[{"cursor":"YQ=="}]}');

  void follow('a');
  const { response } = await waitFor('the first call', () => calls[0]);
  response.enqueue(Uint8Array.of(0, 0, 0, 0, update.length));
  void follow('b');
  // The change is due after 20 ms, and then waits only for the rest of the update.
  await sleep(50);
  response.enqueue(update);

  const { feeds } = await waitFor('a call with both feeds', () => calls.find((call) => call.feeds?.length === 2));
  assert.deepEqual(feeds.map(({ cursor }) => cursor).sort(), ['YQ==', undefined]);
});

test('a call that hangs is repeated as soon as the device is online again', async () => {
  const signals = [];
  async function fetch(_, { signal }) {
    if (signals.push(signal) === 1) await new Promise((_, reject) => signal.addEventListener('abort', reject));
    return Response.json({});
  }
  const connecting = connect({ url: 'http://gateway.invalid', fetch });
  await waitFor('the first call', () => signals[0]);
  window.dispatchEvent(new Event('online'));
  await setImmediate();
  assert.ok(signals[0].aborted);
  await using page = await connecting;
  assert.equal(page.connectionState, 'connected');
});

test('a page has no call while it is in the back/forward cache, and continues from its cursor afterwards', async () => {
  const calls = [];
  const update = Buffer.from('{"updates":[{"cursor":"YQ==","chunks":{"texts":["a"]}}]}');
  async function fetch(_, { body, signal }) {
    calls.push({ ...JSON.parse(Buffer.from(body.subarray(5)).toString()), signal });
    const start = (response) => response.enqueue(Uint8Array.of(0, 0, 0, 0, update.length, ...update));
    return new Response(new ReadableStream({ start }), { headers: { 'content-type': 'application/connect+json' } });
  }
  await using page = await connect({ url: 'http://gateway.invalid', ping: false, fetch });
  const events = page.queue('q').stream('job');
  await events.next();
  const next = events.next();

  window.dispatchEvent(new Event('pagehide'));
  assert.equal(calls[0].signal.aborted, true);
  // This client has missed the event, so its call shows that the timers have run.
  await using later = await connect({ url: 'http://gateway.invalid', ping: false, fetch });
  await later.queue('later').stream('job').next();
  assert.equal(calls.length, 2);

  window.dispatchEvent(new Event('pageshow'));
  await next;
  assert.equal(calls[2].feeds[0].cursor, 'YQ==');
});
