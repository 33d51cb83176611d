/**
 * Converts keys and values to bytes and back, and reads headers. `null` never reaches a codec: a null value is a tombstone, and a null key
 * is no key. The built-in codecs refuse a value that they could not store as given.
 */

import { type DescMessage, fromBinary, type MessageShape, toBinary } from '@bufbuild/protobuf';
import type { RecordHeader } from '@fleetmq/record';
import { DomainError, isWellFormed } from '@fleetmq/shared';
import { show } from '../options/check-options.ts';
import { findJsonFault } from './json-check.ts';

/** A codec for keys or values. An error from `decode` is thrown when the record's field is read. Kafka: `Serde`. */
export interface Serde<Value> {
  /** Returns the bytes to store for a key or a value. */
  encode(value: Value): Uint8Array;
  /** Returns the key or value that the bytes hold, and throws if they are invalid. */
  decode(bytes: Uint8Array): Value;
}

const encoder = new TextEncoder();
const decoder = new TextDecoder();
/** Keeps a leading U+FEFF, which is part of the string that was sent. */
const exactDecoder = new TextDecoder('utf-8', { ignoreBOM: true });
const strictDecoder = /* @__PURE__ */ new TextDecoder('utf-8', { ignoreBOM: true, fatal: true });

/** Also true for bytes from another realm, such as a Buffer under jsdom, for which `instanceof` fails. */
export function isBytes(value: unknown): value is Uint8Array {
  if (value instanceof Uint8Array) return true;
  return ArrayBuffer.isView(value) && (value as Uint8Array)[Symbol.toStringTag] === 'Uint8Array';
}

/**
 * Encodes as UTF-8, which would replace a lone surrogate with U+FFFD. `header` names the header that has this value.
 */
export function encodeText(text: string, header?: string): Uint8Array {
  if (isWellFormed(text)) return encodeShortAscii(text) ?? encoder.encode(text);
  const what = header === undefined ? 'the string' : `header ${header}`;
  const index = text.search(/\p{Surrogate}/u);
  throw new DomainError('INVALID_REQUEST', `${what} has a lone surrogate at index ${index}, which UTF-8 cannot encode`);
}

/**
 * V8 keeps typed arrays of up to 64 bytes on its heap, which is much cheaper than the buffer that `TextEncoder`
 * allocates.
 */
function encodeShortAscii(text: string): Uint8Array | undefined {
  if (text.length > 64) return undefined;
  const encoded = new Uint8Array(text.length);
  for (let index = 0; index < text.length; index++) {
    const code = text.charCodeAt(index);
    if (code > 0x7f) return undefined;
    encoded[index] = code;
  }
  return encoded;
}

export const bytesSerde: Serde<Uint8Array> = { encode: (value) => value, decode: (value) => value };

export const stringSerde: Serde<string> = {
  encode(value) {
    if (typeof value === 'string') return encodeText(value);
    throw new DomainError('INVALID_REQUEST', `codec.string was given ${show(value)}, expected a string`);
  },
  decode: (value) => exactDecoder.decode(value),
};

const json: Serde<unknown> = {
  encode(value) {
    const fault = findJsonFault(value);
    if (fault !== undefined && fault.path !== '') {
      throw new DomainError('INVALID_REQUEST', `JSON cannot represent ${fault.path}, which is ${fault.found}`);
    }
    const text: string | undefined = fault === undefined ? JSON.stringify(value) : undefined;
    if (text !== undefined) return encoder.encode(text);
    const advice = value === undefined ? ': send null for a tombstone' : '';
    throw new DomainError('INVALID_REQUEST', `JSON cannot represent ${fault?.found ?? show(value)}${advice}`);
  },
  decode: (value) => JSON.parse(decoder.decode(value)),
};

/**
 * Returns `received` instead of `encoded` if the codec is `codec.json()` and both decode to the same value. Decoding
 * rounds numbers such as 9007199254740993, so only the received text is exact.
 */
export function preferReceived(
  serde: Serde<unknown>,
  encoded: Uint8Array,
  received: Uint8Array | undefined,
): Uint8Array {
  if (serde.encode !== json.encode || received === undefined) return encoded;
  try {
    const [before, now] = [strictDecoder.decode(received), decoder.decode(encoded)];
    return before !== now && decoder.decode(json.encode(JSON.parse(before))) === now ? received : encoded;
  } catch {
    return encoded; // The record was not JSON, so its value has been replaced.
  }
}

export function jsonSerde<Value>(): Serde<Value> {
  return { ...json } as Serde<Value>;
}

/** The results of `codec.protobuf()`, whose errors never come from the application's code. */
export const protobufSerdes: WeakSet<object> = /* @__PURE__ */ new WeakSet();

function protobuf<Schema extends DescMessage>(schema: Schema): Serde<MessageShape<Schema>> {
  const serde: Serde<MessageShape<Schema>> = {
    encode(value) {
      const { $typeName = schema.typeName } = value as Partial<MessageShape<Schema>>;
      if ($typeName === schema.typeName) return toBinary(schema, value);
      throw new DomainError('INVALID_REQUEST', `the message is a ${$typeName}, expected a ${schema.typeName}`);
    },
    decode: (value) => fromBinary(schema, value),
  };
  protobufSerdes.add(serde);
  return serde;
}

/**
 * The built-in codecs, for the `key` and `value` options of producers and consumers.
 *
 * @example
 * const producer = client.producer({ key: codec.string, value: codec.json<Order>() });
 */
export const codec: {
  /** Passes bytes through unchanged. */
  readonly bytes: Serde<Uint8Array>;
  /** UTF-8. Encoding throws INVALID_REQUEST for a lone surrogate, and decoding replaces invalid bytes with U+FFFD. */
  readonly string: Serde<string>;
  /**
   * JSON in UTF-8. Encoding throws INVALID_REQUEST for what JSON cannot represent, such as NaN, a bigint, a Map or a
   * Uint8Array. `toJSON` is honored, so a Date becomes a string, and undefined properties are omitted.
   */
  readonly json: <Value>() => Serde<Value>;
  /** One binary protobuf message, given its Protobuf-ES schema. */
  readonly protobuf: <Schema extends DescMessage>(schema: Schema) => Serde<MessageShape<Schema>>;
} = { bytes: bytesSerde, string: stringSerde, json: jsonSerde, protobuf };

/** For a job's result: JSON, and no bytes for a handler that returns nothing. */
export const defaultResultSerde: Serde<unknown> = {
  encode: (value) => (value === undefined ? new Uint8Array(0) : json.encode(value)),
  decode: (bytes) => (bytes.length === 0 ? undefined : json.decode(bytes)),
};

/** What a producer accepts without a codec: bytes, or a string that is encoded as UTF-8. */
export type Plain = Uint8Array | string;

export const plainSerde: Serde<Plain> = {
  encode(value) {
    if (typeof value === 'string') return encodeText(value);
    if (isBytes(value)) return value;
    throw new DomainError(
      'INVALID_REQUEST',
      `${show(value)} is neither a Uint8Array nor a string: set the key or value option to a codec, such as codec.json()`,
    );
  },
  decode: (value) => value,
};

/**
 * Returns the value of the last header with this name, or undefined if there is none. Names are case-sensitive.
 * Kafka: `lastHeader`.
 */
export function headerBytes(
  record: { readonly headers: readonly RecordHeader[] },
  name: string,
): Uint8Array | undefined {
  return record.headers.findLast(({ key }) => key === name)?.value;
}

/**
 * Like `headerBytes`, but decodes the value as UTF-8, as `codec.string` does. Invalid bytes become U+FFFD.
 *
 * @example
 * for await (const record of consumer) console.log(headerText(record, 'dead-letter.error'));
 */
export function headerText(record: { readonly headers: readonly RecordHeader[] }, name: string): string | undefined {
  const bytes = headerBytes(record, name);
  return bytes && stringSerde.decode(bytes);
}
