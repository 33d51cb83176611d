/**
 * Checks that bytes have the wire layout of a message, and names the field where they do not. Protobuf-ES reads a known
 * field without looking at its wire type, so on its own it would decode a record of another type into wrong values.
 */
import { type DescField, type DescMessage, type Registry, ScalarType } from '@bufbuild/protobuf';
import { WireType } from '@bufbuild/protobuf/wire';
import { isDomainError, WireReader } from '@fleetmq/shared';
import { Mismatch } from './mismatch.ts';

/** A field that a record has and the schema does not. */
export interface UnknownField {
  /** The path of the message that has it, which is empty for the root. */
  readonly parent: string;
  readonly number: number;
  /** Whether the schema reserves the number, as it does for a field that an earlier version had. */
  readonly isReserved: boolean;
}

interface FieldLayout {
  readonly name: string;
  readonly wireType: WireType;
  readonly isPackable: boolean;
  readonly isUtf8: boolean;
  readonly child: Layout | undefined;
}

interface Layout {
  readonly fields: Map<number, FieldLayout>;
  /** Undefined for a map entry. */
  readonly desc: DescMessage | undefined;
}

/** The same as the limit of Protobuf-ES. */
const depthMax = 100;
const utf8 = new TextDecoder('utf-8', { fatal: true });
const wireTypeNames = [
  'a varint',
  'a 64-bit value',
  'a length-delimited value',
  'a group',
  'the end of a group',
  'a 32-bit value',
];

export class WireCheck {
  readonly #registry: Registry;
  readonly #layouts = new Map<DescMessage, Layout>();
  readonly #root: Layout;
  /** The names of the fields that are being read, from the root down. */
  #path: string[] = [];
  #unknown: UnknownField | undefined;
  #checksText = false;

  constructor(desc: DescMessage, registry: Registry) {
    this.#registry = registry;
    this.#root = this.#layoutOf(desc);
  }

  /**
   * Returns the first unknown field, preferring one that is not reserved, or throws a Mismatch. Strings are checked only
   * with `checksText`, because the decoder checks them too.
   */
  check(bytes: Uint8Array, checksText = false): UnknownField | undefined {
    this.#unknown = undefined;
    this.#checksText = checksText;
    try {
      this.#message(this.#root, new WireReader(bytes), 0);
      return this.#unknown;
    } catch (error) {
      const field = this.#path.filter((name) => name !== '').join('.');
      this.#path = [];
      if (error instanceof Mismatch) throw new Mismatch(field, error.reason);
      throw isDomainError(error) ? new Mismatch(field, 'is truncated or is not protobuf') : error;
    }
  }

  /** `group` is the number of the field whose end tag closes this message, or 0. */
  #message(layout: Layout | undefined, reader: WireReader, group: number): void {
    if (this.#path.length >= depthMax) throw new Mismatch('', 'is nested too deeply');
    while (!reader.done) {
      const number = reader.next();
      if (reader.wireType === WireType.EndGroup && number === group) return;
      const field = layout?.fields.get(number);
      if (field === undefined && layout?.desc !== undefined) this.#noteUnknown(layout.desc, number);
      this.#path.push(field?.name ?? '');
      this.#value(field, reader, number);
      this.#path.pop();
    }
    if (group !== 0) throw new Mismatch('', 'is truncated or is not protobuf');
  }

  #value(field: FieldLayout | undefined, reader: WireReader, number: number): void {
    const { wireType } = reader;
    const isPacked = field?.isPackable === true && wireType === WireType.LengthDelimited;
    if (field !== undefined && wireType !== field.wireType && !isPacked) {
      const found = wireTypeNames[wireType] ?? `wire type ${wireType}`;
      throw new Mismatch('', `is encoded as ${found}, but its type needs ${wireTypeNames[field.wireType]}`);
    }
    if (wireType === WireType.StartGroup) this.#message(field?.child, reader, number);
    else if (field === undefined || !(isPacked || field.child || (field.isUtf8 && this.#checksText)))
      reader.skip(wireType);
    else this.#content(field, contentOf(reader));
  }

  #content(field: FieldLayout, content: WireReader): void {
    if (field.child !== undefined) this.#message(field.child, content, 0);
    else if (field.isPackable) while (!content.done) content.skip(field.wireType);
    else {
      try {
        utf8.decode(content.bytes.subarray(content.position, content.end));
      } catch {
        throw new Mismatch('', 'is not valid UTF-8');
      }
    }
  }

  #noteUnknown(desc: DescMessage, number: number): void {
    if (this.#unknown?.isReserved === false || this.#registry.getExtensionFor(desc, number) !== undefined) return;
    const isReserved = desc.proto.reservedRange.some(({ start, end }) => number >= start && number < end);
    if (this.#unknown === undefined || !isReserved)
      this.#unknown = { parent: this.#path.join('.'), number, isReserved };
  }

  #layoutOf(desc: DescMessage): Layout {
    const known = this.#layouts.get(desc);
    if (known !== undefined) return known;
    const layout = { desc, fields: new Map<number, FieldLayout>() };
    this.#layouts.set(desc, layout);
    for (const field of desc.fields) layout.fields.set(field.number, this.#fieldLayoutOf(field));
    return layout;
  }

  #fieldLayoutOf(field: DescField): FieldLayout {
    const { name, message, scalar = ScalarType.INT32, utf8Validation } = field;
    const isGroup = 'delimitedEncoding' in field && field.delimitedEncoding;
    const value =
      message === undefined
        ? scalarLayout(name, scalar, utf8Validation)
        : messageLayout(name, this.#layoutOf(message), isGroup);
    if (field.fieldKind === 'list')
      return { ...value, isPackable: value.child === undefined && value.wireType !== WireType.LengthDelimited };
    if (field.fieldKind !== 'map') return value;
    const fields = new Map([
      [1, scalarLayout('key', field.mapKey, utf8Validation)],
      [2, { ...value, name: 'value' }],
    ]);
    return messageLayout(name, { desc: undefined, fields }, false);
  }
}

/** Steps over a length-delimited value, and returns a reader of it. */
function contentOf(reader: WireReader): WireReader {
  const length = reader.varint();
  const start = reader.position;
  if (length > reader.end - start) throw new Mismatch('', 'is truncated or is not protobuf');
  reader.position += length;
  return new WireReader(reader.bytes, start, reader.position);
}

function messageLayout(name: string, child: Layout, isGroup: boolean): FieldLayout {
  const wireType = isGroup ? WireType.StartGroup : WireType.LengthDelimited;
  return { name, wireType, isPackable: false, isUtf8: false, child };
}

function scalarLayout(name: string, type: ScalarType, validatesUtf8: boolean): FieldLayout {
  const isUtf8 = validatesUtf8 && type === ScalarType.STRING;
  return { name, wireType: wireTypeOf(type), isPackable: false, isUtf8, child: undefined };
}

function wireTypeOf(type: ScalarType): WireType {
  switch (type) {
    case ScalarType.STRING:
    case ScalarType.BYTES:
      return WireType.LengthDelimited;
    case ScalarType.DOUBLE:
    case ScalarType.FIXED64:
    case ScalarType.SFIXED64:
      return WireType.Bit64;
    case ScalarType.FLOAT:
    case ScalarType.FIXED32:
    case ScalarType.SFIXED32:
      return WireType.Bit32;
    default:
      return WireType.Varint;
  }
}
