/** Lists, describes and aborts transactions, through a gateway or directly at the brokers. */
import {
  type DescribeTransactionResponse,
  ProducerService,
  type TransactionSummary,
} from '@fleetmq/gen/client/producer';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkArgument, checkBounds, checkCall } from '../options/call-bounds.ts';
import { is } from '../options/check-options.ts';
import { CoordinatorCalls } from '../rpc/coordinator.ts';
import { checkBody } from '../rpc/errors.ts';
import type { Metadata } from '../rpc/metadata.ts';
import { objectRule } from './arguments.ts';
import { type AdminCalls, allPages } from './calls.ts';

export interface ListTransactionsOptions extends CallBounds {
  /** Lists only transactional IDs that start with this. */
  readonly prefix?: string;
  /** Lists only IDs whose transaction is open or completing. Default false. */
  readonly openOnly?: boolean;
  /** Called for each corrupt partition of `__transactions`, whose IDs the list lacks. By default, the call fails instead. */
  readonly onMissing?: (missing: { readonly partition: number; readonly reason: string }) => void;
}

export interface AbortTransactionOptions extends CallBounds {
  /**
   * Aborts only this transaction, as `list` or `describe` returned it while it was open, and never the producer's next
   * one. Default: whichever is open.
   */
  readonly only?: Pick<TransactionSummary, 'producerId' | 'producerEpoch'> | undefined;
}

const pageSize = 1_000;

/** `admin.transactions`, which lists, describes and aborts transactions. */
export class Transactions {
  readonly #calls: AdminCalls;
  readonly #metadata: Metadata;

  constructor(calls: AdminCalls, metadata: Metadata) {
    this.#calls = calls;
    this.#metadata = metadata;
  }

  /**
   * Returns the transactional IDs in order. It fails if a coordinator is unreachable, because a partial list would
   * mislead.
   */
  async list(options: ListTransactionsOptions = {}): Promise<TransactionSummary[]> {
    const rules = { prefix: is.string, openOnly: is.boolean, onMissing: is.function };
    const { prefix = '', openOnly = false, onMissing, ...bounds } = checkCall('transactions.list()', options, rules);
    const allowMissing = onMissing !== undefined;
    const lists = await this.#metadata.call(this.#calls.bounds(bounds), async (_any, call) => {
      const channels = await this.#metadata.everyPart(call);
      return Promise.all(
        channels.map((channel) =>
          allPages(async (pageToken) => {
            const request = { clientId: this.#calls.clientId, prefix, openOnly, allowMissing, pageSize, pageToken };
            const page = await channel.unary(ProducerService.method.listTransactions, request, call);
            return checkBody(page, 'list transactions');
          }),
        ),
      );
    });
    const missing = new Map(
      lists.flat().flatMap((page) => page.missing.map(({ partition, reason }) => [partition, reason])),
    );
    for (const [partition, reason] of missing) onMissing?.({ partition, reason });
    // During a coordinator failover, two brokers may report the same ID.
    const byId = new Map<string, TransactionSummary>();
    for (const { transactions } of lists.flat()) for (const each of transactions) byId.set(each.transactionalId, each);
    return [...byId.values()].sort((a, b) => (a.transactionalId < b.transactionalId ? -1 : 1));
  }

  /**
   * Returns the state of an ID's transaction, with its partitions and groups.
   *
   * @throws UNKNOWN_PRODUCER.
   */
  async describe(transactionalId: string, options: CallBounds = {}): Promise<DescribeTransactionResponse> {
    checkArgument('transactionalId', transactionalId, is.string);
    const bounds = checkBounds('transactions.describe()', options);
    const request = { clientId: this.#calls.clientId, transactionalId };
    return this.#coordinator.call(this.#calls.bounds(bounds), async (channel, call) =>
      checkBody(await channel.unary(ProducerService.method.describeTransaction, request, call), transactionalId),
    );
  }

  /**
   * Aborts an ID's open transaction, and returns false if there was none. Its producer's next call fails.
   *
   * @throws UNKNOWN_PRODUCER.
   */
  async abort(transactionalId: string, options: AbortTransactionOptions = {}): Promise<boolean> {
    checkArgument('transactionalId', transactionalId, is.string);
    const { only, ...bounds } = checkCall('transactions.abort()', options, { only: objectRule });
    const selection = only && { only: { producerId: only.producerId, producerEpoch: only.producerEpoch } };
    const request = { clientId: this.#calls.clientId, transactionalId, ...selection };
    const { aborted } = await this.#coordinator.call(this.#calls.bounds(bounds), async (channel, call) =>
      checkBody(await channel.unary(ProducerService.method.forceAbortTransaction, request, call), transactionalId),
    );
    return aborted;
  }

  /** Not cached, because each ID may have a different coordinator. */
  get #coordinator(): CoordinatorCalls {
    return new CoordinatorCalls(this.#metadata);
  }
}
