/** Adds jobs from a PostgreSQL transaction. It uses the application's own connections, and so depends on no driver. */
import type { DomainError } from '@fleetmq/shared';
import type { Client } from './client.ts';
import { checkArgument } from './options/call-bounds.ts';
import { checkOptions, is } from './options/check-options.ts';
import { type Pool, Relay } from './outbox/relay.ts';
import { rowOf } from './outbox/row.ts';
import { type Executor, OutboxTable } from './outbox/table.ts';
import type { JobOptions } from './queues/job-options.ts';
import { ambientPorts } from './rpc/ports.ts';

export type { Pool, PooledConnection, Relay } from './outbox/relay.ts';
export type { Executor, Queryable } from './outbox/table.ts';

export interface OutboxOptions {
  /** In lower case, with an optional schema. Default `outbox`. */
  readonly table?: string | undefined;
}

export interface RelayOptions {
  /** The relay uses up to four of its connections. */
  readonly pool: Pool;
  /** The client that adds the jobs to their queues. */
  readonly client: Client;
  /** How often it looks for new rows. Default 200 ms. */
  readonly pollMs?: number | undefined;
  /** Is called after each batch. */
  readonly onRelayed?: ((queue: string, count: number) => void) | undefined;
  /** Receives outages and refused jobs, none of which ends the relay. Default `console.warn`. */
  readonly onError?: ((error: DomainError) => void) | undefined;
}

const relayRules = {
  pool: is.objectWith("a pool, such as pg's Pool", 'connect'),
  client: is.objectWith('the result of connect()', 'queue'),
  pollMs: is.integer(1, 3_600_000),
  onRelayed: is.function,
  onError: is.function,
};
/** A batch holds a connection while it waits for its queue, so it gives up early and is retried. */
const timeoutMs = 10_000;

/**
 * Adds jobs from a PostgreSQL transaction, through a table of the jobs that have not reached their queues yet. Import
 * it from `@fleetmq/client/outbox`.
 *
 * @see docs/using/outbox.md
 * @example
 * const outbox = new Outbox();
 * await outbox.add(transaction, 'receipts', { order: 7 }, { delayMs: 60_000 });
 * await using relay = outbox.relay({ pool, client });
 */
export class Outbox {
  readonly #table: OutboxTable;

  /** Names the table, without calling the database. */
  constructor(options: OutboxOptions = {}) {
    const { table = 'outbox' } = checkOptions('Outbox', options, { table: is.string });
    this.#table = new OutboxTable(table);
  }

  /** The SQL that creates or upgrades the table, for your migration. If the table is up to date, it blocks no reader or writer. */
  get schema(): string {
    return this.#table.schema;
  }

  /**
   * Inserts a job on the connection that runs your transaction. Bytes are stored as they are, and any other value as JSON.
   * The options are those of `queue.add`, and `delayMs` counts from now.
   *
   * @throws INVALID_REQUEST for an invalid job, and the driver's own errors.
   */
  async add(transaction: Executor, queue: string, value: unknown, options: JobOptions = {}): Promise<void> {
    checkArgument('the transaction', transaction, is.objectWith('a database connection', 'query'));
    await this.#table.insert(transaction, rowOf(queue, value, options, ambientPorts.clock.wallMs()));
  }

  /** Starts to move committed rows to their queues. Any number of relays can run, in any processes. */
  relay(options: RelayOptions): Relay {
    const checked = checkOptions('relay()', options, relayRules);
    const { pool, client, pollMs = 200, onRelayed, onError = warn } = checked;
    checkArgument('pool', pool, relayRules.pool);
    checkArgument('client', client, relayRules.client);
    return new Relay({
      table: this.#table,
      pool,
      ports: ambientPorts,
      pollMs,
      openProducer: () => client.producer({ deliveryTimeoutMs: timeoutMs, requestTimeoutMs: timeoutMs }),
      queueOf: (name, producer) => client.queue(name, { producer }),
      // What a listener throws must not look like a failed batch.
      onRelayed: (queue, count) => queueMicrotask(() => onRelayed?.(queue, count)),
      onError: (error) => queueMicrotask(() => onError(error)),
    });
  }
}

function warn(error: DomainError): void {
  console.warn(`fleetmq: ${error.message}`);
}
