/**
 * The checks of a call with the header `fleetmq-strict`. They turn a refusal inside a successful response into a failed call, which
 * generated stubs raise as an error. Otherwise a caller that overlooks it would commit the rest of its transaction.
 * Released programs read such refusals from the response, so this cannot be the default.
 */
import { fromBinary } from '@bufbuild/protobuf';
import { CommitOffsetsRequestSchema, CommitOffsetsResponseSchema } from '@fleetmq/gen/client/consumer';
import { ProduceResponseSchema } from '@fleetmq/gen/client/producer';
import { durationFromProto } from '@fleetmq/metadata/wire';
import { DomainError, errorName } from '@fleetmq/shared';
import { decodeRequest } from './decode-request.ts';

export const strictHeader = 'fleetmq-strict';

/** Throws INVALID_REQUEST for any value but `true` and `false`, because the caller may rely on it. */
export function isStrict(call: { header(name: string): string | undefined }): boolean {
  const value = call.header(strictHeader);
  if (value === undefined || value === 'false') return false;
  if (value === 'true') return true;
  throw new DomainError('INVALID_REQUEST', `invalid header ${strictHeader}: expected true or false`);
}

/** Returns an encoded ProduceResponse, or throws its error. */
export function requireProduced(response: Uint8Array): Uint8Array {
  const { errorCode, errorMessage, retriable, retryAfter } = fromBinary(ProduceResponseSchema, response);
  if (errorCode === 0) return response;
  const retryAfterMs = durationFromProto(retryAfter, 'retry_after');
  throw new DomainError(errorName(errorCode), errorMessage, { retriable, ...(retryAfterMs && { retryAfterMs }) });
}

/** Throws INVALID_REQUEST if an encoded CommitOffsetsRequest names only a part of its transaction, and would commit outside it. */
export function assertWholeTransaction(request: Uint8Array): void {
  const { transactionalId, producerId } = decodeRequest(CommitOffsetsRequestSchema, request);
  if (transactionalId !== '' || producerId === 0n) return;
  const advice = 'set transactional_id too, or clear producer_id to commit outside the transaction';
  throw new DomainError('INVALID_REQUEST', `the commit has a producer_id but no transactional_id: ${advice}`);
}

/** Returns an encoded CommitOffsetsResponse, or throws the error of its first refused offset. */
export function requireCommitted(response: Uint8Array): Uint8Array {
  const { offsets } = fromBinary(CommitOffsetsResponseSchema, response);
  const refused = offsets.find(({ errorCode }) => errorCode !== 0);
  if (refused === undefined) return response;
  // The coordinator has decided, and a retry would get the same result.
  throw new DomainError(errorName(refused.errorCode), refused.errorMessage, { retriable: false });
}
