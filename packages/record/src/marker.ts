/**
 * Builds the marker that ends a transaction in one partition: a control batch without records that occupies one offset.
 * It carries the epoch of the producer's next transaction, so the log refuses late batches from the one that ended
 * (KIP-890).
 */
import { encodeHeader } from './encode.ts';
import { attribute, codecId } from './layout.ts';
import type { ValidatedBatch } from './validate.ts';

export interface EndOfTransaction {
  readonly producerId: bigint;
  /** This must be higher than the epoch of the transaction that is ending. */
  readonly producerEpoch: number;
  readonly isAborted: boolean;
  /** See `RecordBatch.continued_epochs`. Default 0. */
  readonly continuedEpochs?: number | undefined;
}

/** Returns the marker as a batch that is ready to append. */
export function markerBatch(end: EndOfTransaction): ValidatedBatch {
  const { producerId, producerEpoch, isAborted, continuedEpochs = 0 } = end;
  const attributes = attribute.transactional | attribute.control | (isAborted ? attribute.aborted : 0);
  const fields = {
    producerId,
    producerEpoch,
    attributes,
    baseSequence: 0,
    continuedEpochs,
    recordCount: 0,
    idempotencyKey: '',
    crc: 0,
    maxTimestampMs: 0,
  };
  const bytes = encodeHeader({ ...fields, lastOffsetDelta: 0, firstTimestampMs: 0, compressionType: codecId.none });
  return { ...fields, bytes, codec: codecId.none, bytesCrc: undefined };
}
