/**
 * Skips the prefix that a schema registry's serializers put before a value: a zero byte, a positive 4-byte schema ID and,
 * for protobuf, the indexes of the message in its file. Neither JSON nor protobuf can start with a zero byte, but other
 * binary values often do, and those must not be misread.
 */
import type { DescMessage } from '@bufbuild/protobuf';
import type { DescriptorProto } from '@bufbuild/protobuf/wkt';
import { isDomainError, WireReader } from '@fleetmq/shared';
import { Mismatch } from './mismatch.ts';

const prefixBytes = 5;
const int64Bytes = 8;
const nestingMax = 100;
const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Returns the bytes after the schema ID, or undefined if the value cannot have one. */
export function afterSchemaId(value: Uint8Array): Uint8Array | undefined {
  if (value[0] !== 0 || value.length <= prefixBytes) return undefined;
  return schemaIdOf(value) > 0 ? value.subarray(prefixBytes) : undefined;
}

/**
 * Returns the JSON after the prefix of a value whose format is unknown. A number does not count, and neither does
 * anything in a value of 8 bytes, because a big-endian integer can end in those bytes by chance.
 */
export function prefixedJson(value: Uint8Array): string | undefined {
  const payload = afterSchemaId(value);
  if (payload === undefined || value.length === int64Bytes) return undefined;
  try {
    const text = utf8.decode(payload);
    if (!/^\s*[{["]/.test(text)) return undefined;
    JSON.parse(text);
    return text;
  } catch {
    return undefined;
  }
}

/** For a value that could not be decoded: says that it may be Avro, unless it has no prefix or is JSON. */
export function avroHint(value: Uint8Array): string | undefined {
  if (afterSchemaId(value) === undefined || value.length === int64Bytes) return undefined;
  if (prefixedJson(value) !== undefined) return undefined;
  return `it may be Avro, because it has a schema registry's prefix with schema ID ${schemaIdOf(value)}`;
}

function schemaIdOf(value: Uint8Array): number {
  return new DataView(value.buffer, value.byteOffset).getInt32(1);
}

/** Returns the value without its prefix, if it has one. Throws a Mismatch if the prefix names another message. */
export function protobufPayload(value: Uint8Array, desc: DescMessage): Uint8Array {
  const rest = afterSchemaId(value);
  if (rest === undefined) return value;
  const reader = new WireReader(rest);
  const indexes = readIndexes(reader);
  if (indexes === undefined) return value;
  // A descriptor has a nested message for each map, and a serializer that works from the source text does not count those.
  const named = [true, false].map((countsMaps) => messageAt(desc.file.proto.messageType, indexes, countsMaps));
  const other = named.includes(desc.proto) ? undefined : named.find((each) => each !== undefined);
  if (other === undefined) return rest.subarray(reader.position);
  throw new Mismatch('', `has a registry prefix for the message ${other.name}, not ${desc.name}`);
}

/** The count and the indexes are zigzag varints, and a count of 0 is short for the first message. */
function readIndexes(reader: WireReader): number[] | undefined {
  try {
    const count = reader.varint() / 2;
    if (!Number.isInteger(count) || count > nestingMax) return undefined;
    const indexes = count === 0 ? [0] : Array.from({ length: count }, () => reader.varint() / 2);
    return indexes.every(Number.isInteger) ? indexes : undefined;
  } catch (error) {
    if (isDomainError(error)) return undefined;
    throw error;
  }
}

function messageAt(
  messages: readonly DescriptorProto[],
  [index = 0, ...deeper]: readonly number[],
  countsMaps: boolean,
): DescriptorProto | undefined {
  const message = messages.filter(({ options }) => countsMaps || !options?.mapEntry)[index];
  return message === undefined || deeper.length === 0 ? message : messageAt(message.nestedType, deeper, countsMaps);
}
