/**
 * Encodes and decodes ReplicateDataRequest and ReplicateDataResponse (broker/replication.proto), leaving the stored
 * bytes untouched.
 */
import { readVersion } from '@fleetmq/metadata';
import {
  type ErrorName,
  type FieldTable,
  property,
  readBool,
  readBytes,
  readErrorCode,
  readErrorMessage,
  readFields,
  readUint32,
  readUint53,
  text,
  toResultError,
  transientBytes,
  WireReader,
  WireWriter,
  writeBool,
  writeText,
} from '@fleetmq/shared';
import { decodeGroup, encodeGroup, type GroupLayout } from './replicate-group.ts';

export interface ReplicateMessage {
  readonly clusterId: string;
  readonly leaderId: number;
  readonly leaderBrokerEpoch: number;
  readonly targetId: number;
  readonly topicId: string;
  readonly partition: number;
  readonly leaderEpoch: number;
  readonly baseOffset: number;
  readonly previousEpoch: number;
  readonly batches: Uint8Array;
  readonly highWatermark: number;
  readonly logStartOffset: number;
  readonly correlationId: number;
  readonly reset: boolean;
  readonly leaderEndOffset: number;
  readonly mayRebuild: boolean;
  /** The producer state for a log that is being reset (`PartitionLog.exportProducers`), or an empty array. */
  readonly producerState: Uint8Array;
  /**
   * The partition epoch in which the target was added to the replicas, or 0 if it has been one all along. With
   * `mayRebuild`, this is the leader's partition epoch.
   */
  readonly sincePartitionEpoch: number;
  readonly isReadByKey: boolean;
}

const nothing: Uint8Array = new Uint8Array(0);

/** Encodes the message in pieces: the small fields, then the batches as they were read, then the producer state. */
export function encodeReplicate(message: ReplicateMessage): Uint8Array[] {
  const writer = WireWriter.transient(160);
  writeSender(writer, message);
  writeText(writer, 6, message.topicId);
  writePosition(writer, message);
  const { batches, producerState } = message;
  const pieces = batches.length === 0 ? [writer.finish()] : [writer.bytesHeader(11, batches.length).finish(), batches];
  if (producerState.length === 0) return pieces;
  return [...pieces, WireWriter.transient(8).bytesHeader(18, producerState.length).finish(), producerState];
}

/** Copies messages that have the same sender and target into one request. `allocate` gets an estimate of its size. */
export function encodeReplicateGroup(
  messages: readonly ReplicateMessage[],
  allocate: (length: number) => Uint8Array = transientBytes,
): Uint8Array {
  const writer = new WireWriter(allocate(messages.reduce((sum, { batches }) => sum + batches.length + 80, 80)));
  if (messages[0] !== undefined) writeSender(writer, messages[0]);
  return encodeGroup(writer, messages, requestLayout);
}

function writeSender(writer: WireWriter, message: ReplicateMessage): void {
  writeText(writer, 2, message.clusterId);
  writer.varintField(3, message.leaderId);
  writer.varintField(4, message.leaderBrokerEpoch);
  writer.varintField(5, message.targetId);
}

function writePosition(writer: WireWriter, message: ReplicateMessage): void {
  writer.varintField(7, message.partition);
  writer.varintField(8, message.leaderEpoch);
  writer.varintField(9, message.baseOffset);
  writer.varintField(10, message.previousEpoch);
  writer.varintField(12, message.highWatermark);
  writer.varintField(13, message.logStartOffset);
  writer.varintField(14, message.correlationId);
  writeBool(writer, 15, message.reset);
  writer.varintField(16, message.leaderEndOffset);
  writeBool(writer, 17, message.mayRebuild);
  writer.varintField(19, message.sincePartitionEpoch);
  writeBool(writer, 21, message.isReadByKey);
}

/** The maximum size of a cluster ID or topic ID. */
const idBytesMax = 128;

/** Only the first request of a group has these, because the access check reads the sender there. */
const senderFields: FieldTable<ReplicateMessage> = {
  1: readVersion,
  2: property('clusterId', 'cluster_id', text(idBytesMax)),
  3: property('leaderId', 'leader_id', readUint32),
  4: property('leaderBrokerEpoch', 'leader_broker_epoch', readUint53),
  5: property('targetId', 'target_id', readUint32),
};

const partitionFields: FieldTable<ReplicateMessage> = {
  6: property('topicId', 'topic_id', text(idBytesMax)),
  7: property('partition', 'partition', readUint32),
  8: property('leaderEpoch', 'leader_epoch', readUint32),
  9: property('baseOffset', 'base_offset', readUint53),
  10: property('previousEpoch', 'previous_epoch', readUint32),
  11: property('batches', 'batches', readBytes),
  12: property('highWatermark', 'high_watermark', readUint53),
  13: property('logStartOffset', 'log_start_offset', readUint53),
  14: property('correlationId', 'correlation_id', readUint53),
  15: property('reset', 'reset', readBool),
  16: property('leaderEndOffset', 'leader_end_offset', readUint53),
  17: property('mayRebuild', 'may_rebuild', readBool),
  18: property('producerState', 'producer_state', readBytes),
  19: property('sincePartitionEpoch', 'since_partition_epoch', readUint32),
  21: property('isReadByKey', 'is_read_by_key', readBool),
};

const requestLayout: GroupLayout<ReplicateMessage> = {
  topicIdField: 6,
  moreField: 20,
  firstFields: { ...senderFields, ...partitionFields },
  laterFields: partitionFields,
  write(writer, message) {
    writePosition(writer, message);
    if (message.batches.length > 0) writer.bytesField(11, message.batches);
    if (message.producerState.length > 0) writer.bytesField(18, message.producerState);
  },
  defaults: (previous) => ({
    clusterId: previous?.clusterId ?? '',
    leaderId: previous?.leaderId ?? 0,
    leaderBrokerEpoch: previous?.leaderBrokerEpoch ?? 0,
    targetId: previous?.targetId ?? 0,
    topicId: previous?.topicId ?? '',
    partition: 0,
    leaderEpoch: 0,
    baseOffset: 0,
    previousEpoch: 0,
    batches: nothing,
    highWatermark: 0,
    logStartOffset: 0,
    correlationId: 0,
    reset: false,
    leaderEndOffset: 0,
    mayRebuild: false,
    producerState: nothing,
    sincePartitionEpoch: 0,
    isReadByKey: false,
  }),
};

/** Decodes a request without its `more` field. */
export function decodeReplicate(bytes: Uint8Array): ReplicateMessage {
  return readFields(new WireReader(bytes), requestLayout.firstFields, requestLayout.defaults(undefined));
}

export function decodeReplicateGroup(bytes: Uint8Array): ReplicateMessage[] {
  return decodeGroup(bytes, requestLayout);
}

export interface ReplicateAnswer {
  /** Undefined on success. */
  readonly errorCode: ErrorName | undefined;
  readonly errorMessage: string;
  readonly correlationId: number;
  readonly topicId: string;
  readonly partition: number;
  readonly leaderEpoch: number;
  readonly durableEndOffset: number;
  readonly diverged: boolean;
  readonly divergingEpoch: number;
  readonly divergingEndOffset: number;
  readonly brokerEpoch: number;
  readonly endOffset: number;
}

export function encodeReplicateAnswers(answers: readonly ReplicateAnswer[]): Uint8Array {
  return encodeGroup(WireWriter.transient(64 + 32 * answers.length), answers, answerLayout);
}

function writeAnswer(writer: WireWriter, answer: ReplicateAnswer): void {
  if (answer.errorCode !== undefined) {
    const { errorCode, errorMessage } = toResultError({ code: answer.errorCode, message: answer.errorMessage });
    writer.varintField(1, errorCode);
    writeText(writer, 2, errorMessage);
  }
  writer.varintField(3, answer.correlationId);
  writer.varintField(5, answer.partition);
  writer.varintField(6, answer.leaderEpoch);
  writer.varintField(7, answer.durableEndOffset);
  writeBool(writer, 8, answer.diverged);
  writer.varintField(9, answer.divergingEpoch);
  writer.varintField(10, answer.divergingEndOffset);
  writer.varintField(11, answer.brokerEpoch);
  writer.varintField(12, answer.endOffset);
}

const answerFields: FieldTable<ReplicateAnswer> = {
  1: property('errorCode', 'error_code', readErrorCode),
  2: property('errorMessage', 'error_message', readErrorMessage),
  3: property('correlationId', 'correlation_id', readUint53),
  4: property('topicId', 'topic_id', text(idBytesMax)),
  5: property('partition', 'partition', readUint32),
  6: property('leaderEpoch', 'leader_epoch', readUint32),
  7: property('durableEndOffset', 'durable_end_offset', readUint53),
  8: property('diverged', 'diverged', readBool),
  9: property('divergingEpoch', 'diverging_epoch', readUint32),
  10: property('divergingEndOffset', 'diverging_end_offset', readUint53),
  11: property('brokerEpoch', 'broker_epoch', readUint53),
  12: property('endOffset', 'end_offset', readUint53),
};

const answerLayout: GroupLayout<ReplicateAnswer> = {
  topicIdField: 4,
  moreField: 13,
  firstFields: answerFields,
  laterFields: answerFields,
  write: writeAnswer,
  defaults: (previous) => ({
    errorCode: undefined,
    errorMessage: '',
    correlationId: 0,
    topicId: previous?.topicId ?? '',
    partition: 0,
    leaderEpoch: 0,
    durableEndOffset: 0,
    diverged: false,
    divergingEpoch: 0,
    divergingEndOffset: 0,
    brokerEpoch: 0,
    endOffset: 0,
  }),
};

export function decodeReplicateAnswers(bytes: Uint8Array): ReplicateAnswer[] {
  return decodeGroup(bytes, answerLayout);
}
