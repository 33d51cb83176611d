/** The JSON form of the generated messages (https://protobuf.dev/programming-guides/json), without the protobuf runtime. */
import type { Duration, Timestamp } from '@bufbuild/protobuf/wkt';
import type { PulledMessage } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { fromLatin1, toLatin1 } from '@fleetmq/shared';

/** A message in which every field may be absent. An enum is typed as a number, but JSON has its name. */
export type Json<Value> = Value extends bigint | Uint8Array | Duration | Timestamp
  ? string
  : Value extends readonly (infer Item)[]
    ? readonly Json<Item>[]
    : Value extends { readonly $typeName: string }
      ? { readonly [Name in Exclude<keyof Value, `$${string}`>]?: Json<Value[Name]> | undefined }
      : Value;

const encoder = new TextEncoder();

export function toBase64(bytes: Uint8Array): string {
  return btoa(toLatin1(bytes));
}

export function fromBase64(text = ''): Uint8Array {
  return fromLatin1(atob(text));
}

/** The page asks for values as text, which costs the gateway much less than base64, and gets `data` for the others. */
export function bytesOf({ text, data }: Pick<Json<PulledMessage>, 'text' | 'data'>): Uint8Array {
  return text ? encoder.encode(text) : fromBase64(data);
}

export function toDurationText(ms: number): string {
  return `${(Math.ceil(ms) / 1000).toFixed(3)}s`;
}

/** Returns 0 for an absent time. */
export function timeOf(timestamp: string | undefined): number {
  return timestamp === undefined ? 0 : Date.parse(timestamp);
}
