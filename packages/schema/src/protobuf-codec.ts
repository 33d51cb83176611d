/**
 * Converts the values of a protobuf topic between the wire format and canonical JSON
 * (https://protobuf.dev/programming-guides/json). The JSON has the field names of the .proto file, which are also the
 * names in queries, and includes the fields that have their default value.
 */
import {
  type DescMessage,
  fromBinary,
  fromJsonString,
  type JsonValue,
  type JsonWriteOptions,
  type Message,
  type Registry,
  ScalarType,
  toBinary,
  toJson,
} from '@bufbuild/protobuf';
import { isReflectMessage, type ReflectMessage, reflect } from '@bufbuild/protobuf/reflect';
import type { SchemaDefinition } from './definition.ts';
import { containsAny, loadMessageType, reachableMessages } from './descriptors.ts';
import { exactJson, throwIfBadTime } from './exact-json.ts';
import { Mismatch } from './mismatch.ts';
import { boxUnknownPayloads, restoreTypeUrls, withBox } from './unknown-payloads.ts';
import { type UnknownField, WireCheck } from './wire-check.ts';

export interface ParsedValue {
  readonly message: Message;
  readonly unknownField: UnknownField | undefined;
}

export class ProtobufCodec {
  readonly desc: DescMessage;
  readonly registry: Registry;
  readonly #wire: WireCheck;
  readonly #jsonOptions: Partial<JsonWriteOptions>;
  readonly #hasFloats: boolean;
  readonly #hasAny: boolean;

  /** Throws INVALID_REQUEST for an invalid definition. */
  constructor(definition: Omit<SchemaDefinition, 'format'>) {
    const { desc, registry } = loadMessageType(definition);
    this.desc = desc;
    this.registry = registry;
    this.#wire = new WireCheck(desc, registry);
    this.#jsonOptions = { registry: withBox(registry), useProtoFieldName: true, alwaysEmitImplicit: true };
    this.#hasAny = containsAny(desc);
    this.#hasFloats = [...reachableMessages(desc)].some(({ fields }) =>
      fields.some(({ scalar }) => scalar === ScalarType.FLOAT),
    );
  }

  /** Throws a Mismatch. The message may share memory with `bytes`. */
  parse(bytes: Uint8Array): ParsedValue {
    const unknownField = this.#checkWire(bytes);
    try {
      return { message: fromBinary(this.desc, bytes), unknownField };
    } catch (error) {
      this.#wire.check(bytes, true);
      throw new Mismatch('', `is not a valid ${this.desc.typeName}: ${(error as Error).message}`);
    }
  }

  /**
   * Converts a parsed message, or a message within one. Throws a Mismatch for what JSON cannot represent, such as a
   * timestamp after the year 9999. An Any whose type the schema lacks has its bytes in `value`, as base64.
   */
  toJson(message: Message, desc: DescMessage = this.desc): JsonValue {
    try {
      if (this.#hasFloats) shortenFloats(reflect(desc, message));
      const isBoxed = this.#hasAny && boxUnknownPayloads(reflect(desc, message), this.registry);
      const json = toJson(desc, message, this.#jsonOptions);
      return isBoxed ? restoreTypeUrls(json) : json;
    } catch (error) {
      throw new Mismatch('', `has no JSON form: ${(error as Error).message}`);
    }
  }

  /**
   * Encodes JSON text, whose fields may have their .proto names or their JSON names. A 64-bit integer is exact even if
   * it is written as a number. Throws a Mismatch.
   */
  encode(json: string): Uint8Array {
    const { desc, registry } = this;
    try {
      return toBinary(desc, fromJsonString(desc, exactJson(desc, registry, json), { registry }));
    } catch (error) {
      if (error instanceof Mismatch) throw error;
      throwIfBadTime(desc, registry, json);
      const reason = (error as Error).message
        .replace(/^cannot decode (?:message |field )?(\S+) from JSON/, '$1')
        .replace(/expected bigint \((\w+)\): (.*) out of range$/, '$2 is not a valid $1');
      throw new Mismatch('', `does not match the schema: ${reason.slice(0, 500)}`);
    }
  }

  #checkWire(bytes: Uint8Array): UnknownField | undefined {
    try {
      return this.#wire.check(bytes);
    } catch (error) {
      const text = String.fromCharCode(...bytes.subarray(0, 16));
      if (/^\{\s*["}]/.test(text)) throw new Mismatch('', 'looks like JSON, but the schema is protobuf');
      if (bytes[0] === 0)
        throw new Mismatch('', "is not protobuf: it starts with a zero byte, as Confluent's prefix does");
      throw error;
    }
  }
}

/** Returns the shortest decimal that identifies a 32-bit float, such as 9.99 for 9.989999771118164. */
export function shortestFloat(value: number): number {
  for (let digits = 6; digits < 9; digits++) {
    const short = Number(value.toPrecision(digits));
    if (Math.fround(short) === value) return short || value;
  }
  return Number(value.toPrecision(9));
}

function shortenFloats(message: ReflectMessage): void {
  for (const field of message.fields) {
    if (!message.isSet(field) || (field.scalar !== ScalarType.FLOAT && field.message === undefined)) continue;
    const visit = (value: unknown, replace: (short: number) => void): void => {
      if (isReflectMessage(value)) shortenFloats(value);
      // The largest floats round to a decimal that is out of their range.
      else if (Math.abs(value as number) < 1e38) replace(shortestFloat(value as number));
    };
    if (field.fieldKind === 'list' || field.fieldKind === 'map') {
      const items = message.get(field) as {
        entries(): Iterable<[unknown, unknown]>;
        set(key: unknown, value: unknown): unknown;
      };
      for (const [key, value] of items.entries()) visit(value, (short) => items.set(key, short));
    } else visit(message.get(field), (short) => message.set(field, short));
  }
}
