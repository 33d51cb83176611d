import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError } from '@fleetmq/shared';
import { Parts } from '../rpc/parts.ts';
import { TestTime } from '../testing/test-time.ts';
import { PasswordSource, ProviderSource } from './token-sources.ts';

/** The server accepts a login while `state.secret`, which the function returns or throws, equals `state.accepted`. */
function setUp(kind) {
  const time = new TestTime();
  const state = { secret: 'old', accepted: 'old', logins: 0 };
  const read = () => (typeof state.secret === 'object' ? Promise.reject(state.secret) : state.secret);
  const source = kind === 'token' ? new ProviderSource(read) : new PasswordSource({ username: 'shop', password: read });
  const call = async () => {
    state.logins++;
    if (state.secret !== state.accepted) throw new DomainError('UNAUTHENTICATED', 'invalid credentials');
    return { sessionToken: Uint8Array.of(1) };
  };
  const outcome = () =>
    source.obtain({ ports: time, parts: new Parts(time, 1000), timeoutMs: 1000, signal: undefined, call }).then(
      () => 'ok',
      ({ code, retriable }) => (retriable ? 'retry' : code),
    );
  const secondsRetried = async () => {
    let seconds = 0;
    for (; (await outcome()) === 'retry'; seconds++) await time.pass(1000);
    return seconds;
  };
  return { state, outcome, secondsRetried };
}

for (const kind of ['password', 'token']) {
  test(`a ${kind} function may lag behind the cluster, and a refused ${kind} is not sent again at once`, async () => {
    const { state, outcome } = setUp(kind);
    assert.equal(await outcome(), 'ok');
    state.accepted = 'new';
    assert.deepEqual([await outcome(), await outcome(), state.logins], ['retry', 'retry', 2]);
    for (const secret of [new Error('ENOENT'), Object.create(null), '', undefined, '\0', 'ne']) {
      state.secret = secret;
      assert.equal(await outcome(), 'retry');
    }
    state.secret = 'new';
    assert.equal(await outcome(), 'ok');
  });

  test(`a ${kind} that stays wrong or empty fails permanently after two minutes and few logins`, async () => {
    const { state, outcome, secondsRetried } = setUp(kind);
    await outcome();
    state.accepted = 'new';
    assert.deepEqual([await secondsRetried(), state.logins], [120, kind === 'token' ? 9 : 8]);
    state.secret = 'new';
    assert.equal(await outcome(), 'ok');
    state.secret = '';
    assert.deepEqual([await secondsRetried(), await outcome()], [120, 'INVALID_CONFIG']);
  });

  test(`a wrong or missing first ${kind} fails at once`, async () => {
    const { state, outcome } = setUp(kind);
    state.secret = 'wrong';
    assert.equal(await outcome(), 'UNAUTHENTICATED');
    state.secret = undefined;
    assert.equal(await outcome(), 'INVALID_CONFIG');
  });
}
