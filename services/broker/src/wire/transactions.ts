/** Converts the requests and responses of transaction calls. */
import { create } from '@bufbuild/protobuf';
import type { EndRequest, EnlistRequest, InitRequest, TransactionalProducer } from '@fleetmq/coordinator';
import type { EndTransactionRequest, EnlistInTransactionRequest } from '@fleetmq/gen/broker/transaction';
import {
  type CommitTransactionRequest,
  type InitTransactionRequest,
  type TransactionSummary,
  TransactionSummarySchema,
} from '@fleetmq/gen/client/producer';
import { durationFromProto, durationToProto } from '@fleetmq/metadata/wire';
import { DomainError } from '@fleetmq/shared';

const participantsMax = 1_000;

export function initFromProto(request: InitTransactionRequest, newProducerId: bigint): InitRequest {
  const { transactionalId, producerId, producerEpoch, incarnationId } = request;
  const timeoutMs = durationFromProto(request.timeout, 'timeout');
  return { transactionalId, producerId, producerEpoch, incarnationId, newProducerId, timeoutMs };
}

/** CommitTransactionRequest and AbortTransactionRequest have the same fields. */
export function endFromProto(
  {
    transactionalId,
    producerId,
    producerEpoch,
  }: Pick<CommitTransactionRequest, 'transactionalId' | 'producerId' | 'producerEpoch'>,
  isCommit: boolean,
): EndRequest {
  return { transactionalId, producerId, producerEpoch, isCommit };
}

export function enlistFromProto(request: EnlistInTransactionRequest): EnlistRequest {
  const { transactionalId, producerId, producerEpoch, partitions, groups } = request;
  assertParticipants(partitions.length + groups.length);
  return { transactionalId, producerId, producerEpoch, partitions, groups };
}

export function endedFromProto(request: EndTransactionRequest) {
  const { coordinatorPartition, coordinatorEpoch, producerId, nextEpoch, partitions, groups } = request;
  assertParticipants(partitions.length + groups.length);
  return {
    coordinatorPartition,
    coordinatorEpoch,
    producerId,
    nextEpoch,
    continuedEpochs: request.continuedEpochs,
    partitions,
    groups,
    isCommitted: request.committed,
  };
}

/** A producer, and how long the coordinator has seen it in its current phase. */
interface ProducerView {
  readonly producer: TransactionalProducer;
  readonly ageMs: number;
}

export function summaryToProto({ producer, ageMs }: ProducerView): TransactionSummary {
  const { transactionalId, producerId, producerEpoch, phase, timeoutMs, ended, kept } = producer;
  const lastOutcome = ended === undefined || ended.outcome === 'renewed' ? '' : ended.outcome;
  const times = { timeout: durationToProto(timeoutMs), age: durationToProto(ageMs) };
  return create(TransactionSummarySchema, {
    transactionalId,
    producerId,
    producerEpoch,
    state: phase,
    lastOutcome,
    keptEpoch: kept?.producerEpoch,
    ...times,
  });
}

function assertParticipants(count: number): void {
  if (count <= participantsMax) return;
  throw new DomainError(
    'INVALID_REQUEST',
    `the request has ${count} partitions and groups; at most ${participantsMax} are allowed`,
  );
}
