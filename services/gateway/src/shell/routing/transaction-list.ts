/**
 * ListTransactions: queries every coordinator and merges their pages. The call fails if a coordinator is unreachable,
 * because an incomplete list would be misleading.
 */
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import {
  ListTransactionsRequestSchema,
  ListTransactionsResponseSchema,
  ProducerService,
} from '@fleetmq/gen/client/producer';
import { transactionsTopic } from '@fleetmq/metadata';
import type { RawContext } from '@fleetmq/rpc';
import { DomainError } from '@fleetmq/shared';
import type { Leader } from '../../domain/locate.ts';
import { budgetMs } from './leader-calls.ts';
import { forwardedHeaders, type Upstreams } from './upstreams.ts';

const deadlineDefaultMs = 10_000;

export async function listTransactions(
  upstreams: Upstreams,
  request: Uint8Array,
  context: RawContext,
): Promise<Uint8Array> {
  const { signal } = context;
  const options = {
    signal,
    headers: forwardedHeaders(context),
    timeoutMs: budgetMs(context.deadlineMs, deadlineDefaultMs),
  };
  const { listTransactions: method } = ProducerService.method;
  const pages = await Promise.all(
    coordinatorsOf(upstreams).map(async (coordinator) => {
      const bytes = await upstreams.transportTo(coordinator).rawUnary(method, request, options);
      return fromBinary(ListTransactionsResponseSchema, bytes);
    }),
  );
  // The brokers have already validated the request.
  const { pageSize } = fromBinary(ListTransactionsRequestSchema, request);
  const all = pages.flatMap(({ transactions }) => transactions);
  all.sort((a, b) => (a.transactionalId < b.transactionalId ? -1 : 1));
  // During a coordinator failover, two brokers may report the same ID.
  const distinct = all.filter(({ transactionalId }, index) => all[index - 1]?.transactionalId !== transactionalId);
  const transactions = distinct.slice(0, pageSize === 0 ? pageSizeDefault : pageSize);
  const hasMore = distinct.length > transactions.length || pages.some(({ nextPageToken }) => nextPageToken !== '');
  const nextPageToken = hasMore ? (transactions.at(-1)?.transactionalId ?? '') : '';
  const missing = pages.flatMap((page) => page.missing);
  const answer = create(ListTransactionsResponseSchema, { transactions, nextPageToken, missing });
  return toBinary(ListTransactionsResponseSchema, answer);
}

/** Returns each coordinator once. If the internal topic does not exist yet, any broker can return the empty list. */
function coordinatorsOf(upstreams: Upstreams): readonly Leader[] {
  const topic = upstreams.image.topicByName(transactionsTopic);
  const coordinators = topic === undefined ? upstreams.brokersInTurn().slice(0, 1) : [];
  for (let partition = 0; partition < (topic?.partitionCount ?? 0); partition++) {
    const location = upstreams.locate({ topic: transactionsTopic, partition });
    if (location.kind !== 'leader') {
      const text = `cannot list all transactions: ${transactionsTopic}-${partition} has no leader`;
      throw new DomainError('NOT_AVAILABLE', text, { retryAfterMs: 100 });
    }
    const { leader } = location;
    if (!coordinators.some(({ brokerId }) => brokerId === leader.brokerId)) coordinators.push(leader);
  }
  if (coordinators.length > 0) return coordinators;
  throw new DomainError('NOT_AVAILABLE', 'no broker is in service', { retryAfterMs: 100 });
}

/** This matches the brokers' default. */
const pageSizeDefault = 100;
