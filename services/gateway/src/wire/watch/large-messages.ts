/**
 * Encodes a large message once for all who watch it. Otherwise a broadcast would allocate several copies for each visitor, and
 * collecting those costs far more than sending them.
 *
 * An encoding is reused only for equal bytes. It is held weakly, so it needs no share of the memory budget.
 */
import { fromBinary, toJsonString } from '@bufbuild/protobuf';
import { FeedUpdateSchema, PulledMessageSchema } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { assert, concatBytes, WireWriter } from '@fleetmq/shared';
import { LRUCache } from 'lru-cache';
import { type PlacedMessage, sizeOf, writePlacedMessage } from './placed-message.ts';

export interface SharedMessage {
  readonly source: Uint8Array;
  /** A PulledMessage. */
  readonly binary: Uint8Array;
  json?: Uint8Array;
}

/** The copies of a smaller message are cheap, because they come from pools. */
const largeBytes = 4_096;
const recent = new LRUCache<string, WeakRef<SharedMessage>>({ max: 1_024 });
const jsonOptions = { alwaysEmitImplicit: true };
/** This cannot occur inside a JSON string, whose quotes are escaped. */
const listStart = '"messages":[';
const comma = Buffer.from(',');

export function isLarge({ record }: PlacedMessage): boolean {
  return record.bytes.length >= largeBytes;
}

export function shareMessage(message: PlacedMessage, asText: boolean): SharedMessage {
  const { partition, record, appendTimeMs } = message;
  const key = [partition, record.offset, record.timestampMs, appendTimeMs, asText].join();
  const known = recent.get(key)?.deref();
  if (known !== undefined && Buffer.compare(known.source, record.bytes) === 0) return known;
  const binary = writePlacedMessage(new WireWriter(sizeOf(message)), message, asText).finish();
  const shared = { source: record.bytes, binary };
  recent.set(key, new WeakRef(shared));
  return shared;
}

/** Returns the JSON of a WatchResponse with one update. `otherFields` encode a FeedUpdate without messages. */
export function responseJson(messages: readonly SharedMessage[], otherFields: readonly Uint8Array[]): Uint8Array[] {
  const update = toJsonString(FeedUpdateSchema, fromBinary(FeedUpdateSchema, concatBytes(otherFields)), jsonOptions);
  const [before, after] = update.split(listStart);
  assert(after !== undefined, 'the JSON of an update has its empty list of messages');
  const items = messages.flatMap((message) => [comma, jsonOf(message)]).slice(1);
  return [Buffer.from(`{"updates":[${before}${listStart}`), ...items, Buffer.from(`${after}]}`)];
}

function jsonOf(shared: SharedMessage): Uint8Array {
  if (shared.json !== undefined) return shared.json;
  const message = fromBinary(PulledMessageSchema, shared.binary);
  shared.json = Buffer.from(toJsonString(PulledMessageSchema, message, jsonOptions));
  return shared.json;
}
