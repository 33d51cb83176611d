import assert from 'node:assert/strict';
import { test } from 'node:test';
import { create, toBinary } from '@bufbuild/protobuf';
import { ErrorResponseSchema } from '@fleetmq/gen/common/errors';
import { errorName, pageErrorNames } from '@fleetmq/shared';
import { errorOf } from './wire-errors.ts';

function withDetail(fields) {
  const bytes = toBinary(ErrorResponseSchema, create(ErrorResponseSchema, fields));
  const value = Buffer.from(bytes).toString('base64').replaceAll('=', '');
  const details = [{ type: 'other.Detail' }, { type: ErrorResponseSchema.typeName, value, debug: { code: 'TIMEOUT' } }];
  return errorOf({ code: 'resource_exhausted', message: 'text', details });
}

test('an error is read from its binary detail', () => {
  const retryAfter = { seconds: 300n, nanos: 250_000_000 };
  const { code, retriable, retryAfterMs } = withDetail({
    code: 26,
    message: 'é'.repeat(200),
    retriable: true,
    retryAfter,
  });
  assert.deepEqual([code, retriable, retryAfterMs], ['LIMIT_EXCEEDED', true, 300_250]);
  assert.equal(withDetail({ code: 26 }).retriable, false);
  assert.equal(withDetail({ code: 1_000 }).code, 'UNKNOWN_ERROR');
  for (const number of Object.keys(pageErrorNames).map(Number))
    assert.equal(withDetail({ code: number }).code, errorName(number));
});

test('without a detail, the status tells a refusal from an outage', () => {
  assert.equal(errorOf({ code: 'invalid_argument' }).code, 'INVALID_REQUEST');
  for (const error of [undefined, {}, { code: 'unavailable' }, { code: 'internal' }])
    assert.equal(errorOf(error), undefined);
});
