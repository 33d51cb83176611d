import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Code, ConnectError } from '@connectrpc/connect';
import { DomainError } from '@fleetmq/shared';
import { toClientError } from './errors.ts';
import { orDone } from './or-done.ts';

test('a status without an ErrorResponse has an unknown outcome unless it is a refusal', () => {
  for (const [status, code, outcomeUnknown] of [
    [Code.Canceled, 'CANCELLED', true],
    [Code.Unknown, 'UNKNOWN_ERROR', true],
    [Code.DeadlineExceeded, 'TIMEOUT', true],
    [Code.Aborted, 'NOT_AVAILABLE', true],
    [Code.Internal, 'UNKNOWN_ERROR', true],
    [Code.Unavailable, 'NOT_AVAILABLE', true],
    [Code.DataLoss, 'CORRUPT_LOG', true],
    [Code.InvalidArgument, 'INVALID_REQUEST', false],
    [Code.PermissionDenied, 'UNAUTHORIZED', false],
    [Code.ResourceExhausted, 'LIMIT_EXCEEDED', false],
    [Code.Unimplemented, 'UNIMPLEMENTED', false],
    [Code.Unauthenticated, 'UNAUTHENTICATED', false],
  ]) {
    const error = toClientError(new ConnectError('from a proxy', status));
    assert.deepEqual([error.code, error.outcomeUnknown], [code, outcomeUnknown], Code[status]);
  }
});

test('a deletion succeeds when the browser loses the response and the retry finds nothing to delete', async () => {
  for (const lost of [ConnectError.from(new TypeError('Failed to fetch')), new ConnectError('502', Code.Unavailable)]) {
    const failures = [lost, new DomainError('TOPIC_NOT_FOUND', 'no such topic')];
    const attempt = orDone('TOPIC_NOT_FOUND', () => Promise.reject(failures.shift()));
    await assert.rejects(attempt(), { code: 'NOT_AVAILABLE' });
    assert.equal(await attempt(), undefined);
  }
});
