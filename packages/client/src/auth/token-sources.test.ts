import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError } from '@fleetmq/shared';
import { TestTime } from '../testing/test-time.ts';
import { PasswordSource } from './token-sources.ts';

/** The server accepts a login while `state.password`, which the function returns, equals `state.accepted`. */
function setUp() {
  const time = new TestTime();
  const state = { password: 'old', accepted: 'old', logins: 0 };
  const source = new PasswordSource({ username: 'shop', password: () => state.password });
  const call = async () => {
    state.logins++;
    if (state.password !== state.accepted) throw new DomainError('UNAUTHENTICATED', 'invalid credentials');
    return { sessionToken: Uint8Array.of(1) };
  };
  const outcome = () =>
    source.obtain({ ports: time, timeoutMs: 1000, signal: undefined, call }).then(
      () => 'ok',
      ({ code, retriable }) => (retriable ? 'retry' : code),
    );
  return { time, state, outcome };
}

test('a password function may lag behind the cluster, and a refused password is not sent again at once', async () => {
  const { state, outcome } = setUp();
  assert.equal(await outcome(), 'ok');
  state.accepted = 'new';
  assert.deepEqual([await outcome(), await outcome(), state.logins], ['retry', 'retry', 2]);
  state.password = 'new';
  assert.equal(await outcome(), 'ok');
});

test('a password that stays wrong fails permanently after two minutes and few logins', async () => {
  const { time, state, outcome } = setUp();
  await outcome();
  state.accepted = 'new';
  let seconds = 0;
  for (; (await outcome()) === 'retry'; seconds++) await time.pass(1000);
  assert.deepEqual([seconds, state.logins], [120, 8]);
});

test('a wrong or missing first password fails at once', async () => {
  const { state, outcome } = setUp();
  state.password = 'wrong';
  assert.equal(await outcome(), 'UNAUTHENTICATED');
  state.password = undefined;
  assert.equal(await outcome(), 'INVALID_CONFIG');
});
