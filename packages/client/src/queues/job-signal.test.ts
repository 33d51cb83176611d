import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { JobAbortController } from './job-signal.ts';

const nothing = () => undefined;

/** What a handler does with its signal before and after the abort, and whether it may then have stopped early. */
const handlers = {
  'has only taken the signal': [nothing, nothing, false],
  'checked it earlier': [(signal) => signal.throwIfAborted(), nothing, false],
  'passed it to a call that has finished': [(signal) => sleep(1, undefined, { signal }), nothing, false],
  'reads aborted': [nothing, (signal) => signal.aborted, true],
  'reads the reason': [nothing, (signal) => signal.reason, true],
  'catches throwIfAborted': [nothing, (signal) => assert.throws(() => signal.throwIfAborted()), true],
  'catches a later call': [nothing, (signal) => assert.rejects(sleep(1, undefined, { signal })), true],
  'listens once': [(signal) => signal.addEventListener('abort', nothing, { once: true }), nothing, true],
  'has set onabort': [(signal) => Object.assign(signal, { onabort: nothing }), nothing, true],
  'has made a request with it': [(signal) => new Request('http://localhost', { signal }), nothing, true],
  'has combined it earlier': [(signal) => AbortSignal.any([signal]), nothing, true],
  'combines it later': [nothing, (signal) => AbortSignal.any([signal]), true],
};

for (const [name, [before, after, isSeen]] of Object.entries(handlers)) {
  test(`a handler that ${name} ${isSeen ? 'may have' : 'has not'} noticed the abort`, async () => {
    const controller = new JobAbortController();
    const { signal } = controller;
    await before(signal);
    assert.equal(controller.isSeenAborted, false);
    controller.abort('lost');
    await after(signal);
    assert.equal(controller.isSeenAborted, isSeen);
    assert.deepEqual([signal.aborted, signal.reason], [true, 'lost']);
  });
}

test('taking the signal only after the abort counts as noticing', () => {
  const controller = new JobAbortController();
  controller.abort('lost');
  assert.equal(controller.isSeenAborted, false);
  assert.deepEqual([controller.signal.reason, controller.isSeenAborted], ['lost', true]);
});

for (const [name, hide] of Object.entries({
  listeners: (t) => t.mock.method(process, 'getBuiltinModule', nothing),
  'combined signals': (t) => t.mock.method(AbortSignal, 'any', () => new AbortController().signal),
})) {
  test(`any use counts on a platform that hides ${name}`, async (t) => {
    const fresh = await import(`./job-signal.ts?${name}`);
    hide(t);
    const controller = new fresh.JobAbortController();
    assert.equal(controller.signal.aborted, false);
    controller.abort();
    assert.equal(controller.isSeenAborted, true);
  });
}
