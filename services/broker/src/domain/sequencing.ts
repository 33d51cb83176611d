/**
 * Decides what a batch's sequence number means. Older stubs leave out a `base_sequence` of 0, and some callers send 0 for none, so the number
 * alone must never make the leader take new records for a retry (P15).
 */
import type { OpenTransaction, ProducerState } from '@fleetmq/log';
import { sequenceModulus, type ValidatedBatch } from '@fleetmq/record';
import { DomainError } from '@fleetmq/shared';

/**
 * - `trusted`: a used number is a retry, whatever the records. Kafka clients and loads rely on that.
 * - `checked`: a used number is a retry if the records are the same, and is otherwise refused.
 * - `optional`: the number is 0 and may have been left out. A copy of the transaction's first batch is `checked`, or refused if the
 *   number was left out. Any other batch is `assigned`.
 * - `assigned`: the leader gives the batch the next number. Only an idempotency key identifies a retry.
 */
export type SequenceRule = 'trusted' | 'checked' | 'optional' | 'assigned';

export interface SequencedRequest {
  readonly trustsSequence?: boolean | undefined;
  /** Whether the leader built the batch from unbatched records. */
  readonly isUnbatched?: boolean | undefined;
  /** Whether the request had no `base_sequence`. */
  readonly isUnnumbered?: boolean | undefined;
  /** See `ProduceRequest.is_retry`. */
  readonly isRetry?: boolean | undefined;
  /** Whether the request had no producer ID, and only its records named the transaction. */
  readonly isAnonymous?: boolean | undefined;
}

export function sequenceRuleOf(request: SequencedRequest, batch: ValidatedBatch): SequenceRule {
  if (request.trustsSequence) return 'trusted';
  if (request.isAnonymous) return 'assigned';
  if (batch.attributes === 0 || batch.baseSequence !== 0 || !request.isUnbatched) return 'checked';
  if (batch.idempotencyKey !== '') return 'assigned';
  return request.isRetry ? 'checked' : 'optional';
}

/** Returns the number that follows the producer's batches in the batch's epoch. */
export function nextSequenceOf(state: ProducerState | undefined, { producerEpoch }: ValidatedBatch): number {
  const last = state?.producerEpoch === producerEpoch ? state.batches.at(-1) : undefined;
  return last === undefined ? 0 : (last.baseSequence + last.recordCount) % sequenceModulus;
}

/** Returns the offset of the batch that a retry with sequence number 0 would repeat, or undefined if there is none. */
export function firstOffsetOf(
  state: ProducerState | undefined,
  open: Iterable<OpenTransaction>,
  { producerId, producerEpoch }: ValidatedBatch,
): number | undefined {
  if (state?.producerEpoch !== producerEpoch || state.batches.length === 0) return undefined;
  const remembered = state.batches.find(({ baseSequence }) => baseSequence === 0);
  if (remembered !== undefined) return remembered.baseOffset;
  // A partition remembers only a producer's last five batches.
  for (const transaction of open) if (transaction.producerId === producerId) return transaction.firstOffset;
  return undefined;
}

export function reusedSequence(
  request: SequencedRequest,
  batch: ValidatedBatch,
  state: ProducerState | undefined,
): DomainError {
  const used = `producer ${batch.producerId} has already used base_sequence ${batch.baseSequence} for other records in this partition`;
  const advice = request.isRetry
    ? 'so this retry cannot be recognized. Give each request an idempotency_key'
    : `so nothing was written. Set base_sequence to ${nextSequenceOf(state, batch)}, the number of records that it has written there`;
  return new DomainError('OUT_OF_ORDER_SEQUENCE', `${used}, ${advice}`);
}

/** A copy of the transaction's first batch has no number. To take it for a retry could lose its records, and to store it could duplicate them. */
export function unnumberedCopy(batch: ValidatedBatch, state: ProducerState | undefined): DomainError {
  const same = "these are the same records as the transaction's first in this partition, so they may be a retry";
  const advice = `Give each write an idempotency_key, or set base_sequence: ${nextSequenceOf(state, batch)} for new records, and 0 for a retry`;
  return new DomainError('OUT_OF_ORDER_SEQUENCE', `${same}; nothing was written. ${advice}`);
}

/** An `optional` batch cannot be compared with the transaction's first. Either guess could lose or duplicate its records. */
export function undecidableSequence(batch: ValidatedBatch, state: ProducerState | undefined): DomainError {
  const gone =
    "the transaction's first records in this partition can no longer be read, so this write may or may not be a retry of them";
  const advice = `Abort the transaction or, for new records, set base_sequence to ${nextSequenceOf(state, batch)}`;
  return new DomainError('OUT_OF_ORDER_SEQUENCE', `${gone}; nothing was written. ${advice}`);
}
