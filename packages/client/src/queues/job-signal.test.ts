import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { JobAbortController } from './job-signal.ts';

const nothing = () => undefined;
const requestWith = (signal) => new Request('http://localhost', { signal });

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
  'has made a request with it': [requestWith, nothing, true],
  'has combined it earlier': [(signal) => AbortSignal.any([signal]), nothing, true],
  'has combined it after a call': [
    (signal) => sleep(1, 0, { signal }).then(() => AbortSignal.any([signal])),
    nothing,
    true,
  ],
  'has made a request with a combination': [(signal) => requestWith(AbortSignal.any([signal])), nothing, true],
  'makes a request with it later': [nothing, requestWith, true],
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

test('a handler that catches the failure of its fetch may have noticed the abort', async () => {
  await using server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const controller = new JobAbortController();
  const response = fetch(`http://127.0.0.1:${server.address().port}`, { signal: controller.signal });
  await once(server, 'request');
  controller.abort('lost');
  await assert.rejects(response, (reason) => reason === 'lost');
  assert.equal(controller.isSeenAborted, true);
  server.closeAllConnections();
});

/** Aborts two signals that were only taken, in a new copy of the module. Returns its verdicts, and the codes of its warnings. */
async function abortUnusedSignals(t, change) {
  const fresh = await import(`./job-signal.ts?${t.name}`);
  const warn = t.mock.method(process, 'emitWarning', nothing);
  change(t);
  const verdicts = [new fresh.JobAbortController(), new fresh.JobAbortController()].map((controller) => {
    assert.equal(controller.signal.aborted, false);
    controller.abort();
    return controller.isSeenAborted;
  });
  return { verdicts, codes: warn.mock.calls.map((call) => call.arguments[1].code) };
}

test('this Node needs no fallback', async (t) => {
  assert.deepEqual(await abortUnusedSignals(t, nothing), { verdicts: [false, false], codes: [] });
});

for (const [name, hide] of Object.entries({
  listeners: (t) => t.mock.method(process, 'getBuiltinModule', nothing),
  'combined signals': (t) => t.mock.method(AbortSignal, 'any', () => new AbortController().signal),
  requests: (t) => t.mock.property(globalThis, 'Request', class {}),
})) {
  test(`any use counts, with one warning, on a Node that hides ${name}`, async (t) => {
    assert.deepEqual(await abortUnusedSignals(t, hide), { verdicts: [true, true], codes: ['FLEETMQ_JOB_SIGNAL'] });
  });
}

test('any use counts, without a warning, outside Node', async (t) => {
  const leaveNode = () => {
    t.mock.method(process, 'getBuiltinModule', nothing);
    t.mock.property(process, 'versions', {});
  };
  assert.deepEqual(await abortUnusedSignals(t, leaveNode), { verdicts: [true, true], codes: [] });
});
