/**
 * Encodes partitions without allocating a message for each, because they make up most of every snapshot and of the
 * events when a broker joins or leaves. The bytes equal the protobuf encoding of `partitionStateMessage`. The rare
 * partition that is tiered, is being reassigned, has eligible replicas or had an unclean election is encoded through
 * that message.
 */

import { toBinary } from '@bufbuild/protobuf';
import { PartitionStateSchema } from '@fleetmq/gen/controller/metadata_log';
import { MetadataEventField, PartitionMetadataField, PartitionStateField } from '@fleetmq/gen/fields';
import type { PartitionImage } from '@fleetmq/metadata';
import { type BrokerId, type TopicId, varintSize, type WireWriter } from '@fleetmq/shared';
import { partitionStateMessage } from './values.ts';

/** A topic's partitions are consecutive, so the writer encodes the topic ID once for all of them. */
export class PartitionWriter {
  readonly #writer: WireWriter;
  #topicId: TopicId | undefined;
  #topicIdBytes: Uint8Array = new Uint8Array(0);

  constructor(writer: WireWriter) {
    this.#writer = writer;
  }

  /** Writes a PartitionState field. */
  writeField(field: number, partition: PartitionImage): void {
    const writer = this.#writer;
    if (!isPlain(partition)) {
      writer.bytesField(field, toBinary(PartitionStateSchema, partitionStateMessage(partition)));
      return;
    }
    const innerBytes = sizeOf(partition);
    writer.bytesHeader(field, this.#stateSize(partition.topicId, innerBytes));
    writer.bytesField(PartitionStateField.topicId, this.#topicIdBytes);
    writer.bytesHeader(PartitionStateField.partition, innerBytes);
    writer.varintField(PartitionMetadataField.partition, partition.partition);
    writer.varintField(PartitionMetadataField.leaderId, partition.leaderId);
    writer.varintField(PartitionMetadataField.leaderEpoch, partition.leaderEpoch);
    writeIds(writer, PartitionMetadataField.replicas, partition.replicas);
    writeIds(writer, PartitionMetadataField.inSyncReplicas, partition.inSyncReplicas);
    writer.varintField(PartitionMetadataField.partitionEpoch, partition.partitionEpoch);
  }

  /** Writes a MetadataEvent field that reports a change of the partition. */
  writeEventField(field: number, partition: PartitionImage): void {
    if (!isPlain(partition)) {
      const state = toBinary(PartitionStateSchema, partitionStateMessage(partition));
      this.#writer.bytesHeader(field, headerSize(state.length) + state.length).bytesField(partitionChanged, state);
      return;
    }
    const stateBytes = this.#stateSize(partition.topicId, sizeOf(partition));
    this.#writer.bytesHeader(field, headerSize(stateBytes) + stateBytes);
    this.writeField(partitionChanged, partition);
  }

  #stateSize(topicId: TopicId, innerBytes: number): number {
    if (topicId !== this.#topicId) {
      this.#topicId = topicId;
      // A topic ID consists of hexadecimal digits, so each character is one byte.
      this.#topicIdBytes = Uint8Array.from(topicId, (digit) => digit.charCodeAt(0));
    }
    const { length } = this.#topicIdBytes;
    return headerSize(length) + length + headerSize(innerBytes) + innerBytes;
  }
}

const { partitionChanged } = MetadataEventField;

function isPlain({ move, eligibleReplicas, uncleanElection, remote }: PartitionImage): boolean {
  return move === undefined && eligibleReplicas === undefined && uncleanElection === undefined && remote === undefined;
}

/** Returns the encoded size of the partition's PartitionMetadata. */
function sizeOf(partition: PartitionImage): number {
  const { leaderId, leaderEpoch, replicas, inSyncReplicas, partitionEpoch } = partition;
  return (
    numberSize(partition.partition) +
    numberSize(leaderId) +
    numberSize(leaderEpoch) +
    idsSize(replicas) +
    idsSize(inSyncReplicas) +
    numberSize(partitionEpoch)
  );
}

/** Returns the size of the tag and length prefix of a field whose number is below 16. */
function headerSize(length: number): number {
  return 1 + varintSize(length);
}

function numberSize(value: number): number {
  return value === 0 ? 0 : 1 + varintSize(value);
}

function idsSize(ids: readonly BrokerId[]): number {
  const length = packedSize(ids);
  return length === 0 ? 0 : headerSize(length) + length;
}

function packedSize(ids: readonly BrokerId[]): number {
  let size = 0;
  for (const brokerId of ids) size += varintSize(brokerId);
  return size;
}

function writeIds(writer: WireWriter, field: number, ids: readonly BrokerId[]): void {
  if (ids.length === 0) return;
  writer.bytesHeader(field, packedSize(ids));
  for (const brokerId of ids) writer.varint(brokerId);
}
