import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError } from '@fleetmq/shared';
import { ambientPorts } from '../ports.ts';
import { withRetries } from './retry.ts';

test('a last attempt that runs out of time does not hide why the others failed', async () => {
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

test('a process that stood still beyond the deadline does not try again', async () => {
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
