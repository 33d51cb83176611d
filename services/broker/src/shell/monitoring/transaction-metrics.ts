/** The unfinished transactions that this broker coordinates, each of which holds back READ_COMMITTED consumers. */
import type { TransactionalProducer } from '@fleetmq/coordinator';
import type { Clock } from '@fleetmq/shared';
import { runningMs } from '@fleetmq/shared';
import type { MetricsRegistry } from '@fleetmq/shared/node';
import type { Transactions } from '../coordinators/transactions.ts';

export function observeTransactions(registry: MetricsRegistry, transactions: Transactions, clock: Clock): void {
  registry.sampled(
    {
      name: 'fleetmq_broker_open_transactions',
      help: 'Transactions that this broker coordinates and that are open, committing or aborting.',
    },
    () => unfinishedTransactions(transactions, clock).length,
  );
  registry.sampled(
    {
      name: 'fleetmq_broker_oldest_transaction_age_seconds',
      help: "The longest time that one of this coordinator's transactions has been in its current state: open, committing or aborting. A failover restarts that time.",
    },
    () => unfinishedTransactions(transactions, clock).reduce((oldest, { ageMs }) => Math.max(oldest, ageMs), 0) / 1_000,
  );
}

export function unfinishedTransactions(
  transactions: Transactions,
  clock: Clock,
): (Pick<TransactionalProducer, 'transactionalId' | 'phase'> & { readonly ageMs: number })[] {
  const nowMs = runningMs(clock);
  return [...transactions.hosts()].flatMap(({ coordinator }) =>
    [...coordinator.producers.keys()]
      .map((transactionalId) => coordinator.producerOf(transactionalId))
      .filter(({ phase }) => phase !== 'idle')
      .map((producer) => ({ ...producer, ageMs: coordinator.ageMs(producer, nowMs) })),
  );
}
