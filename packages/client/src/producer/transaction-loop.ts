/**
 * The loop of a transactional producer's `run`, which a page downloads with the producer's code. It never retries a transaction with
 * records that it holds: an abort makes the consumer deliver them again, unless another member has their partition by then.
 */
import { backoffMs, type DomainError, isDomainError } from '@fleetmq/shared';
import { checkArgument } from '../options/call-bounds.ts';
import { is } from '../options/check-options.ts';
import type { ClientPorts } from '../rpc/ports.ts';
import { sleep } from '../rpc/retry.ts';

interface Source<Input> {
  polls(): AsyncIterable<readonly { readonly records: readonly Input[] }[]>;
}

interface Transactions<Transaction, Consumer> {
  transaction(work: (transaction: Transaction) => Promise<unknown>, options: { consumer: Consumer }): Promise<unknown>;
}

const backoff = { baseMs: 100, maxMs: 2_000 };

export async function runTransactions<Input, Transaction, Consumer>(
  producer: Transactions<Transaction, Consumer>,
  consumer: Consumer & Source<Input>,
  work: (transaction: Transaction, records: readonly Input[]) => Promise<unknown>,
  { random, timers }: ClientPorts,
): Promise<void> {
  checkArgument('consumer', consumer, is.objectWith('a consumer with a group', 'beginTransaction'));
  checkArgument('work', work, is.function);
  let failures = 0;
  for await (const batches of consumer.polls()) {
    const records = batches.flatMap((batch) => batch.records);
    try {
      await producer.transaction((transaction) => work(transaction, records), { consumer });
      failures = 0;
    } catch (error) {
      if (!isTemporaryAbort(error)) throw error;
      console.warn(`fleetmq: a transaction was aborted, so its records will be processed again: ${error.message}`);
      failures++;
      await sleep(backoffMs(failures, backoff, random), timers);
    }
  }
}

function isTemporaryAbort(error: unknown): error is DomainError {
  return isDomainError(error) && !error.outcomeUnknown && (error.retriable || error.code === 'TRANSACTION_ABORTED');
}
