/**
 * Converts a protobuf message to the CEL value that `parseJson` would return for its JSON form, without writing the
 * JSON. There are two differences: a 64-bit integer is a number instead of a string, and a Timestamp is a timestamp.
 */
import { type DescField, type DescMessage, isMessage, type Message, ScalarType } from '@bufbuild/protobuf';
import { hasCustomJsonRepresentation, isWrapperDesc, type Timestamp, timestampDate } from '@bufbuild/protobuf/wkt';
import { type ProtobufCodec, protobufPayload, shortestFloat } from '@fleetmq/schema';
import { parseJson } from './json.ts';

type Convert = (value: never) => unknown;

interface FieldConverter {
  readonly name: string;
  /** Returns undefined if the field is not set. */
  readonly read: (message: Message) => unknown;
  readonly convert: Convert;
}

const unchanged: Convert = (value) => value;

/** The result throws a Mismatch for a value that does not decode. */
export function protobufDecoder(codec: ProtobufCodec): (bytes: Uint8Array) => unknown {
  const convert = new Converters(codec).ofMessage(codec.desc);
  return (bytes) => convert(codec.parse(protobufPayload(bytes, codec.desc)).message as never);
}

class Converters {
  readonly #codec: ProtobufCodec;
  readonly #messages = new Map<DescMessage, Convert>();

  constructor(codec: ProtobufCodec) {
    this.#codec = codec;
  }

  ofMessage(desc: DescMessage): Convert {
    if (desc.typeName === 'google.protobuf.Timestamp') return (time: Timestamp) => timestampDate(time);
    if (isWrapperDesc(desc)) {
      const convert = ofScalar(desc.fields[0].scalar);
      return (wrapper: { readonly value: never }) => convert(wrapper.value);
    }
    if (hasCustomJsonRepresentation(desc))
      return (message: Message) => parseJson(JSON.stringify(this.#codec.toJson(message, desc)));
    const known = this.#messages.get(desc);
    if (known !== undefined) return known;
    const fields: FieldConverter[] = [];
    // cel-js tells an object's type by its `constructor`, and assigning `__proto__` would not add a property.
    const needsMap = desc.fields.some(({ name }) => name === 'constructor' || name === '__proto__');
    const convertMessage = (message: Message): unknown => {
      const result: Record<string, unknown> = needsMap ? Object.create(null) : {};
      for (const { name, read, convert } of fields) {
        const value = read(message);
        if (value !== undefined) result[name] = convert(value as never);
      }
      return needsMap ? new Map(Object.entries(result)) : result;
    };
    this.#messages.set(desc, convertMessage);
    for (const field of desc.fields)
      fields.push({ name: field.name, read: readerOf(field), convert: this.#ofField(field) });
    return convertMessage;
  }

  #ofField(field: DescField): Convert {
    const convert = this.#ofItem(field);
    if (field.fieldKind === 'list') return convert === unchanged ? unchanged : (items: never[]) => items.map(convert);
    if (field.fieldKind !== 'map') return convert;
    return (entries: Record<string, never>) =>
      new Map(Object.entries(entries).map(([key, value]) => [key, convert(value)]));
  }

  #ofItem(field: DescField): Convert {
    if (field.enum !== undefined) {
      const { value: values } = field.enum;
      return (number: number) => values[number]?.name ?? number;
    }
    if (field.message === undefined) return ofScalar(field.scalar);
    // Protobuf-ES stores a Struct as a plain JSON object, and a wrapper as its scalar in most fields.
    if (field.message.typeName === 'google.protobuf.Struct') return (json) => parseJson(JSON.stringify(json));
    const convert = this.ofMessage(field.message);
    if (!isWrapperDesc(field.message)) return convert;
    return (value: unknown) => convert((isMessage(value) ? value : { value }) as never);
  }
}

function readerOf(field: DescField): FieldConverter['read'] {
  const { localName, oneof } = field;
  const property = (message: Message, name: string): unknown => (message as unknown as Record<string, unknown>)[name];
  if (oneof !== undefined) {
    return (message) => {
      const chosen = property(message, oneof.localName) as { readonly case?: string; readonly value?: unknown };
      return chosen.case === localName ? chosen.value : undefined;
    };
  }
  // An optional field of proto2 that is not set inherits its default from the prototype.
  return (message) => (Object.hasOwn(message, localName) ? property(message, localName) : undefined);
}

function ofScalar(type: ScalarType): Convert {
  switch (type) {
    case ScalarType.INT64:
    case ScalarType.UINT64:
    case ScalarType.SINT64:
    case ScalarType.FIXED64:
    case ScalarType.SFIXED64:
      // The option jstype=JS_STRING makes it a string.
      return (value: bigint | string) => (Number.isSafeInteger(Number(value)) ? Number(value) : BigInt(value));
    case ScalarType.FLOAT:
      return shortestFloat;
    case ScalarType.BYTES:
      return (bytes: Uint8Array) => bytes.toBase64();
    default:
      return unchanged;
  }
}
