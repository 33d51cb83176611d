/** The transaction calls of ProducerService, and the TransactionService that brokers use among themselves. */

import { create } from '@bufbuild/protobuf';
import type { ServiceImpl } from '@connectrpc/connect';
import {
  EndTransactionResponseSchema,
  EnlistInTransactionResponseSchema,
  FindNamedTransactionResponseSchema,
  TransactionService,
} from '@fleetmq/gen/broker/transaction';
import {
  AbortTransactionResponseSchema,
  CommitTransactionResponseSchema,
  DescribeTransactionResponseSchema,
  ForceAbortTransactionResponseSchema,
  InitTransactionResponseSchema,
  ListTransactionsResponseSchema,
  type ProducerService,
} from '@fleetmq/gen/client/producer';
import type { ErrorCode } from '@fleetmq/gen/common/errors';
import { type ServiceRoutes, typedRoutes } from '@fleetmq/rpc';
import { rightsOf } from '@fleetmq/security/gate';
import { DomainError, errorNumber, formatTopicPartition, type TopicId } from '@fleetmq/shared';
import { pageOf } from '../domain/transaction-page.ts';
import { callerHashOf } from '../shell/produce/named-transactions.ts';
import { endedFromProto, endFromProto, enlistFromProto, initFromProto, summaryToProto } from '../wire/transactions.ts';
import type { RpcContext } from './context.ts';

type TransactionCalls = Pick<
  ServiceImpl<typeof ProducerService>,
  | 'initTransaction'
  | 'commitTransaction'
  | 'abortTransaction'
  | 'listTransactions'
  | 'describeTransaction'
  | 'forceAbortTransaction'
>;

/** The highest epoch for a producer without a transactional ID. A producer that has reached it gets a new ID. */
const producerEpochMax = 32_767;

export function transactionCalls({ transactions, producerIds, listener, assertServing }: RpcContext): TransactionCalls {
  return {
    async initTransaction(request, call) {
      assertServing();
      const { transactionalId, producerId, producerEpoch } = request;
      if (transactionalId === '' && producerId !== 0n && producerEpoch < producerEpochMax) {
        return create(InitTransactionResponseSchema, { producerId, producerEpoch: producerEpoch + 1 });
      }
      const newProducerId = await producerIds.next();
      if (transactionalId === '') {
        return create(InitTransactionResponseSchema, { producerId: newProducerId, producerEpoch: 0 });
      }
      const callerHash = callerHashOf(rightsOf(call), request.clientId);
      const init = { ...initFromProto(request, newProducerId), callerHash };
      const identity = await transactions.init(init, { listener, signal: call.signal });
      return create(InitTransactionResponseSchema, identity);
    },
    async commitTransaction(request, { signal }) {
      const next = await transactions.end(endFromProto(request, true), { listener, signal });
      return create(CommitTransactionResponseSchema, next);
    },
    async abortTransaction(request, { signal }) {
      const next = await transactions.end(endFromProto(request, false), { listener, signal });
      return create(AbortTransactionResponseSchema, next);
    },
    async listTransactions(request, call) {
      assertServing();
      const rights = rightsOf(call);
      const missing: { partition: number; reason: string }[] = [];
      const onCorrupt = (partition: number, reason: string) => missing.push({ partition, reason });
      const all = await transactions.list(request.allowMissing ? onCorrupt : undefined);
      const visible = all.filter(({ producer }) =>
        rights.allows('DESCRIBE', 'transactional_id', producer.transactionalId),
      );
      const { page, nextPageToken } = pageOf(visible, request);
      return create(ListTransactionsResponseSchema, { transactions: page.map(summaryToProto), nextPageToken, missing });
    },
    async describeTransaction(request, call) {
      const rights = rightsOf(call);
      const view = await transactions.describe(request.transactionalId, listener);
      const { partitions, groups } = view.producer;
      return create(DescribeTransactionResponseSchema, {
        transaction: summaryToProto(view),
        partitions: [...partitions.values()]
          .filter(({ topic }) => rights.allows('DESCRIBE', 'topic', topic))
          .map(({ topic, partition }) => ({ topic, partition })),
        groups: [...groups].filter((groupId) => rights.allows('DESCRIBE', 'group', groupId)),
      });
    },
    async forceAbortTransaction(request, { signal }) {
      const aborted = await transactions.forceAbort(request.transactionalId, request.only, { listener, signal });
      return create(ForceAbortTransactionResponseSchema, { aborted });
    },
  };
}

/** TransactionService, on internal listeners only. */
export function transactionRoutes({ transactions, participants, image }: RpcContext): ServiceRoutes {
  return typedRoutes(TransactionService, {
    async enlistInTransaction(request) {
      const enlisted = enlistFromProto(request);
      // Reject a partition that this broker does not know yet, because it would later be treated as deleted.
      const unknown = enlisted.partitions.find(({ topicId, partition }) => {
        return image.partition(topicId as TopicId, partition) === undefined;
      });
      if (unknown !== undefined) {
        const name = formatTopicPartition(unknown.topic, unknown.partition);
        throw new DomainError('NOT_AVAILABLE', `${name} is not in this broker's metadata yet`);
      }
      await transactions.enlist(enlisted);
      return create(EnlistInTransactionResponseSchema);
    },
    async findNamedTransaction({ transactionalIds, callerHash, producerId }) {
      const found = await transactions.findNamed(transactionalIds, { callerHash, producerId });
      return create(FindNamedTransactionResponseSchema, found);
    },
    async endTransaction(request) {
      const codes = await participants.end(endedFromProto(request));
      const results = codes.map((code) => (code === 'OK' ? 0 : errorNumber(code)) as ErrorCode);
      return create(EndTransactionResponseSchema, { results });
    },
  });
}
