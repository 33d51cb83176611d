/** Both sides of a session, joined by a network whose calls the test delivers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { DomainError } from '@fleetmq/shared';
import { HandClock } from '@fleetmq/shared/testing';
import { WaitSession } from '@fleetmq/shared/wait-session';
import { SharedWaits } from './shared-waits.ts';

function start(limits = {}) {
  const time = new HandClock();
  const server = new SharedWaits(time, limits);
  const draining = new AbortController();
  const [sent, undelivered] = [[], []];
  const send = (call, signal) =>
    new Promise((resolve) => {
      sent.push({ ...call, signal, draining: draining.signal, maxWaitMs: 10_000 });
      const received = sent.at(-1);
      undelivered.push(() => resolve(server.serve(received)));
    });
  const open = (sessionId) => new WaitSession({ sessionId, clock: time.clock, later: queueMicrotask, send });
  const first = open('first');
  function begin(session = first) {
    const { promise, resolve, reject } = Promise.withResolvers();
    const abort = new AbortController();
    const end = (size = 1) => resolve({ response: new Uint8Array(size), atMs: time.nowMs });
    const wait = { end, reject, abort, signal: undefined, result: 'pending' };
    const run = (signal) => Object.assign(wait, { signal }) && promise;
    void session.wait({ run }, abort.signal).then((result) => Object.assign(wait, { result }));
    return wait;
  }
  async function deliver() {
    for (await turn(); undelivered.length > 0; await turn()) undelivered.shift()();
  }
  return { time, server, draining, sent, undelivered, open, begin, deliver };
}

test('a thousand waits are sent once, and renewing or ending one costs one empty call', async () => {
  const { time, sent, begin, deliver } = start();
  const waits = Array.from({ length: 1_000 }, () => begin());
  await deliver();
  assert.equal(sent.splice(0).length, 10);
  time.moveTo(10_000);
  await deliver();
  waits[7].end();
  await deliver();
  waits[8].reject(new DomainError('TOPIC_NOT_FOUND', 'deleted'));
  await deliver();
  assert.deepEqual(
    sent.map((call) => call.waits),
    [[], [], []],
  );
  assert.deepEqual([waits[7].result.atMs, waits[8].result, waits[9].result], [10_000, undefined, 'pending']);
});

test('a response that waited for the next call is not taken for newer than it is', async () => {
  const { time, begin, deliver } = start();
  const wait = begin();
  await deliver();
  time.moveTo(10_000);
  await turn();
  wait.end();
  time.moveTo(13_000);
  await deliver();
  assert.ok(wait.result.atMs <= 10_000);
});

test('a cancellation that overtakes its wait still ends it', async () => {
  const { undelivered, begin, deliver } = start();
  const [cancelled, kept] = [begin(), begin()];
  await turn();
  cancelled.abort.abort();
  await turn();
  undelivered.reverse();
  await deliver();
  assert.deepEqual([cancelled.signal.aborted, kept.signal.aborted, kept.result], [true, false, 'pending']);
});

const endings = {
  'a duplicate of a call': ({ server, sent }) => assert.rejects(server.serve(sent[0]), { code: 'STALE_EPOCH' }),
  'a shutdown': ({ draining }) => draining.abort(),
  'the cancellation of the last wait': (_, wait) => wait.abort.abort(),
  'a wait above the limit': ({ begin }) => begin(),
  async "the caller's silence"({ time }) {
    time.moveTo(10_000);
    await turn();
    time.moveTo(15_000);
    await turn();
  },
};
for (const [name, end] of Object.entries(endings)) {
  test(`${name} ends the session on both sides, and leaves nothing behind`, async () => {
    const here = start({ waitsMax: 1, sessionsMax: 1 });
    const wait = here.begin();
    await here.deliver();
    await end(here, wait);
    await here.deliver();
    here.time.moveTo(here.time.nowMs + 2_000);
    await here.deliver();
    assert.deepEqual([wait.result, wait.signal.aborted, here.time.timerCount], [undefined, true, 0]);
    const next = here.begin(here.open('second'));
    await here.deliver();
    assert.equal(next.result, here.draining.signal.aborted ? undefined : 'pending');
  });
}

test('large responses take a call each, and those above the memory limit fail', async () => {
  const { sent, begin, deliver } = start({ bytesMax: 1_000_000 });
  const waits = [begin(), begin(), begin()];
  await deliver();
  for (const wait of waits) wait.end(600_000);
  await deliver();
  assert.deepEqual(
    waits.map(({ result }) => result?.response.length),
    [600_000, 600_000, undefined],
  );
  assert.equal(sent.length, 2);
});
