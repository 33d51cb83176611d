/** Encodes a message of Watch or History. */
import { PulledMessageField } from '@fleetmq/gen/internal';
import type { RecordView } from '@fleetmq/record';
import { encodeMs, type WireWriter } from '@fleetmq/shared';
import { writeMessageFields } from '../messages/message-run.ts';

export interface PlacedMessage {
  readonly partition: number;
  readonly record: RecordView;
  readonly appendTimeMs: number;
}

/** About the size of its encoding. */
export function sizeOf({ record }: PlacedMessage): number {
  return record.bytes.length + 48;
}

export function sizeOfAll(messages: readonly PlacedMessage[]): number {
  return messages.reduce((size, message) => size + sizeOf(message), 0);
}

/** Writes the fields of a PulledMessage. */
export function writePlacedMessage(writer: WireWriter, message: PlacedMessage, asText: boolean): WireWriter {
  const { partition, record, appendTimeMs } = message;
  writeMessageFields(writer, record, { partition, asText });
  return writer.bytesField(PulledMessageField.storeTime, encodeMs(appendTimeMs));
}
