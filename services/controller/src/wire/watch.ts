/**
 * Encodes a WatchMetadata response. All watchers receive the same events and snapshots, so these arrive already
 * encoded, and a response is a few bytes of its own around the shared pieces.
 */

import { toBinary } from '@bufbuild/protobuf';
import { type RaftPeer, RaftPeerSchema } from '@fleetmq/gen/controller/raft';
import { WatchMetadataResponseField } from '@fleetmq/gen/fields';
import { type MetadataVersion, type Term, WireWriter } from '@fleetmq/shared';

/** The protobuf field number of `events`. */
export const eventsField: number = WatchMetadataResponseField.events;

export interface WatchMessage {
  readonly version: MetadataVersion;
  /** Identifies the change that produced `version`, or is 0. */
  readonly stamp: number;
  readonly term: Term;
  readonly leaderId: number;
  /** Already encoded as fields with the number `eventsField`. */
  readonly events: readonly Uint8Array[];
  /** Empty means unchanged. */
  readonly controllers: readonly RaftPeer[];
  /** One part of a snapshot, as encoded pieces. */
  readonly snapshot?: readonly Uint8Array[];
  /** Whether more parts of the same snapshot follow. */
  readonly hasMoreParts?: boolean;
}

/** Returns the pieces that, concatenated, form a WatchMetadataResponse. */
export function encodeWatchMessage(message: WatchMessage): Uint8Array[] {
  const { version, stamp, term, leaderId, events, controllers, snapshot, hasMoreParts } = message;
  const head = new WireWriter(32);
  head.varintField(WatchMetadataResponseField.version, version);
  head.varintField(WatchMetadataResponseField.term, term);
  if (snapshot !== undefined) {
    let length = 0;
    for (const piece of snapshot) length += piece.length;
    head.bytesHeader(WatchMetadataResponseField.snapshot, length);
  }
  const tail = new WireWriter(64);
  tail.varintField(WatchMetadataResponseField.snapshotPart, hasMoreParts === true ? 1 : 0);
  tail.varintField(WatchMetadataResponseField.leaderId, leaderId);
  for (const each of controllers)
    tail.bytesField(WatchMetadataResponseField.controllers, toBinary(RaftPeerSchema, each));
  tail.varintField(WatchMetadataResponseField.versionStamp, stamp);
  return [head.finish(), ...(snapshot ?? []), ...events, tail.finish()];
}
