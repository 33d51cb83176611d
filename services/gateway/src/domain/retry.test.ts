import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { type ErrorName, errorCatalogue } from '@fleetmq/shared';
import { failureInBody, isFinal, isOpen, type RetryStep, stepAfter, stepAtLeader } from './retry.ts';

describe('the retry decision after a failed attempt', () => {
  const table: readonly (readonly [ErrorName, boolean, RetryStep, RetryStep])[] = [
    // Columns: code, whether the outcome is unknown, step for a plain write, step for an idempotent write.
    ['NOT_LEADER', false, 'retry', 'retry'],
    ['NOT_AVAILABLE', false, 'retry', 'retry'],
    ['NOT_AVAILABLE', true, 'unknown', 'retry'],
    ['SHUTTING_DOWN', false, 'unknown', 'retry'],
    ['CANCELLED', false, 'unknown', 'retry'],
    ['STORAGE_FAILED', false, 'answer', 'retry'],
    ['TIMEOUT', false, 'unknown', 'retry'],
    ['TIMEOUT', true, 'unknown', 'retry'],
  ];
  for (const [code, outcomeUnknown, plain, safe] of table) {
    test(`${code}${outcomeUnknown ? ', outcome unknown' : ''}: ${plain}; idempotent: ${safe}`, () => {
      const failure = { code, message: '', outcomeUnknown };
      assert.equal(stepAfter(failure, false), plain);
      assert.equal(stepAfter(failure, true), safe);
    });
  }

  test('every other code is returned to the caller', () => {
    const listed = new Set(table.map(([code]) => code));
    for (const code of Object.keys(errorCatalogue) as ErrorName[]) {
      if (listed.has(code)) continue;
      assert.equal(stepAfter({ code, message: '', outcomeUnknown: false }, true), 'answer', code);
    }
  });

  test('reads and writes are retried at a leader that does not know its partition yet', () => {
    for (const code of ['TOPIC_NOT_FOUND', 'PARTITION_NOT_FOUND'] as const) {
      assert.equal(stepAtLeader(failureInBody(code, ''), false), 'retry');
    }
    assert.equal(stepAtLeader(failureInBody('OFFSET_OUT_OF_RANGE', ''), true), 'answer');
  });

  test('an unknown outcome of a plain write is never retried', () => {
    for (const code of Object.keys(errorCatalogue) as ErrorName[]) {
      if (code === 'NOT_LEADER') continue; // NOT_LEADER guarantees that nothing was written.
      assert.notEqual(stepAfter({ code, message: '', outcomeUnknown: true }, false), 'retry', code);
    }
  });

  test("whether an outcome is unknown depends on the response's error code, or on how the connection was lost", () => {
    assert.equal(isOpen(failureInBody('TIMEOUT', '')), true);
    assert.equal(isOpen(failureInBody('NOT_LEADER', '')), false);
    assert.equal(isOpen({ code: 'NOT_AVAILABLE', message: '', outcomeUnknown: true }), true);
  });

  test('after an unknown outcome, only a definitive error is trusted', () => {
    for (const code of [
      'NOT_ENOUGH_REPLICAS',
      'DISK_FULL',
      'OUT_OF_ORDER_SEQUENCE',
      'UNKNOWN_PRODUCER',
      'UNAUTHORIZED',
    ] as const)
      assert.equal(isFinal(code), false);
    for (const code of ['PRODUCER_FENCED', 'RECORD_TOO_LARGE'] as const) assert.equal(isFinal(code), true);
  });
});
