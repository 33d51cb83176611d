/**
 * Encodes and decodes ReplicateDataRequest and ReplicateDataResponse (broker/replication.proto), leaving the stored
 * bytes untouched.
 */
import { ReplicateDataRequestField, ReplicateDataResponseField } from '@fleetmq/gen/fields';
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
  writeText(writer, ReplicateDataRequestField.topicId, message.topicId);
  writePosition(writer, message);
  const { batches, producerState } = message;
  const pieces =
    batches.length === 0
      ? [writer.finish()]
      : [writer.bytesHeader(ReplicateDataRequestField.batches, batches.length).finish(), batches];
  if (producerState.length === 0) return pieces;
  return [
    ...pieces,
    WireWriter.transient(8).bytesHeader(ReplicateDataRequestField.producerState, producerState.length).finish(),
    producerState,
  ];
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
  writeText(writer, ReplicateDataRequestField.clusterId, message.clusterId);
  writer.varintField(ReplicateDataRequestField.leaderId, message.leaderId);
  writer.varintField(ReplicateDataRequestField.leaderBrokerEpoch, message.leaderBrokerEpoch);
  writer.varintField(ReplicateDataRequestField.targetId, message.targetId);
}

function writePosition(writer: WireWriter, message: ReplicateMessage): void {
  writer.varintField(ReplicateDataRequestField.partition, message.partition);
  writer.varintField(ReplicateDataRequestField.leaderEpoch, message.leaderEpoch);
  writer.varintField(ReplicateDataRequestField.baseOffset, message.baseOffset);
  writer.varintField(ReplicateDataRequestField.previousEpoch, message.previousEpoch);
  writer.varintField(ReplicateDataRequestField.highWatermark, message.highWatermark);
  writer.varintField(ReplicateDataRequestField.logStartOffset, message.logStartOffset);
  writer.varintField(ReplicateDataRequestField.correlationId, message.correlationId);
  writeBool(writer, ReplicateDataRequestField.reset, message.reset);
  writer.varintField(ReplicateDataRequestField.leaderEndOffset, message.leaderEndOffset);
  writeBool(writer, ReplicateDataRequestField.mayRebuild, message.mayRebuild);
  writer.varintField(ReplicateDataRequestField.sincePartitionEpoch, message.sincePartitionEpoch);
  writeBool(writer, ReplicateDataRequestField.isReadByKey, message.isReadByKey);
}

/** The maximum size of a cluster ID or topic ID. */
const idBytesMax = 128;

/** Only the first request of a group has these, because the access check reads the sender there. */
const senderFields: FieldTable<ReplicateMessage> = {
  [ReplicateDataRequestField.version]: readVersion,
  [ReplicateDataRequestField.clusterId]: property('clusterId', 'cluster_id', text(idBytesMax)),
  [ReplicateDataRequestField.leaderId]: property('leaderId', 'leader_id', readUint32),
  [ReplicateDataRequestField.leaderBrokerEpoch]: property('leaderBrokerEpoch', 'leader_broker_epoch', readUint53),
  [ReplicateDataRequestField.targetId]: property('targetId', 'target_id', readUint32),
};

const partitionFields: FieldTable<ReplicateMessage> = {
  [ReplicateDataRequestField.topicId]: property('topicId', 'topic_id', text(idBytesMax)),
  [ReplicateDataRequestField.partition]: property('partition', 'partition', readUint32),
  [ReplicateDataRequestField.leaderEpoch]: property('leaderEpoch', 'leader_epoch', readUint32),
  [ReplicateDataRequestField.baseOffset]: property('baseOffset', 'base_offset', readUint53),
  [ReplicateDataRequestField.previousEpoch]: property('previousEpoch', 'previous_epoch', readUint32),
  [ReplicateDataRequestField.batches]: property('batches', 'batches', readBytes),
  [ReplicateDataRequestField.highWatermark]: property('highWatermark', 'high_watermark', readUint53),
  [ReplicateDataRequestField.logStartOffset]: property('logStartOffset', 'log_start_offset', readUint53),
  [ReplicateDataRequestField.correlationId]: property('correlationId', 'correlation_id', readUint53),
  [ReplicateDataRequestField.reset]: property('reset', 'reset', readBool),
  [ReplicateDataRequestField.leaderEndOffset]: property('leaderEndOffset', 'leader_end_offset', readUint53),
  [ReplicateDataRequestField.mayRebuild]: property('mayRebuild', 'may_rebuild', readBool),
  [ReplicateDataRequestField.producerState]: property('producerState', 'producer_state', readBytes),
  [ReplicateDataRequestField.sincePartitionEpoch]: property('sincePartitionEpoch', 'since_partition_epoch', readUint32),
  [ReplicateDataRequestField.isReadByKey]: property('isReadByKey', 'is_read_by_key', readBool),
};

const requestLayout: GroupLayout<ReplicateMessage> = {
  topicIdField: ReplicateDataRequestField.topicId,
  moreField: ReplicateDataRequestField.more,
  firstFields: { ...senderFields, ...partitionFields },
  laterFields: partitionFields,
  write(writer, message) {
    writePosition(writer, message);
    if (message.batches.length > 0) writer.bytesField(ReplicateDataRequestField.batches, message.batches);
    if (message.producerState.length > 0)
      writer.bytesField(ReplicateDataRequestField.producerState, message.producerState);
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
    writer.varintField(ReplicateDataResponseField.errorCode, errorCode);
    writeText(writer, ReplicateDataResponseField.errorMessage, errorMessage);
  }
  writer.varintField(ReplicateDataResponseField.correlationId, answer.correlationId);
  writer.varintField(ReplicateDataResponseField.partition, answer.partition);
  writer.varintField(ReplicateDataResponseField.leaderEpoch, answer.leaderEpoch);
  writer.varintField(ReplicateDataResponseField.durableEndOffset, answer.durableEndOffset);
  writeBool(writer, ReplicateDataResponseField.diverged, answer.diverged);
  writer.varintField(ReplicateDataResponseField.divergingEpoch, answer.divergingEpoch);
  writer.varintField(ReplicateDataResponseField.divergingEndOffset, answer.divergingEndOffset);
  writer.varintField(ReplicateDataResponseField.brokerEpoch, answer.brokerEpoch);
  writer.varintField(ReplicateDataResponseField.endOffset, answer.endOffset);
}

const answerFields: FieldTable<ReplicateAnswer> = {
  [ReplicateDataResponseField.errorCode]: property('errorCode', 'error_code', readErrorCode),
  [ReplicateDataResponseField.errorMessage]: property('errorMessage', 'error_message', readErrorMessage),
  [ReplicateDataResponseField.correlationId]: property('correlationId', 'correlation_id', readUint53),
  [ReplicateDataResponseField.topicId]: property('topicId', 'topic_id', text(idBytesMax)),
  [ReplicateDataResponseField.partition]: property('partition', 'partition', readUint32),
  [ReplicateDataResponseField.leaderEpoch]: property('leaderEpoch', 'leader_epoch', readUint32),
  [ReplicateDataResponseField.durableEndOffset]: property('durableEndOffset', 'durable_end_offset', readUint53),
  [ReplicateDataResponseField.diverged]: property('diverged', 'diverged', readBool),
  [ReplicateDataResponseField.divergingEpoch]: property('divergingEpoch', 'diverging_epoch', readUint32),
  [ReplicateDataResponseField.divergingEndOffset]: property('divergingEndOffset', 'diverging_end_offset', readUint53),
  [ReplicateDataResponseField.brokerEpoch]: property('brokerEpoch', 'broker_epoch', readUint53),
  [ReplicateDataResponseField.endOffset]: property('endOffset', 'end_offset', readUint53),
};

const answerLayout: GroupLayout<ReplicateAnswer> = {
  topicIdField: ReplicateDataResponseField.topicId,
  moreField: ReplicateDataResponseField.more,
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
