/**
 * Converts between the bodies of a unary Connect call and the protobuf of a raw handler, a few kilobytes in each step. The
 * protobuf library converts every piece, so the rules are its own. If a piece of a request fails, the Connect library reads
 * the whole request, so the errors are its own too.
 */
import {
  create,
  type DescField,
  type DescMessage,
  type DescMethod,
  fromJson,
  type JsonObject,
  type JsonValue,
  mergeFromBinary,
  toBinary,
  toJson,
} from '@bufbuild/protobuf';
import {
  createMethodSerializationLookup,
  limitSerialization,
  type MethodSerializationLookup,
} from '@connectrpc/connect/protocol';
import {
  DomainError,
  encodeJson,
  longJsonLength,
  SharedResponse,
  StepMeter,
  type Steps,
  WireReader,
} from '@fleetmq/shared';
import { joinPieces, messageLength, type RawMessage } from '../lane/frames.ts';
import { checkJson } from './json-check.ts';
import { eachJsonPiece, type JsonPiece } from './json-pieces.ts';
import { type MethodOptions, utf8Of } from './method-options.ts';

const fieldsPerStep = 48;
const bytesPerStep = 16 * 1024;
const unchanged = (bytes: Uint8Array): Uint8Array<ArrayBuffer> => bytes as Uint8Array<ArrayBuffer>;

export class BodyCodec {
  readonly #method: DescMethod;
  readonly #options: MethodOptions;
  readonly #library: MethodSerializationLookup<DescMessage, DescMessage>;
  readonly #checkSize: (body: Uint8Array) => Uint8Array;

  constructor(method: DescMethod, options: MethodOptions) {
    this.#method = method;
    this.#options = options;
    this.#library = createMethodSerializationLookup(method, undefined, options.jsonOptions, options);
    this.#checkSize = limitSerialization<Uint8Array>({ parse: unchanged, serialize: unchanged }, options).serialize;
  }

  /** Throws a ConnectError. */
  *decode(body: Uint8Array, isBinary: boolean): Steps<Uint8Array> {
    const decodeWhole = (bytes: Uint8Array) => toBinary(this.#method.input, this.#library.getI(isBinary).parse(bytes));
    const encoded: Uint8Array[] = [];
    try {
      if (isBinary) yield* eachBinaryPiece(body, (piece) => encoded.push(decodeWhole(piece)));
      else yield* eachJsonPiece(body, (piece) => encoded.push(this.#fromJson(piece)));
    } catch {
      return decodeWhole(body);
    }
    // Handlers expect `slice` to copy, which a Buffer's does not.
    const { buffer, byteOffset, length } = joined(encoded);
    return new Uint8Array(buffer, byteOffset, length);
  }

  /** Throws a ConnectError if the body would exceed the limit. */
  *encode(response: RawMessage, isBinary: boolean): Steps<RawMessage> {
    const body = isBinary ? response : yield* this.#toJson(response);
    return messageLength(body) <= this.#options.writeMaxBytes ? body : this.#checkSize(joinPieces(body));
  }

  #fromJson({ parts, keyCount }: JsonPiece): Uint8Array {
    const { input } = this.#method;
    const json = checkJson(input, utf8Of(this.#method).decode(joined(parts)));
    if (countKeys(json) !== keyCount) throw new DomainError('INVALID_REQUEST', 'an object has a key twice');
    return toBinary(input, fromJson(input, json, this.#options.jsonOptions));
  }

  *#toJson(response: RawMessage): Steps<RawMessage> {
    if (response instanceof SharedResponse) return response.json();
    const bytes = joinPieces(response);
    const { output } = this.#method;
    const { jsonOptions } = this.#options;
    const message = create(output);
    // For each list, the text of the items that have left the message, with a comma after each.
    const written = new Map<string, Uint8Array[]>();
    // The last item stays, which keeps the list's place among the fields.
    const writeItems = ({ localName, jsonName }: DescField): void => {
      const items = Reflect.get(message, localName) as unknown[];
      if (items.length < 2) return;
      const part = { ...create(output), [localName]: items.splice(0, items.length - 1) };
      const text = JSON.stringify((toJson(output, part, jsonOptions) as JsonObject)[jsonName]);
      written.getOrInsert(jsonName, []).push(Buffer.from(`${text.slice(1, -1)},`));
    };
    yield* eachBinaryPiece(bytes, (piece) => {
      for (const field of output.fields) if (field.fieldKind === 'list') writeItems(field);
      mergeFromBinary(output, message, piece);
    });
    const json = toJson(output, message, jsonOptions) as JsonObject;
    return written.size === 0 && bytes.length < longJsonLength
      ? Buffer.from(JSON.stringify(json))
      : stringify(json, written);
  }
}

/** Visits runs of whole fields, one in each step. */
function* eachBinaryPiece(bytes: Uint8Array, visit: (piece: Uint8Array) => void): Steps<void> {
  const reader = new WireReader(bytes);
  const meter = new StepMeter(fieldsPerStep, bytesPerStep);
  let start = 0;
  while (!reader.done) {
    const fieldStart = reader.position;
    reader.next();
    reader.skip(reader.wireType);
    if (!meter.add(reader.position - fieldStart) || reader.done) continue;
    visit(bytes.subarray(start, reader.position));
    start = reader.position;
    yield;
  }
  visit(bytes.subarray(start));
}

/** Inserts the `written` items at the start of their arrays. */
function stringify(json: JsonObject, written: ReadonlyMap<string, readonly Uint8Array[]>): Uint8Array[] {
  const members = Object.entries(json).flatMap(([name, value], index) => {
    const key = `${index === 0 ? '' : ','}${JSON.stringify(name)}:`;
    const items = written.get(name);
    const [first = new Uint8Array(), ...rest] = encodeJson(value);
    if (items === undefined) return [Buffer.from(key), first, ...rest];
    return [Buffer.from(`${key}[`), ...items, first.subarray(1), ...rest];
  });
  return [Buffer.from('{'), ...members, Buffer.from('}')];
}

function countKeys(json: JsonValue): number {
  if (typeof json !== 'object' || json === null) return 0;
  const values = Object.values(json);
  let count = Array.isArray(json) ? 0 : values.length;
  for (const value of values) count += countKeys(value);
  return count;
}

function joined(parts: readonly Uint8Array[]): Uint8Array {
  return parts.length === 1 ? (parts[0] as Uint8Array) : Buffer.concat(parts);
}
