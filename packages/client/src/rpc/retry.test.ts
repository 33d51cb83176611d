import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError } from '@fleetmq/shared';
import { ambientPorts } from './ports.ts';
import { withDeadline, withRetries } from './retry.ts';

test('a timeout of the last attempt does not hide why the earlier ones failed', async () => {
  const errors = [
    new DomainError('NOT_AVAILABLE', 'nobody leads orders-1'),
    new DomainError('TIMEOUT', 'no answer after 1 ms', { retriable: false }),
  ];
  const call = (): Promise<never> => Promise.reject(errors.shift());
  await assert.rejects(withRetries(call, { timeoutMs: 10_000 }, ambientPorts), {
    code: 'TIMEOUT',
    message: 'nobody leads orders-1; then: no answer after 1 ms',
    outcomeUnknown: true,
  });
});

test('does not retry after a process pause that outlasts the deadline', async () => {
  let nowMs = 0;
  let attempts = 0;
  const clock = { ...ambientPorts.clock, monotonicMs: () => nowMs };
  const call = (): Promise<never> => Promise.reject(new DomainError('NOT_AVAILABLE', `attempt ${++attempts}`));
  const onRetry = (): void => {
    nowMs += 8_000;
  };
  await assert.rejects(withRetries(call, { timeoutMs: 6_000, onRetry }, { ...ambientPorts, clock }), {
    message: 'attempt 1',
  });
});

test('work that fails after its caller had already aborted is not an unhandled rejection', async () => {
  const work = Promise.reject(new Error('late'));
  await assert.rejects(withDeadline(work, 'work', undefined, { signal: AbortSignal.abort() }), { code: 'CANCELLED' });
  // Node reports an unhandled rejection before the next turn, which fails this test.
  await new Promise(setImmediate);
});
