/**
 * Converts metadata log commands between domain values, the `MetadataCommand` message and the bytes of log entries. Map
 * entries are sorted, so equal commands have equal bytes. An unknown command is rejected with UNSUPPORTED_VERSION,
 * because skipping it would make this node's metadata diverge from the others'.
 */

import { create, fromBinary, type MessageInitShape, toBinary } from '@bufbuild/protobuf';
import {
  type AdjustReassignmentCommand,
  type ChangeIsrCommand,
  type MetadataCommand as CommandMessage,
  type CreateTopicCommand,
  type DemoteBrokerCommand,
  type DrainBrokerCommand,
  type ElectLeaderCommand,
  type ElectUncleanCommand,
  type FailReplicaCommand,
  type FinishRestoreCommand,
  MetadataCommandSchema,
  type ProvenReplica as ProvenReplicaMessage,
  type RegisterBrokerCommand,
  type ReplicaMove as ReplicaMoveMessage,
  type StartReassignmentCommand,
  type UnfenceBrokerCommand,
} from '@fleetmq/gen/controller/metadata_log';
import type { AlterRemoteLogCommand } from '@fleetmq/gen/controller/remote_log';
import type { AlterSecurityCommand } from '@fleetmq/gen/controller/security_state';
import { compareText, copyOrigin, importPositionFromProto, importPositionToProto } from '@fleetmq/metadata';
import {
  brokerIdFromProto,
  endpointFromProto,
  endpointToProto,
  registryFromProto,
  registryToProto,
  remoteLogFromProto,
  remoteLogToProto,
  securityEntryFromProto,
  securityEntryToProto,
  topicIdFromProto,
} from '@fleetmq/metadata/wire';
import {
  type BrokerEpoch,
  DomainError,
  type LeaderEpoch,
  type MetadataVersion,
  type PartitionEpoch,
  type PartitionId,
  toSafeInteger,
  unreachable,
} from '@fleetmq/shared';
import type {
  AdjustReassignment,
  AlterRemoteLog,
  AlterSecurity,
  Assignment,
  BrokerLife,
  ChangeIsr,
  CreateTopic,
  DemoteBroker,
  DrainBroker,
  ElectLeader,
  FinishRestore,
  MetadataCommand,
  ProvenReplica,
  RegisterBroker,
  ReplicaMove,
  StartReassignment,
} from '../domain/commands.ts';
import { schemasFromProto, schemasToProto } from './schemas.ts';

type CommandCase = NonNullable<MessageInitShape<typeof MetadataCommandSchema>['command']>;

export function encodeCommand(command: MetadataCommand): Uint8Array {
  return toBinary(MetadataCommandSchema, create(MetadataCommandSchema, { command: commandCase(command) }));
}

/** Throws UNSUPPORTED_VERSION or INVALID_REQUEST. */
export function decodeCommand(bytes: Uint8Array): MetadataCommand {
  return commandFromProto(fromBinary(MetadataCommandSchema, bytes));
}

function commandCase(command: MetadataCommand): CommandCase {
  switch (command.kind) {
    case 'register-broker':
      return { case: 'registerBroker', value: registerToProto(command) };
    case 'fence-broker':
      return { case: 'fenceBroker', value: lifeToProto(command) };
    case 'unfence-broker':
      return { case: 'unfenceBroker', value: { ...lifeToProto(command), cancelDrain: command.cancelDrain ?? false } };
    case 'unregister-broker':
      return { case: 'unregisterBroker', value: { brokerId: command.brokerId } };
    case 'demote-broker':
      return { case: 'demoteBroker', value: { ...lifeToProto(command), slow: command.slow ?? '' } };
    case 'drain-broker':
      return { case: 'drainBroker', value: drainToProto(command) };
    case 'create-topic':
      return { case: 'createTopic', value: createTopicToProto(command) };
    case 'alter-remote-log':
      return { case: 'alterRemoteLog', value: { ...command, state: remoteLogToProto(command.remote) } };
    case 'finish-restore':
      return { case: 'finishRestore', value: finishRestoreToProto(command) };
    case 'delete-topic':
      return { case: 'deleteTopic', value: { topicId: command.topicId } };
    case 'add-partitions': {
      const { topicId, currentCount } = command;
      const assignments = command.assignments.map(assignmentToProto);
      return { case: 'addPartitions', value: { topicId, currentCount, assignments } };
    }
    case 'alter-config': {
      const { topicId = '', set, expectedVersion = 0 } = command;
      const remove = [...command.remove].sort(compareText);
      const value = { topicId, set: toObject(set), remove, expectedVersion: BigInt(expectedVersion) };
      return { case: 'alterConfig', value };
    }
    case 'change-isr': {
      const { topicId, partition, leaderEpoch, partitionEpoch } = command;
      const inSyncReplicas = command.inSyncReplicas.map(lifeToProto);
      const compare = { topicId, partition, leaderEpoch, partitionEpoch };
      return { case: 'changeIsr', value: { ...lifeToProto(command), ...compare, inSyncReplicas } };
    }
    case 'elect-leader': {
      const { topicId, partition, targetId, leaderEpoch = 0 } = command;
      return { case: 'electLeader', value: { topicId, partition, targetId, leaderEpoch } };
    }
    case 'allocate-producer-ids':
      return { case: 'allocateProducerIds', value: { ...lifeToProto(command), count: command.count } };
    case 'set-cluster-id': {
      const { clusterId, features, firstProducerId = 0n } = command;
      return { case: 'setClusterId', value: { clusterId, features: toObject(features), firstProducerId } };
    }
    case 'start-reassignment':
      return { case: 'startReassignment', value: startToProto(command) };
    case 'adjust-reassignment':
      return { case: 'adjustReassignment', value: adjustmentToProto(command) };
    case 'alter-servers':
      return { case: 'alterServers', value: registryToProto(command.registry) };
    case 'cancel-reassignment':
      return { case: 'cancelReassignment', value: { reassignmentId: command.reassignmentId } };
    case 'elect-proven':
      return {
        case: 'electProven',
        value: { replicas: command.replicas.map((each) => ({ ...each, ...lifeToProto(each) })) },
      };
    case 'fail-replica': {
      const { topicId, partition, needsNewEpoch } = command;
      const alsoFailed = [...command.alsoFailed];
      return { case: 'failReplica', value: { ...lifeToProto(command), topicId, partition, needsNewEpoch, alsoFailed } };
    }
    case 'elect-unclean': {
      const { topicId, partition, targetId, partitionEpoch } = command;
      return { case: 'electUnclean', value: { topicId, partition, targetId, partitionEpoch } };
    }
    case 'alter-schemas':
      return { case: 'alterSchemas', value: schemasToProto(command) };
    case 'alter-security':
      return { case: 'alterSecurity', value: securityToProto(command) };
    case 'set-features':
      return { case: 'setFeatures', value: { levels: toObject(command.levels) } };
    default:
      return unreachable(command);
  }
}

function commandFromProto(message: CommandMessage): MetadataCommand {
  const { command } = message;
  switch (command.case) {
    case 'registerBroker':
      return registerFromProto(command.value);
    case 'fenceBroker':
      return { kind: 'fence-broker', ...lifeFromProto(command.value) };
    case 'unfenceBroker':
      return unfenceFromProto(command.value);
    case 'unregisterBroker':
      return { kind: 'unregister-broker', brokerId: brokerIdFromProto(command.value.brokerId) };
    case 'demoteBroker':
      return demoteFromProto(command.value);
    case 'drainBroker':
      return drainFromProto(command.value);
    case 'createTopic':
      return createTopicFromProto(command.value);
    case 'alterRemoteLog':
      return alterRemoteLogFromProto(command.value);
    case 'finishRestore':
      return finishRestoreFromProto(command.value);
    case 'deleteTopic':
      return { kind: 'delete-topic', topicId: topicIdFromProto(command.value.topicId) };
    case 'addPartitions': {
      const { currentCount, assignments } = command.value;
      const topicId = topicIdFromProto(command.value.topicId);
      return { kind: 'add-partitions', topicId, currentCount, assignments: assignments.map(assignmentFromProto) };
    }
    case 'alterConfig': {
      const { topicId, set, remove } = command.value;
      const target = topicId === '' ? undefined : topicIdFromProto(topicId);
      const expectedVersion = versionFromProto(command.value.expectedVersion);
      return { kind: 'alter-config', topicId: target, set: toMap(set), remove, expectedVersion };
    }
    case 'changeIsr':
      return changeIsrFromProto(command.value);
    case 'electLeader':
      return electFromProto(command.value);
    case 'allocateProducerIds':
      return { kind: 'allocate-producer-ids', ...lifeFromProto(command.value), count: command.value.count };
    case 'setClusterId': {
      const { clusterId, features, firstProducerId } = command.value;
      const first = firstProducerId || undefined;
      return { kind: 'set-cluster-id', clusterId, features: toMap(features), firstProducerId: first };
    }
    case 'startReassignment':
      return startFromProto(command.value);
    case 'adjustReassignment':
      return adjustmentFromProto(command.value);
    case 'alterServers':
      return { kind: 'alter-servers', registry: registryFromProto(command.value) };
    case 'cancelReassignment':
      return { kind: 'cancel-reassignment', reassignmentId: command.value.reassignmentId };
    case 'electProven':
      return { kind: 'elect-proven', replicas: command.value.replicas.map(provenFromProto) };
    case 'failReplica':
      return failureFromProto(command.value);
    case 'electUnclean':
      return uncleanFromProto(command.value);
    case 'alterSchemas':
      return schemasFromProto(command.value);
    case 'alterSecurity':
      return securityFromProto(command.value);
    case 'setFeatures':
      return { kind: 'set-features', levels: toMap(command.value.levels) };
    case undefined:
      throw new DomainError(
        'UNSUPPORTED_VERSION',
        'the metadata log has a command that this version does not know: upgrade this controller',
      );
    default:
      return unreachable(command);
  }
}

export function finishRestoreFromProto({
  restoreId,
  origin,
  imported: progress,
}: Pick<FinishRestoreCommand, 'restoreId' | 'origin' | 'imported'>): FinishRestore {
  const imported = progress.map(({ topicId, positions }) => ({
    topicId: topicIdFromProto(topicId),
    positions: positions.map(importPositionFromProto),
  }));
  return {
    kind: 'finish-restore',
    restoreId,
    ...(origin && { origin: copyOrigin(origin) }),
    ...(imported.length > 0 && { imported }),
  };
}

function finishRestoreToProto({ restoreId, origin, imported: progress = [] }: FinishRestore) {
  const imported = progress.map(({ topicId, positions }) => ({
    topicId,
    positions: positions.map(importPositionToProto),
  }));
  return { restoreId, imported, ...(origin && { origin }) };
}

function createTopicToProto({
  name,
  topicId,
  assignments,
  config,
  internal,
  restoreId = '',
  chosenReplicas = 0,
  manuallyPlaced,
}: CreateTopic) {
  return {
    name,
    topicId,
    assignments: assignments.map(assignmentToProto),
    config: toObject(config),
    internal,
    restoreId,
    chosenReplicas,
    manuallyPlaced: manuallyPlaced ?? false,
  };
}

function createTopicFromProto({
  name,
  topicId,
  assignments,
  config,
  internal,
  restoreId,
  chosenReplicas,
  manuallyPlaced,
}: CreateTopicCommand): CreateTopic {
  return {
    kind: 'create-topic',
    name,
    topicId: topicIdFromProto(topicId),
    assignments: assignments.map(assignmentFromProto),
    config: toMap(config),
    internal,
    ...(restoreId !== '' && { restoreId }),
    ...(chosenReplicas > 0 && { chosenReplicas }),
    ...(manuallyPlaced && { manuallyPlaced }),
  };
}

function registerToProto({ endpoints, features, previousBrokerEpoch, ...rest }: RegisterBroker) {
  return {
    ...rest,
    previousBrokerEpoch: BigInt(previousBrokerEpoch),
    endpoints: endpoints.map(endpointToProto),
    features: toObject(features),
  };
}

function securityToProto({ put, remove, onlyIfNoUsers }: AlterSecurity) {
  return { put: put.map(securityEntryToProto), remove: [...remove], onlyIfNoUsers };
}

function securityFromProto({ put, remove, onlyIfNoUsers }: AlterSecurityCommand): AlterSecurity {
  return { kind: 'alter-security', put: put.map(securityEntryFromProto), remove, onlyIfNoUsers };
}

function unfenceFromProto({ cancelDrain, ...life }: UnfenceBrokerCommand): MetadataCommand {
  return { kind: 'unfence-broker', ...lifeFromProto(life), ...(cancelDrain && { cancelDrain }) };
}

function demoteFromProto({ slow, ...life }: DemoteBrokerCommand): DemoteBroker {
  return { kind: 'demote-broker', ...lifeFromProto(life), ...((slow === 'disk' || slow === 'network') && { slow }) };
}

function drainToProto(command: DrainBroker) {
  return { ...lifeToProto(command), stopping: command.stopping ?? false, keep: command.keep ?? false };
}

function drainFromProto({ stopping, keep, ...life }: DrainBrokerCommand): DrainBroker {
  return { kind: 'drain-broker', ...lifeFromProto(life), ...(stopping && { stopping }), ...(keep && { keep }) };
}

function registerFromProto(message: RegisterBrokerCommand): RegisterBroker {
  const { incarnationId, rackId, diskId, cleanShutdown } = message;
  return {
    kind: 'register-broker',
    brokerId: brokerIdFromProto(message.brokerId),
    incarnationId,
    rackId,
    endpoints: message.endpoints.map(endpointFromProto),
    diskId,
    cleanShutdown,
    previousBrokerEpoch: toSafeInteger<BrokerEpoch>(message.previousBrokerEpoch, 'previous broker epoch'),
    features: toMap(message.features),
  };
}

/** The fields that the logged command and the partition leader's request share. */
interface IsrChangeMessage
  extends Pick<
    ChangeIsrCommand,
    'brokerId' | 'brokerEpoch' | 'topicId' | 'partition' | 'leaderEpoch' | 'partitionEpoch'
  > {
  readonly inSyncReplicas: readonly { readonly brokerId: number; readonly brokerEpoch: bigint }[];
}

export function changeIsrFromProto(message: IsrChangeMessage): ChangeIsr {
  return {
    kind: 'change-isr',
    ...lifeFromProto(message),
    topicId: topicIdFromProto(message.topicId),
    partition: message.partition as PartitionId,
    leaderEpoch: message.leaderEpoch as LeaderEpoch,
    partitionEpoch: message.partitionEpoch as PartitionEpoch,
    inSyncReplicas: message.inSyncReplicas.map(lifeFromProto),
  };
}

function lifeToProto(life: BrokerLife): { brokerId: number; brokerEpoch: bigint } {
  return { brokerId: life.brokerId, brokerEpoch: BigInt(life.brokerEpoch) };
}

export function lifeFromProto(message: { readonly brokerId: number; readonly brokerEpoch: bigint }): BrokerLife {
  return {
    brokerId: brokerIdFromProto(message.brokerId),
    brokerEpoch: toSafeInteger<BrokerEpoch>(message.brokerEpoch, 'broker epoch'),
  };
}

function assignmentToProto(assignment: Assignment): { replicas: number[] } {
  return { replicas: [...assignment] };
}

export function assignmentFromProto(message: { readonly replicas: readonly number[] }): Assignment {
  return message.replicas.map(brokerIdFromProto);
}

function startToProto({ reassignmentId, moves, bytesPerSecondMax = 0, chosenBy }: StartReassignment) {
  return {
    reassignmentId,
    moves: moves.map(moveToProto),
    bytesPerSecondMax: BigInt(bytesPerSecondMax),
    chosenBy: chosenBy ?? '',
  };
}

function startFromProto({
  reassignmentId,
  moves,
  bytesPerSecondMax,
  chosenBy,
}: StartReassignmentCommand): StartReassignment {
  return {
    kind: 'start-reassignment',
    reassignmentId,
    moves: moves.map(moveFromProto),
    ...throttleFromProto(bytesPerSecondMax),
    ...((chosenBy === 'operator' || chosenBy === 'planner') && { chosenBy }),
  };
}

function adjustmentToProto({ reassignmentId, bytesPerSecondMax = 0, abandonedId }: AdjustReassignment) {
  return { reassignmentId, bytesPerSecondMax: BigInt(bytesPerSecondMax), abandonedId: abandonedId ?? 0 };
}

function adjustmentFromProto({
  reassignmentId,
  bytesPerSecondMax,
  abandonedId,
}: AdjustReassignmentCommand): AdjustReassignment {
  return {
    kind: 'adjust-reassignment',
    reassignmentId,
    ...throttleFromProto(bytesPerSecondMax),
    ...(abandonedId !== 0 && { abandonedId: brokerIdFromProto(abandonedId) }),
  };
}

function moveToProto({ topicId, partition, targetReplicas, sourceReplicas }: ReplicaMove) {
  return { topicId, partition, targetReplicas: [...targetReplicas], sourceReplicas: [...sourceReplicas] };
}

function moveFromProto(message: ReplicaMoveMessage): ReplicaMove {
  return {
    topicId: topicIdFromProto(message.topicId),
    partition: message.partition as PartitionId,
    targetReplicas: message.targetReplicas.map(brokerIdFromProto),
    sourceReplicas: message.sourceReplicas.map(brokerIdFromProto),
  };
}

function electFromProto({ topicId, partition, targetId, leaderEpoch }: ElectLeaderCommand): ElectLeader {
  return {
    kind: 'elect-leader',
    topicId: topicIdFromProto(topicId),
    partition: partition as PartitionId,
    targetId: targetId as BrokerLife['brokerId'],
    leaderEpoch: leaderEpoch === 0 ? undefined : (leaderEpoch as LeaderEpoch),
  };
}

function failureFromProto(message: FailReplicaCommand): MetadataCommand {
  return {
    kind: 'fail-replica',
    ...lifeFromProto(message),
    topicId: topicIdFromProto(message.topicId),
    partition: message.partition as PartitionId,
    needsNewEpoch: message.needsNewEpoch,
    alsoFailed: message.alsoFailed.map(brokerIdFromProto),
  };
}

function uncleanFromProto({ topicId, partition, targetId, partitionEpoch }: ElectUncleanCommand): MetadataCommand {
  return {
    kind: 'elect-unclean',
    topicId: topicIdFromProto(topicId),
    partition: partition as PartitionId,
    targetId: brokerIdFromProto(targetId),
    partitionEpoch: partitionEpoch as PartitionEpoch,
  };
}

function provenFromProto(message: ProvenReplicaMessage): ProvenReplica {
  return {
    ...lifeFromProto(message),
    topicId: topicIdFromProto(message.topicId),
    partition: message.partition as PartitionId,
    leaderEpoch: message.leaderEpoch as LeaderEpoch,
  };
}

/** 0 means no throttle. */
export function throttleFromProto(bytesPerSecondMax: bigint): Pick<StartReassignment, 'bytesPerSecondMax'> {
  if (bytesPerSecondMax === 0n) return {};
  return { bytesPerSecondMax: toSafeInteger<number>(bytesPerSecondMax, 'bytes_per_second_max') };
}

/** 0 means no expected version. */
export function versionFromProto(version: bigint): MetadataVersion | undefined {
  return version === 0n ? undefined : toSafeInteger<MetadataVersion>(version, 'expected_version');
}

/** Converts a protobuf map to a Map that is sorted by key. */
export function toMap<Value>(object: Readonly<Record<string, Value>>): ReadonlyMap<string, Value> {
  return new Map(Object.entries(object).sort(([left], [right]) => compareText(left, right)));
}

function toObject<Value>(map: ReadonlyMap<string, Value>): Record<string, Value> {
  return Object.fromEntries([...map].sort(([left], [right]) => compareText(left, right)));
}

export function alterRemoteLogFromProto(message: AlterRemoteLogCommand | undefined): AlterRemoteLog {
  if (message?.state === undefined) throw new DomainError('INVALID_REQUEST', 'the change has no state');
  const { partition, leaderEpoch, state } = message;
  return {
    kind: 'alter-remote-log',
    topicId: topicIdFromProto(message.topicId),
    partition,
    leaderEpoch,
    remote: remoteLogFromProto(state),
  };
}
