/** A message of Watch or History. It keeps its encodings, so that all who are sent it share them. */
import { PulledMessageField } from '@fleetmq/gen/fields';
import type { RecordView } from '@fleetmq/record';
import type { SharedResponse } from '@fleetmq/shared';
import { encodeMs, WireWriter } from '@fleetmq/shared';
import { writeMessageFields } from '../messages/message-run.ts';
import { messageJson } from './message-json.ts';

/** A long text is kept as bytes, which are sent without a copy. */
export type JsonPart = string | readonly Uint8Array[];

/** The copies of a shorter text are cheap, because they come from a pool. */
const bufferedLength = 4_096;

export class PlacedMessage {
  readonly partition: number;
  readonly record: RecordView;
  readonly appendTimeMs: number;
  /** The latest response that begins with this message. */
  response: SharedResponse | undefined;
  /** By `Number(asText)`. */
  readonly #binary: (Uint8Array | undefined)[] = [];
  readonly #json: (JsonPart | undefined)[] = [];

  constructor(partition: number, record: RecordView, appendTimeMs: number) {
    this.partition = partition;
    this.record = record;
    this.appendTimeMs = appendTimeMs;
  }

  /** About the size of its protobuf. */
  get size(): number {
    return this.record.bytes.length + 48;
  }

  /** Returns the fields of a PulledMessage. */
  binary(asText: boolean): Uint8Array {
    const binary = this.#binary[Number(asText)] ?? this.#encodeBinary(asText);
    this.#binary[Number(asText)] = binary;
    return binary;
  }

  json(asText: boolean): JsonPart {
    const json = this.#json[Number(asText)] ?? jsonPartOf(messageJson(this, asText));
    this.#json[Number(asText)] = json;
    return json;
  }

  #encodeBinary(asText: boolean): Uint8Array {
    const writer = WireWriter.transient(this.size);
    writeMessageFields(writer, this.record, { partition: this.partition, asText });
    return writer.bytesField(PulledMessageField.storeTime, encodeMs(this.appendTimeMs)).finish();
  }
}

export function sizeOfAll(messages: readonly PlacedMessage[]): number {
  return messages.reduce((sum, { size }) => sum + size, 0);
}

function jsonPartOf(json: JsonPart): JsonPart {
  return typeof json === 'string' && json.length >= bufferedLength ? [Buffer.from(json)] : json;
}

/** Returns the bytes of a JSON array's items between two texts. */
export function joinJson(before: string, items: readonly JsonPart[], after: string): Uint8Array[] {
  const pieces: Uint8Array[] = [];
  let text = before;
  for (const [index, item] of items.entries()) {
    if (index > 0) text += ',';
    if (typeof item === 'string') {
      text += item;
      continue;
    }
    pieces.push(Buffer.from(text), ...item);
    text = '';
  }
  pieces.push(Buffer.from(text + after));
  return pieces;
}
