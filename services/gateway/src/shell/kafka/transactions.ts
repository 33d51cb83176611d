/**
 * Producer IDs and transactions, for both generations of Kafka clients. Those that follow KIP-890 get a new epoch with
 * each EndTxn, as FleetMQ's own do. Older ones keep one epoch, so each of their requests first asks the coordinator
 * which transaction it means.
 */
import { KafkaTransactionService, TransactionPurpose } from '@fleetmq/gen/broker/kafka';
import { ProducerService } from '@fleetmq/gen/client/producer';
import {
  attempt,
  coordinatorErrors,
  type ErrorTable,
  errorCodes,
  failureOf,
  KafkaError,
  type ProducerIdentity,
  partitionErrors,
  toKafkaIdentity,
} from '@fleetmq/kafka';
import type {
  AddOffsetsToTxnRequest,
  AddOffsetsToTxnResponse,
  AddPartitionsToTxnRequest,
  AddPartitionsToTxnResponse,
  EndTxnRequest,
  EndTxnResponse,
  InitProducerIdRequest,
  InitProducerIdResponse,
} from '@fleetmq/kafka/messages';
import { durationToProto } from '@fleetmq/metadata/wire';
import { coordinatedIdFault, isDomainError, randomId } from '@fleetmq/shared';
import { isKnown, locate } from '../../domain/locate.ts';
import type { Handler, KafkaSession } from './session.ts';

const { initTransaction, commitTransaction, abortTransaction } = ProducerService.method;
const { resolveTransaction, endResolvedTransaction } = KafkaTransactionService.method;

/** A producer as its Kafka client knows it. */
interface KafkaCaller extends ProducerIdentity {
  readonly transactionalId: string;
}

/** A producer as the logs know it in its current transaction. */
export interface ResolvedIdentity extends ProducerIdentity {
  readonly keepsEpoch: boolean;
  readonly continuedEpochs: number;
}

/** Kafka fences a producer whose transaction has timed out. Versions before KIP-588 do not know PRODUCER_FENCED. */
export function transactionErrors(knowsFenced: boolean): ErrorTable {
  const fenced = knowsFenced ? 'PRODUCER_FENCED' : 'INVALID_PRODUCER_EPOCH';
  return {
    ...coordinatorErrors,
    UNAUTHORIZED: 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
    UNKNOWN_PRODUCER: 'INVALID_PRODUCER_ID_MAPPING',
    PRODUCER_FENCED: fenced,
    TRANSACTION_ABORTED: fenced,
    TRANSACTION_COMMITTED: 'INVALID_TXN_STATE',
    TRANSACTION_NOT_OPEN: 'INVALID_TXN_STATE',
  };
}

/** For requests in which another denial has another code. */
export function assertMayWrite(session: KafkaSession, transactionalId: string): void {
  const denial = session.rights(resolveTransaction).denial('WRITE', 'transactional_id', transactionalId);
  if (denial !== undefined) throw new KafkaError('TRANSACTIONAL_ID_AUTHORIZATION_FAILED', denial.message);
}

export async function resolveIdentity(
  session: KafkaSession,
  caller: KafkaCaller,
  purpose: TransactionPurpose,
): Promise<ResolvedIdentity> {
  const known = session.producerOf(caller);
  const { producerEpoch, keepsEpoch } = await session.call(resolveTransaction, {
    transactionalId: caller.transactionalId,
    ...known,
    purpose,
  });
  return {
    producerId: known.producerId,
    producerEpoch,
    keepsEpoch,
    continuedEpochs: producerEpoch - known.producerEpoch,
  };
}

export const initProducerId: Handler<InitProducerIdRequest, InitProducerIdResponse> = async (
  request,
  { session, version },
) => {
  const { transactionalId, transactionTimeoutMs } = request;
  // The ID is checked here, so the timeout is all that the coordinator can find invalid.
  const errors: ErrorTable = {
    ...transactionErrors(version >= 4),
    INVALID_REQUEST: 'INVALID_TRANSACTION_TIMEOUT',
    ...(transactionalId === null && { UNAUTHORIZED: 'CLUSTER_AUTHORIZATION_FAILED' }),
  };
  const result = await attempt(errors, async () => {
    if (transactionalId === null) return toKafkaIdentity(await session.call(initTransaction, {}));
    const fault = coordinatedIdFault(transactionalId);
    if (fault !== undefined) throw new KafkaError('INVALID_REQUEST', `the transactional ID ${fault}`);
    if (transactionTimeoutMs <= 0) throw new KafkaError('INVALID_TRANSACTION_TIMEOUT', 'the timeout must be positive');
    const init = {
      transactionalId,
      timeout: durationToProto(transactionTimeoutMs),
      incarnationId: randomId(session.node.ports.random),
    };
    try {
      return toKafkaIdentity(await session.call(initTransaction, { ...init, ...session.producerOf(request) }));
    } catch (error) {
      // The transactional ID has expired, and Kafka then starts it again.
      if (!isDomainError(error) || error.code !== 'UNKNOWN_PRODUCER') throw error;
      return toKafkaIdentity(await session.call(initTransaction, init));
    }
  });
  // Without a transactional ID there is no coordinator, and Java's producer crashes if it is told to look for one.
  const isUnavailable = [errorCodes.NOT_COORDINATOR, errorCodes.COORDINATOR_NOT_AVAILABLE].some(
    (code) => code === result.errorCode,
  );
  const errorCode =
    transactionalId === null && isUnavailable ? errorCodes.COORDINATOR_LOAD_IN_PROGRESS : result.errorCode;
  return { producerEpoch: -1, ...result, errorCode };
};

/** This only opens the transaction. As for any producer, a leader enlists its partition with the first write. */
export const addPartitionsToTxn: Handler<AddPartitionsToTxnRequest, AddPartitionsToTxnResponse> = async (
  request,
  { session, version },
) => {
  const { v3AndBelowTopics: topics, v3AndBelowTransactionalId: transactionalId } = request;
  const rights = session.rights(resolveTransaction);
  const targets = topics.flatMap(({ name, partitions }) => partitions.map((partition) => ({ topic: name, partition })));
  await session.lookFor(
    targets.filter(
      ({ topic, partition }) =>
        !isKnown(session.image, { topic, partition }) && rights.allows('WRITE', 'topic', topic, partition),
    ),
  );
  const refusals = topics.map(({ name, partitions }) =>
    partitions.map((partition) => {
      const location = locate(session.image, { topic: name, partition });
      const error =
        rights.denial('WRITE', 'topic', name, partition) ?? (location.kind === 'missing' ? location.error : undefined);
      return error && failureOf(error, partitionErrors).errorCode;
    }),
  );
  const { errorCode } = await attempt(transactionErrors(version >= 2), () => {
    assertMayWrite(session, transactionalId);
    if (refusals.flat().some(Boolean)) throw new KafkaError('OPERATION_NOT_ATTEMPTED', 'another partition was refused');
    const caller = {
      transactionalId,
      producerId: request.v3AndBelowProducerId,
      producerEpoch: request.v3AndBelowProducerEpoch,
    };
    return resolveIdentity(session, caller, TransactionPurpose.OPEN);
  });
  const isPerPartition = errorCode === errorCodes.OPERATION_NOT_ATTEMPTED;
  const resultsByTopicV3AndBelow = topics.map(({ name, partitions }, topicIndex) => ({
    name,
    resultsByPartition: partitions.map((partitionIndex, index) => {
      return { partitionIndex, partitionErrorCode: (isPerPartition && refusals[topicIndex]?.[index]) || errorCode };
    }),
  }));
  return { resultsByTopicV3AndBelow };
};

export const addOffsetsToTxn: Handler<AddOffsetsToTxnRequest, AddOffsetsToTxnResponse> = (
  request,
  { session, version },
) =>
  attempt({ ...transactionErrors(version >= 2), UNAUTHORIZED: 'GROUP_AUTHORIZATION_FAILED' }, () => {
    assertMayWrite(session, request.transactionalId);
    session.rights(resolveTransaction).require('READ', 'group', request.groupId);
    return resolveIdentity(session, request, TransactionPurpose.OPEN);
  });

export const endTxn: Handler<EndTxnRequest, EndTxnResponse> = (request, { session, version }) => {
  const { transactionalId, committed } = request;
  const hasOwnEpochs = version >= 5;
  const errors: ErrorTable = {
    ...transactionErrors(version >= 2),
    // Kafka takes the epoch before a timeout for that of a retry, so it accepts an abort and refuses a commit.
    ...(hasOwnEpochs && { TRANSACTION_ABORTED: 'INVALID_TXN_STATE' }),
  };
  return attempt(errors, async () => {
    if (hasOwnEpochs) {
      const end = { transactionalId, ...session.producerOf(request) };
      try {
        return toKafkaIdentity(
          await (committed ? session.call(commitTransaction, end) : session.call(abortTransaction, end)),
        );
      } catch (error) {
        // Only this call fences a producer whose ID may have been evicted, which Flink relies on.
        const isUnknown = isDomainError(error) && error.code === 'UNKNOWN_PRODUCER';
        if (isUnknown) await resolveIdentity(session, request, TransactionPurpose.END);
        throw error;
      }
    }
    // In two steps, so that a retry of the second cannot end the producer's next transaction.
    const { producerId, producerEpoch } = await resolveIdentity(session, request, TransactionPurpose.END);
    await session.call(endResolvedTransaction, { transactionalId, producerId, producerEpoch, committed });
    return {};
  });
};
