/**
 * Lets a leader set the producer's fields of a batch whose caller left them out. The fields are appended, which works because protobuf
 * keeps the last value of a field. The records, and therefore their checksum, stay as they are.
 */
import { fieldTag, StepMeter, type Steps, WireWriter, wireVarint } from '@fleetmq/shared';
import { openBatch } from './decode.ts';
import { attribute, batchField, recordField } from './layout.ts';
import { RecordCursor, recordBytesField } from './record-view.ts';
import type { ValidatedBatch } from './validate.ts';

const fieldsBytesMax = 32;
const utf8 = new TextDecoder('utf-8', { ignoreBOM: true });

export function withBaseSequence(batch: ValidatedBatch, baseSequence: number): ValidatedBatch {
  const writer = copyOf(batch);
  override(writer, batchField.baseSequence, baseSequence);
  return { ...batch, bytes: writer.finish(), bytesCrc: undefined, baseSequence };
}

/** Returns the bytes of the batch as part of this producer's transaction. */
export function asTransactional(
  batch: ValidatedBatch,
  { producerId, producerEpoch }: Pick<ValidatedBatch, 'producerId' | 'producerEpoch'>,
): Uint8Array {
  const writer = copyOf(batch).varint64Field(batchField.producerId, producerId);
  override(writer, batchField.producerEpoch, producerEpoch);
  override(writer, batchField.attributes, attribute.transactional);
  return writer.finish();
}

/** Returns the distinct values of `Record.transactional_id` in an uncompressed batch. A record without one adds the empty string. */
export function* transactionalIdsOf(batch: ValidatedBatch): Steps<Set<string>> {
  const opened = openBatch(batch.bytes);
  const meter = new StepMeter();
  const ids = new Set<string>();
  for (const cursor = new RecordCursor(opened); cursor.next();) {
    const id = recordBytesField(opened, cursor.start, cursor.end, recordField.transactionalId);
    ids.add(utf8.decode(id));
    if (meter.add(id?.length)) yield;
  }
  return ids;
}

function copyOf({ bytes }: ValidatedBatch): WireWriter {
  return new WireWriter(bytes.length + fieldsBytesMax).raw(bytes);
}

/** Writes the field even if it is 0. */
function override(writer: WireWriter, field: number, value: number): void {
  writer.varint(fieldTag(field, wireVarint)).varint(value);
}
