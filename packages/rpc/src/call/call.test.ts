import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError } from '@fleetmq/shared';
import { HandClock } from '@fleetmq/shared/testing';
import { serverStreamMethod, unaryMethod } from '../lane/testing/lane.ts';
import { unknownConnection } from '../server/connection.ts';
import { Call, cancelledByClient } from './call.ts';
import { createCallEnvironment } from './environment.ts';

const never = () => new Promise(() => undefined);

function open(method, options = {}) {
  const [time, observed, ends] = [new HandClock(), [], []];
  const limits = { defaultTimeoutMs: 100, maxTimeoutMs: 1_000 };
  const onCall = ({ code, durationMs }) => observed.push([code, durationMs]);
  const environment = createCallEnvironment({ limits, onCall, ...options }, time);
  const source = {
    connection: unknownConnection,
    header: () => undefined,
    onEnd: (error) => ends.push(error?.code ?? 'OK'),
  };
  const assertEnded = (code, durationMs) =>
    assert.deepEqual([observed, ends, time.timerCount, environment.calls.size], [[[code, durationMs]], [code], 0, 0]);
  return { call: new Call(method, source, environment), time, assertEnded };
}

for (const [name, method, requestedMs, endsAtMs] of [
  ['a deadline counts from the headers', unaryMethod, 300, 300],
  ['a unary deadline is capped', unaryMethod, 5_000, 1_000],
  ["a stream's deadline is not capped", serverStreamMethod, 5_000, 5_000],
  ['the default deadline counts from the end of the request', unaryMethod, undefined, 150],
]) {
  test(name, async () => {
    const { call, time, assertEnded } = open(method);
    call.admit(requestedMs);
    time.moveTo(50);
    const response = call.respond(never);
    time.moveTo(endsAtMs - 1);
    assert.deepEqual([call.deadlineMs, call.signal.aborted], [1, false]);
    time.moveTo(endsAtMs);
    await assert.rejects(response, { code: 'TIMEOUT' });
    assert.equal(call.signal.reason.code, 'TIMEOUT');
    assertEnded('TIMEOUT', endsAtMs);
  });
}

test('a gate may return any value', async () => {
  const { call } = open(unaryMethod, { gate: () => true });
  assert.equal(await call.admit(10).respond(() => 'a'), 'a');
});

test('the first outcome stands', async () => {
  const first = open(unaryMethod);
  assert.equal(await first.call.admit(10).respond(() => 'a'), 'a');
  first.call.fail(cancelledByClient);
  assert.equal(first.call.signal.aborted, false);
  first.assertEnded('OK', 0);

  const second = open(unaryMethod);
  const encoded = [];
  const response = second.call.admit(10).respond(
    async () => 'late',
    (text) => encoded.push(text),
  );
  second.call.fail(cancelledByClient);
  await assert.rejects(response, { code: 'CANCELLED' });
  assert.deepEqual(encoded, []);
  second.assertEnded('CANCELLED', 0);
});

test('no handler runs after a refusal, an expired deadline or a deadline that passes at the gate', async () => {
  const refuse = () => {
    throw new DomainError('UNAUTHORIZED', 'refused');
  };
  for (const [gate, timeoutMs, nowMs, code] of [
    [refuse, 10, 0, 'UNAUTHORIZED'],
    [async () => refuse(), 10, 0, 'UNAUTHORIZED'],
    [undefined, 0, 0, 'TIMEOUT'],
    [async () => undefined, 10, 10, 'TIMEOUT'],
  ]) {
    const { call, time, assertEnded } = open(unaryMethod, { gate });
    let runs = 0;
    const response = call.admit(timeoutMs).respond(() => runs++);
    time.moveTo(nowMs);
    await assert.rejects(response, { code });
    await new Promise(setImmediate);
    assert.equal(runs, 0);
    assertEnded(code, nowMs);
  }
});

test('a stream runs only as fast as it is read, and leaving it runs its cleanup', async () => {
  const { call, assertEnded } = open(serverStreamMethod);
  const cleanedUp = Promise.withResolvers();
  async function* count() {
    let sent = 0;
    try {
      for (;;) yield ++sent;
    } finally {
      cleanedUp.resolve(sent);
    }
  }
  for await (const number of call.admit(undefined).stream(count)) if (number === 3) break;
  assert.equal(await cleanedUp.promise, 3);
  assertEnded('CANCELLED', 0);
});
