/**
 * Decodes snapshots. Partitions make up most of a snapshot, so they are read field by field without allocating a
 * message for each, and they share their common values (topic IDs and replica lists). Everything else is decoded
 * through messages. The results, and the inputs that are rejected, are the same as with `snapshotFromProto`.
 */

import { fromBinary } from '@bufbuild/protobuf';
import { UncleanElectionSchema } from '@fleetmq/gen/common/metadata';
import {
  type MetadataSnapshot,
  MetadataSnapshotSchema,
  PartitionMoveSchema,
} from '@fleetmq/gen/controller/metadata_log';
import { RemoteLogStateSchema } from '@fleetmq/gen/controller/remote_log';
import { MetadataSnapshotField, PartitionMetadataField, PartitionStateField } from '@fleetmq/gen/fields';
import type {
  MetadataSnapshotImage,
  PartitionImage,
  PartitionMove,
  RemoteLog,
  UncleanElection,
} from '@fleetmq/metadata';
import {
  type BrokerId,
  DomainError,
  equalBytes,
  type FieldTable,
  type LeaderEpoch,
  type PartitionEpoch,
  type PartitionId,
  property,
  readBytes,
  readFields,
  readMessage,
  readUint32,
  type TopicId,
  visitFields,
  WireReader,
  WireWriter,
} from '@fleetmq/shared';
import { snapshotFromProto } from './log.ts';
import { remoteLogFromProto } from './remote-log.ts';
import { brokerIdFromProto, moveFromProto, topicIdFromProto, uncleanElectionFromProto } from './values.ts';

/** A key built from up to this many bytes is still a safe integer. */
const sharedBytesMax = 6;
const noBytes: Uint8Array = new Uint8Array(0);

export interface DecodedSnapshot {
  readonly snapshot: MetadataSnapshotImage;
  /** The decoded message, without its partitions. */
  readonly message: MetadataSnapshot;
}

/** Throws INVALID_REQUEST if the bytes are not a valid snapshot. */
export function decodeSnapshot(bytes: Uint8Array): DecodedSnapshot {
  const partitions: PartitionImage[] = [];
  const shared = new Shared();
  const rest = new WireWriter(64 * 1024);
  visitFields(new WireReader(bytes), (field, reader, start) => {
    if (field === MetadataSnapshotField.partitions) {
      partitions.push(readPartition(readMessage(reader, 'partitions'), shared));
      return;
    }
    reader.skip(reader.wireType);
    rest.raw(bytes.subarray(start, reader.position));
  });
  const message = fromBinary(MetadataSnapshotSchema, rest.finish());
  return { message, snapshot: { ...snapshotFromProto(message), partitions } };
}

/** Interns the values that occur many times in one snapshot. */
class Shared {
  /** Keyed by the list's bytes, read as one number. */
  readonly #replicas = new Map<number, readonly BrokerId[]>();
  #topicIdBytes: Uint8Array | undefined;
  #topicId = '' as TopicId;

  /** A topic's partitions are consecutive, so it is enough to cache the last ID. */
  topicId(bytes: Uint8Array): TopicId {
    if (this.#topicIdBytes === undefined || !equalBytes(bytes, this.#topicIdBytes)) {
      this.#topicId = topicIdFromProto(String.fromCharCode(...bytes.subarray(0, 64)));
      this.#topicIdBytes = bytes;
    }
    return this.#topicId;
  }

  replicas(bytes: Uint8Array): readonly BrokerId[] {
    if (bytes.length > sharedBytesMax) return readReplicas(bytes);
    let key = 1;
    for (const byte of bytes) key = key * 256 + byte;
    let replicas = this.#replicas.get(key);
    if (replicas === undefined) {
      replicas = readReplicas(bytes);
      this.#replicas.set(key, replicas);
    }
    return replicas;
  }
}

function readReplicas(bytes: Uint8Array): readonly BrokerId[] {
  const replicas: BrokerId[] = [];
  for (const reader = new WireReader(bytes); !reader.done;) replicas.push(brokerIdFromProto(reader.varint()));
  return replicas;
}

interface PartitionFields {
  partition: number;
  leaderId: number;
  leaderEpoch: number;
  replicas: Uint8Array;
  inSyncReplicas: Uint8Array;
  partitionEpoch: number;
  eligibleReplicas: Uint8Array;
  uncleanElection: UncleanElection | undefined;
}

/** The fields of PartitionMetadata. The adding and removing replicas are skipped, because the move implies them. */
const partitionFields: FieldTable<PartitionFields> = {
  [PartitionMetadataField.partition]: property('partition', 'partition', readUint32),
  [PartitionMetadataField.leaderId]: property('leaderId', 'leader_id', readUint32),
  [PartitionMetadataField.leaderEpoch]: property('leaderEpoch', 'leader_epoch', readUint32),
  [PartitionMetadataField.replicas]: property('replicas', 'replicas', readBytes),
  [PartitionMetadataField.inSyncReplicas]: property('inSyncReplicas', 'in_sync_replicas', readBytes),
  [PartitionMetadataField.partitionEpoch]: property('partitionEpoch', 'partition_epoch', readUint32),
  [PartitionMetadataField.eligibleReplicas]: property('eligibleReplicas', 'eligible_replicas', readBytes),
  [PartitionMetadataField.uncleanElection]: property('uncleanElection', 'unclean_election', (reader, name) =>
    uncleanElectionFromProto(fromBinary(UncleanElectionSchema, readBytes(reader, name))),
  ),
};

function readPartition(state: WireReader, shared: Shared): PartitionImage {
  let topicId: Uint8Array = noBytes;
  let fields: PartitionFields | undefined;
  let move: PartitionMove | undefined;
  let remote: RemoteLog | undefined;
  while (!state.done) {
    const field = state.next();
    if (field === PartitionStateField.topicId) topicId = readBytes(state, 'topic_id');
    else if (field === PartitionStateField.partition)
      fields = readFields(readMessage(state, 'partition'), partitionFields, noPartition());
    else if (field === PartitionStateField.move)
      move = moveFromProto(fromBinary(PartitionMoveSchema, readBytes(state, 'move')));
    else if (field === PartitionStateField.remote)
      remote = remoteLogFromProto(fromBinary(RemoteLogStateSchema, readBytes(state, 'remote')));
    else state.skip(state.wireType);
  }
  if (fields === undefined) throw new DomainError('INVALID_REQUEST', 'a partition state has no partition');
  return {
    topicId: shared.topicId(topicId),
    partition: fields.partition as PartitionId,
    leaderId: fields.leaderId as BrokerId,
    leaderEpoch: fields.leaderEpoch as LeaderEpoch,
    replicas: shared.replicas(fields.replicas),
    inSyncReplicas: shared.replicas(fields.inSyncReplicas),
    partitionEpoch: fields.partitionEpoch as PartitionEpoch,
    ...(fields.eligibleReplicas.length === 0 ? {} : { eligibleReplicas: shared.replicas(fields.eligibleReplicas) }),
    ...(fields.uncleanElection && { uncleanElection: fields.uncleanElection }),
    ...(move === undefined ? {} : { move }),
    ...(remote && { remote }),
  };
}

function noPartition(): PartitionFields {
  return {
    partition: 0,
    leaderId: 0,
    leaderEpoch: 0,
    replicas: noBytes,
    inSyncReplicas: noBytes,
    partitionEpoch: 0,
    eligibleReplicas: noBytes,
    uncleanElection: undefined,
  };
}
