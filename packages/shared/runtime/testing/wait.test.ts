import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from './wait.ts';

const refused = new Error('refused');
const refuse = () => Promise.reject(refused);

test('resolves with the first truthy value', async () => {
  const values = [undefined, false, 'found', 'too late'];
  assert.equal(await waitFor('a value', async () => values.shift()), 'found');
});

test('a timeout reports the last state', async () => {
  let state = 'unknown';
  const probe = () => {
    state = 'fenced';
  };
  await assert.rejects(
    waitFor(() => `the broker is ${state}`, probe, { timeoutMs: 10 }),
    { code: 'TIMEOUT', message: 'timed out after 10 ms: the broker is fenced' },
  );
});

test('an error of the probe ends the wait, unless errors are retried', async () => {
  await assert.rejects(waitFor('a response', refuse), refused);
  await assert.rejects(waitFor('a response', refuse, { timeoutMs: 10, retryErrors: true }), {
    code: 'TIMEOUT',
    cause: refused,
  });
});
