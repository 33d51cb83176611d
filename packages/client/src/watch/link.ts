/**
 * How views, presence and job streams reach a gateway's MessageService. The page's client has a link that speaks JSON, and the full
 * client has one that speaks protobuf. Converting every message would be slow, so this file reads a field in either form.
 */
import type { Duration, Timestamp } from '@bufbuild/protobuf/wkt';
import type {
  HistoryRequest,
  HistoryResponse,
  PulledMessage,
  SetPresenceRequest,
  UpdateWatchRequest,
  WatchRequest,
  WatchResponse,
} from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { type DomainError, fromLatin1 } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import type { ServerStreamCall } from '../rpc/channel.ts';
import { durationMs } from '../rpc/errors.ts';
import type { Denials } from '../rpc/ports.ts';

/**
 * A generated message, or its JSON (https://protobuf.dev/programming-guides/json), in which every field may be absent. An enum is
 * typed as a number, but has its name, as in JSON.
 */
export type Wire<Value> = Value extends Duration | Timestamp
  ? Omit<Value, `$${string}`> | string
  : Value extends bigint | Uint8Array
    ? Value | string
    : Value extends readonly (infer Item)[]
      ? readonly Wire<Item>[]
      : Value extends { readonly $typeName: string }
        ? { readonly [Name in Exclude<keyof Value, `$${string}`>]?: Wire<Value[Name]> | undefined }
        : Value;

export interface LiveMethods {
  readonly History: [HistoryRequest, HistoryResponse];
  readonly SetPresence: [SetPresenceRequest, object];
}

/** Its calls add the client's token, and throw only DomainErrors. */
export interface Link {
  /** Aborts when the client is closed. */
  readonly closing: AbortSignal;
  /** Whether to request values as text, which costs the gateway much less than JSON's base64. */
  readonly asText: boolean;
  readonly denials: Denials | undefined;
  duration(ms: number): Wire<Duration>;
  /** Retries until its timeout. `build` runs for each attempt. */
  call<Name extends keyof LiveMethods>(
    name: Name,
    build: () => Wire<LiveMethods[Name][0]>,
    bounds: CallBounds,
  ): Promise<Wire<LiveMethods[Name][1]>>;
  /** Makes one attempt, as `updateWatch` does. */
  watch(request: Wire<WatchRequest>, call: ServerStreamCall): AsyncIterable<Wire<WatchResponse>>;
  updateWatch(request: Wire<UpdateWatchRequest>, timeoutMs: number, signal: AbortSignal): Promise<unknown>;
  /** Waits before retry number `attempt`. It resolves early if the signal aborts. */
  backOff(attempt: number, error: DomainError, signal: AbortSignal): Promise<void>;
  /** Whether another stream would have to take turns with those of other tabs. */
  isCrowded(): boolean;
  /** Whether a view of this many keys may take its first records from its feed, which saves a call. Default: never. */
  feedsFirstPage?(keyCount: number): boolean;
}

const encoder = new TextEncoder();

/** The result is a copy, so that it does not keep its whole response in memory. */
export function toBytes(field: Wire<Uint8Array> = ''): Uint8Array {
  return typeof field === 'string' ? fromLatin1(atob(field)) : new Uint8Array(field);
}

export function bytesOf({ text, data }: Pick<Wire<PulledMessage>, 'text' | 'data'>): Uint8Array {
  return text ? encoder.encode(text) : toBytes(data);
}

/** Returns 0 for an absent time. */
export function timeOf(timestamp: Wire<Timestamp> | undefined): number {
  if (timestamp === undefined) return 0;
  return typeof timestamp === 'string' ? Date.parse(timestamp) : durationMs(timestamp);
}
