/** `fleetmq txn`. */
import {
  DescribeTransactionResponseSchema,
  type TransactionSummary,
  TransactionSummarySchema,
} from '@fleetmq/gen/client/producer';
import { confirm, type DestructiveOptions, requireConfirmable } from '../confirm.ts';
import { say } from '../output/notices.ts';
import { type Column, plainOf, printOne, printRows } from '../output/print.ts';
import { countOf } from '../output/words.ts';
import { type CommonOptions, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';

interface ListOptions extends CommonOptions {
  readonly prefix?: string;
  readonly open?: boolean;
}

const columns: Column<TransactionSummary>[] = [
  { title: 'TRANSACTIONAL ID', value: ({ transactionalId }) => transactionalId },
  { title: 'STATE', value: ({ state }) => state },
  { title: 'AGE', value: ({ age }) => secondsOf(age), align: 'right' },
  { title: 'TIMEOUT', value: ({ timeout }) => secondsOf(timeout), align: 'right' },
  { title: 'PRODUCER', value: ({ producerId }) => producerId, align: 'right' },
  { title: 'EPOCH', value: ({ producerEpoch }) => producerEpoch, align: 'right' },
];

export async function listTransactions(terminal: Terminal, options: ListOptions): Promise<void> {
  const { prefix = '', open = false } = options;
  const missing: string[] = [];
  const found = await withClient(terminal, options, ({ admin }) =>
    admin.transactions.list({
      prefix,
      openOnly: open,
      onMissing: ({ partition, reason }) =>
        missing.push(`the list lacks the transactional IDs of __transactions-${partition}: ${reason}`),
    }),
  );
  await printRows(terminal, options.output, found, columns, (each) => plainOf(TransactionSummarySchema, each));
  for (const text of missing) await say(terminal, {}, `warning: ${text}`);
}

export async function describeTransaction(terminal: Terminal, id: string, options: CommonOptions): Promise<void> {
  const described = await withClient(terminal, options, ({ admin }) => admin.transactions.describe(id));
  const { transaction, partitions, groups } = described;
  await printOne(terminal, options.output, plainOf(DescribeTransactionResponseSchema, described), () => [
    `${id}: ${transaction?.state} for ${secondsOf(transaction?.age)}`,
    ...partitions.map(({ topic, partition }) => `  ${topic}-${partition}`),
    ...groups.map((group) => `  offsets of group ${group}`),
  ]);
}

export async function abortTransaction(terminal: Terminal, id: string, options: DestructiveOptions): Promise<void> {
  const action = `abort the open transaction of ${id}`;
  requireConfirmable(terminal, options, action);
  await withClient(terminal, options, async ({ admin }) => {
    const { transaction, partitions } = await admin.transactions.describe(id);
    const plan = {
      action: `${action} and discard its writes to ${countOf(partitions.length, 'partition')}`,
      plain: { transactionalId: id, aborted: false, partitions: partitions.length },
    };
    if (!(await confirm(terminal, options, plan))) return;
    // The producer may have begun another transaction while the user was reading the prompt.
    const isOpen = transaction?.state === 'open' || transaction?.state === 'aborting';
    const aborted = isOpen && (await admin.transactions.abort(id, { only: transaction }));
    const unchanged = isOpen
      ? `the transaction of ${id} has already ended, so nothing was aborted`
      : `${id} has no open transaction`;
    await printOne(terminal, options.output, { transactionalId: id, aborted }, () => [
      aborted ? `the transaction of ${id} is aborted` : unchanged,
    ]);
  });
}

function secondsOf(duration: { readonly seconds: bigint; readonly nanos: number } | undefined): string {
  return duration === undefined ? '' : `${Number(duration.seconds) + Math.floor(duration.nanos / 1e8) / 10} s`;
}
