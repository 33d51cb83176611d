/** ListTransactions, DescribeTransactions and DescribeProducers (KIP-664), with which Flink finds its open transactions. */
import { ProducerStateService } from '@fleetmq/gen/broker/producer_state';
import { ProducerService, type TransactionSummary } from '@fleetmq/gen/client/producer';
import { attempt, type ErrorTable, type Init, KafkaError, partitionErrors, toKafkaIdentity } from '@fleetmq/kafka';
import type {
  DescribeProducersRequest,
  DescribeProducersResponse,
  DescribeTransactionsRequest,
  DescribeTransactionsResponse,
  ListTransactionsRequest,
  ListTransactionsResponse,
} from '@fleetmq/kafka/messages';
import { durationFromProto } from '@fleetmq/metadata/wire';
import { isTopicName, type TopicPartitionName } from '@fleetmq/shared';
import { isKnown } from '../../domain/locate.ts';
import { mapEntries } from './entries.ts';
import type { Handler, KafkaSession } from './session.ts';
import { transactionErrors } from './transactions.ts';

/** By a transaction's phase. */
const openStates: Readonly<Record<string, string>> = {
  open: 'Ongoing',
  committing: 'PrepareCommit',
  aborting: 'PrepareAbort',
};
/** By the outcome of an idle producer's last transaction. */
const idleStates: Readonly<Record<string, string>> = {
  '': 'Empty',
  committed: 'CompleteCommit',
  aborted: 'CompleteAbort',
};
const knownStates = new Set([...Object.values({ ...openStates, ...idleStates }), 'Dead', 'PrepareEpochFence']);

const errors: ErrorTable = {
  ...transactionErrors(false),
  UNKNOWN_PRODUCER: 'TRANSACTIONAL_ID_NOT_FOUND',
};
/** Java's admin client retries a listing only after this code. */
const listErrors: ErrorTable = {
  ...errors,
  NOT_AVAILABLE: 'COORDINATOR_LOAD_IN_PROGRESS',
  NOT_LEADER: 'COORDINATOR_LOAD_IN_PROGRESS',
  SHUTTING_DOWN: 'COORDINATOR_LOAD_IN_PROGRESS',
  TIMEOUT: 'COORDINATOR_LOAD_IN_PROGRESS',
};

function describe({ transactionalId, state, lastOutcome, producerId, producerEpoch, keptEpoch }: TransactionSummary) {
  return {
    transactionalId,
    transactionState: openStates[state] ?? idleStates[lastOutcome] ?? '',
    ...toKafkaIdentity({ producerId, producerEpoch: keptEpoch ?? producerEpoch }),
  };
}

export const listTransactions: Handler<ListTransactionsRequest, ListTransactionsResponse> = (
  { stateFilters, producerIdFilters, durationFilter },
  { session, budget },
) =>
  attempt(listErrors, async () => {
    const states = new Set(stateFilters);
    const producerIds = new Set(
      producerIdFilters.map((producerId) => session.producerOf({ producerId, producerEpoch: 0 }).producerId),
    );
    const brokers = session.brokers();
    const isWanted = (each: TransactionSummary): boolean =>
      brokers.lists(each.transactionalId) &&
      (states.size === 0 || states.has(describe(each).transactionState)) &&
      (producerIds.size === 0 || producerIds.has(each.producerId)) &&
      (durationFilter < 0n || !hasStarted(each) || (durationFromProto(each.age, 'age') ?? 0) > durationFilter);
    const openOnly = states.size > 0 && !Object.values(idleStates).some((state) => states.has(state));
    const request = { openOnly, pageSize: 10_000, pageToken: '' };
    const transactionStates = [];
    do {
      const page = await session.call(ProducerService.method.listTransactions, request);
      transactionStates.push(...budget.charge(page.transactions.filter(isWanted).map(describe)));
      request.pageToken = page.nextPageToken;
    } while (request.pageToken !== '');
    return { unknownStateFilters: [...states].filter((state) => !knownStates.has(state)), transactionStates };
  });

function hasStarted({ state, lastOutcome }: TransactionSummary): boolean {
  return state !== 'idle' || lastOutcome !== '';
}

export const describeTransactions: Handler<DescribeTransactionsRequest, DescribeTransactionsResponse> = async (
  request,
  call,
) => {
  const { session } = call;
  const transactionStates = await mapEntries(
    call,
    new Set(request.transactionalIds),
    async (transactionalId, bounds) => ({
      transactionalId,
      ...(await attempt(errors, async () => {
        const response = await session.call(ProducerService.method.describeTransaction, { transactionalId }, bounds);
        const summary = response.transaction as TransactionSummary;
        const sinceMs = session.node.ports.clock.wallMs() - (durationFromProto(summary.age, 'age') ?? 0);
        return {
          ...describe(summary),
          transactionTimeoutMs: durationFromProto(summary.timeout, 'timeout'),
          transactionStartTimeMs: hasStarted(summary) ? BigInt(Math.floor(sinceMs)) : -1n,
          topics: [...Map.groupBy(response.partitions, ({ topic }) => topic)].map(([topic, entries]) => ({
            topic,
            partitions: entries.map(({ partition }) => partition),
          })),
        };
      })),
    }),
  );
  return { transactionStates };
};

export const describeProducers: Handler<DescribeProducersRequest, DescribeProducersResponse> = async (
  request,
  call,
) => {
  const { session } = call;
  const targets = request.topics.flatMap(({ name, partitionIndexes }) =>
    partitionIndexes.map((partition) => ({ topic: name, partition })),
  );
  const rights = session.rights(ProducerStateService.method.describeProducers);
  await session.lookFor(targets.filter(({ topic, partition }) => rights.allows('READ', 'topic', topic, partition)));
  const results = await mapEntries(call, targets, async (target, bounds) => ({
    partitionIndex: target.partition,
    ...(await attempt(partitionErrors, () => {
      if (!isTopicName(target.topic)) throw new KafkaError('INVALID_TOPIC_EXCEPTION', 'invalid topic name');
      rights.require('READ', 'topic', target.topic, target.partition);
      return producersOf(session, target, bounds);
    })),
  }));
  const remaining = results.values();
  return {
    topics: request.topics.map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map(() => remaining.next().value ?? {}),
    })),
  };
};

async function producersOf(
  session: KafkaSession,
  target: TopicPartitionName,
  bounds: { readonly deadlineMs: number },
): Promise<Pick<Init<DescribeProducersResponse['topics'][number]['partitions'][number]>, 'activeProducers'>> {
  if (!isKnown(session.image, target)) throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', 'no such partition');
  const { producers } = await session.call(ProducerStateService.method.describeProducers, target, bounds);
  const activeProducers = producers.map((producer) => ({
    ...toKafkaIdentity(producer),
    lastSequence: producer.lastSequence,
    lastTimestamp: producer.lastAppendTimeMs,
    coordinatorEpoch: -1,
    currentTxnStartOffset: producer.transactionStartOffset,
  }));
  return { activeProducers };
}
