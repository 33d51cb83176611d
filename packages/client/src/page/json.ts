/** The JSON form of the generated messages (https://protobuf.dev/programming-guides/json), without the protobuf runtime. */
import type { Duration, Timestamp } from '@bufbuild/protobuf/wkt';
import { fromLatin1, toLatin1 } from '@fleetmq/shared/internal';

/** A message in which every field may be absent. An enum is typed as a number, but JSON has its name. */
export type Json<Value> = Value extends bigint | Uint8Array | Duration | Timestamp
  ? string
  : Value extends readonly (infer Item)[]
    ? readonly Json<Item>[]
    : Value extends { readonly $typeName: string }
      ? { readonly [Name in Exclude<keyof Value, `$${string}`>]?: Json<Value[Name]> | undefined }
      : Value;

export function toBase64(bytes: Uint8Array): string {
  return btoa(toLatin1(bytes));
}

export function fromBase64(text = ''): Uint8Array {
  return fromLatin1(atob(text));
}

export function toDurationText(ms: number): string {
  return `${(Math.ceil(ms) / 1000).toFixed(3)}s`;
}

/** Returns 0 for an absent time. */
export function timeOf(timestamp: string | undefined): number {
  return timestamp === undefined ? 0 : Date.parse(timestamp);
}
