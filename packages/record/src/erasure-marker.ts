/** Builds the marker that erasure.ts reads. It has no producer, so it affects no producer or transaction state. */
import { ErasureField } from '@fleetmq/gen/fields';
import { assert, concatBytes, WireWriter } from '@fleetmq/shared';
import { encodeHeader } from './encode.ts';
import type { Erasure } from './erasure.ts';
import { attribute, batchField, codecId } from './layout.ts';
import type { ValidatedBatch } from './validate.ts';

/** Returns the marker as a batch that is ready to append. */
export function erasureBatch({ key, fromOffset, toOffset }: Erasure): ValidatedBatch {
  assert(fromOffset < toOffset, 'an erasure needs at least one offset');
  const fields = {
    producerId: 0n,
    producerEpoch: 0,
    attributes: attribute.control,
    baseSequence: 0,
    recordCount: 0,
    idempotencyKey: '',
    crc: 0,
    maxTimestampMs: 0,
  };
  const writer = new WireWriter(key.length + 32);
  const message = writer.beginMessage(batchField.erasure);
  writer.bytesField(ErasureField.key, key);
  writer.varintField(ErasureField.fromOffset, fromOffset);
  writer.varintField(ErasureField.toOffset, toOffset);
  const erasure = writer.endMessage(message).finish();
  const header = encodeHeader({ ...fields, lastOffsetDelta: 0, firstTimestampMs: 0, compressionType: codecId.none });
  return { ...fields, bytes: concatBytes([header, erasure]), codec: codecId.none, bytesCrc: undefined };
}
