/**
 * Reads and writes protobuf messages field by field, without message classes. It serves the hot calls, whose record
 * bytes stay in place, and servers that need a few fields of a message that they forward. Use a table of field readers
 * to read a whole message, or a visitor to read a small part.
 *
 * Known fields are read strictly: a wrong wire type, an out-of-range number or invalid UTF-8 is INVALID_REQUEST.
 * Unknown fields are skipped. If a field appears twice, the last value wins, as protobuf specifies.
 *
 * Wire format: https://protobuf.dev/programming-guides/encoding
 */

import type { Field } from '@fleetmq/gen/fields';
import { DomainError } from '../errors/errors.ts';
import { type WireReader, type WireWriter, wireBytes, wireVarint } from './bytes.ts';

/**
 * Visits one field. The reader is at its value, and `start` is the position of its tag. The visitor must read either
 * the whole value or nothing, in which case the value is skipped.
 */
export type FieldVisitor = (field: number, reader: WireReader, start: number) => void;

/** Calls `visit` for each field of a message in order. Throws INVALID_REQUEST for malformed protobuf. */
export function visitFields(reader: WireReader, visit: FieldVisitor): void {
  while (reader.position < reader.end) {
    const start = reader.position;
    const field = reader.next();
    const value = reader.position;
    visit(field, reader, start);
    // Every value has at least one byte, so an unchanged position means that the visitor read nothing.
    if (reader.position === value) reader.skip(reader.wireType);
  }
}

/** Reads the whole value of one field into `message`. */
export type FieldReader<Message> = (reader: WireReader, message: Message) => void;

/** A message's field readers by field number. Other fields are skipped. */
export type FieldTable<Message> = Readonly<Record<number, FieldReader<Message>>>;

/** Reads all fields into `message`, which holds the defaults, and returns it. Throws INVALID_REQUEST for bad input. */
export function readFields<Message>(reader: WireReader, table: FieldTable<Message>, message: Message): Message {
  while (reader.position < reader.end) readField(reader, reader.next(), table, message);
  return message;
}

/** Reads the field that `reader.next()` returned. */
export function readField<Message>(
  reader: WireReader,
  field: number,
  table: FieldTable<Message>,
  message: Message,
): void {
  const read = table[field];
  if (read === undefined) reader.skip(reader.wireType);
  else read(reader, message);
}

/** Creates a reader that stores a field in a property. `name` is the field's name in error messages. */
export function property<Message, Key extends keyof Message>(
  key: Key,
  name: string,
  read: (reader: WireReader, name: string) => Message[Key],
): FieldReader<Message> {
  return (reader, message) => {
    message[key] = read(reader, name);
  };
}

// Keep a byte order mark, so that two different names never decode to the same string.
const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Reads a string field of at most `bytesMax` bytes of UTF-8. */
export function readText(reader: WireReader, name: string, bytesMax: number): string {
  const bytes = readBytes(reader, name);
  if (bytes.length > bytesMax) {
    throw new DomainError('INVALID_REQUEST', `${name} is too long: ${bytes.length} bytes (limit ${bytesMax})`);
  }
  try {
    return utf8.decode(bytes);
  } catch (error) {
    throw new DomainError('INVALID_REQUEST', `${name} is not UTF-8`, { cause: error });
  }
}

/** Binds `readText` to a size limit, for use in tables. */
export function text(bytesMax: number): (reader: WireReader, name: string) => string {
  return (reader, name) => readText(reader, name, bytesMax);
}

/** Reads a bytes or message field as a view. */
export function readBytes(reader: WireReader, name: string): Uint8Array {
  assertWireType(reader, wireBytes, name);
  return reader.view();
}

/** Reads a message field as a new reader over the same memory. */
export function readMessage(reader: WireReader, name: string): WireReader {
  assertWireType(reader, wireBytes, name);
  return reader.message();
}

/** Reads a uint32 or enum field. */
export function readUint32(reader: WireReader, name: string): number {
  const value = readUint53(reader, name);
  if (value > 0xffff_ffff) throw new DomainError('INVALID_REQUEST', `${name} ${value} does not fit 32 bits`);
  return value;
}

/** Reads a uint64 field that must be a safe integer. */
export function readUint53(reader: WireReader, name: string): number {
  assertWireType(reader, wireVarint, name);
  return reader.varint();
}

export function readUint64(reader: WireReader, name: string): bigint {
  assertWireType(reader, wireVarint, name);
  return reader.varint64();
}

export function readBool(reader: WireReader, name: string): boolean {
  return readUint64(reader, name) !== 0n;
}

/** Throws INVALID_REQUEST if the current field has a different wire type. */
export function assertWireType(reader: WireReader, expected: number, name: string): void {
  if (reader.wireType === expected) return;
  throw new DomainError('INVALID_REQUEST', `${name} has wire type ${reader.wireType}, expected ${expected}`);
}

/** Writes a string field unless it is empty. */
export function writeText(writer: WireWriter, field: Field<number, 'bytes'>, value: string): WireWriter {
  return value === '' ? writer : writer.textField(field, value);
}

export function writeBool(writer: WireWriter, field: Field<number, 'varint'>, value: boolean): WireWriter {
  return value ? writer.varintField(field, 1) : writer;
}
