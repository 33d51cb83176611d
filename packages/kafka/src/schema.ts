/**
 * Describes Kafka's messages to the codec. `gen/messages.ts` holds the descriptions, which `npm run generate:kafka`
 * derives from Kafka's message specifications.
 *
 * Source: https://kafka.apache.org/protocol
 */

export type Primitive = 'bool' | 'int8' | 'int16' | 'int32' | 'int64' | 'uuid' | 'string' | 'bytes';

export interface Field {
  readonly name: string;
  /** A list of fields is a nested structure. */
  readonly type: Primitive | readonly Field[];
  readonly isArray?: true;
  /** The first and the last version that have the field. By default, all do. */
  readonly since?: number;
  readonly until?: number;
  /** The first version in which the field may be null. */
  readonly nullableSince?: number;
  /** Present for a tagged field (KIP-482), which is sent only if it has a value. */
  readonly tag?: number;
  /** The value in versions without the field. By default it is zero or empty. */
  readonly default?: boolean | number | bigint | string | null;
}

export interface Message<Value> {
  readonly fields: readonly Field[];
  /** The first version with compact lengths and tagged fields (KIP-482). */
  readonly flexibleSince: number;
  /** Never set. It carries the type of the decoded message. */
  readonly value?: Value;
}

export interface Api<Request = unknown, Response = unknown> {
  readonly name: string;
  readonly key: number;
  /** The range of versions that FleetMQ serves. */
  readonly minVersion: number;
  readonly maxVersion: number;
  readonly request: Message<Request>;
  readonly response: Message<Response>;
}

/** A message to encode. Fields that are left out get their defaults. */
export type Init<Value> = Value extends Uint8Array
  ? Value
  : Value extends readonly (infer Item)[]
    ? readonly Init<Item>[]
    : Value extends object
      ? { readonly [Key in keyof Value]?: Init<Value[Key]> | undefined }
      : Value;

/** A UUID is 32 hexadecimal digits, like a topic ID. This one means "none". */
export const noUuid: string = '0'.repeat(32);

const zeroes = {
  bool: false,
  int8: 0,
  int16: 0,
  int32: 0,
  int64: 0n,
  uuid: noUuid,
  string: '',
  bytes: new Uint8Array(0),
} as const satisfies Record<Primitive, unknown>;

export function defaultOf(field: Field): unknown {
  if (field.default !== undefined) return field.default;
  if (field.isArray) return [];
  return typeof field.type === 'string' ? zeroes[field.type] : {};
}

export function isInVersion({ since = 0, until = Number.POSITIVE_INFINITY }: Field, version: number): boolean {
  return version >= since && version <= until;
}

export function isNullable({ nullableSince = Number.POSITIVE_INFINITY }: Field, version: number): boolean {
  return version >= nullableSince;
}

/** Such a structure follows a byte that is negative for null (KIP-893). */
export function isNullableStruct(field: Field, version: number): boolean {
  return typeof field.type !== 'string' && !field.isArray && isNullable(field, version);
}
