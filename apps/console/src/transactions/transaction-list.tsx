import type { TransactionSummary } from '@fleetmq/gen/client/producer';
import { formatDuration, formatPartitions, toMs } from '../format.ts';
import { useClient } from '../state/client.ts';
import { useIsAllowed } from '../state/permissions.ts';
import { useResource } from '../state/resource.ts';
import { useParam } from '../state/route.ts';
import { type Closable, FormDialog, useDialog } from '../ui/dialog.tsx';
import { ParamCheckbox, SearchBox, useSearch } from '../ui/form.tsx';
import { GuardedButton } from '../ui/guarded-button.tsx';
import { Badge, Card, Facts, Page } from '../ui/layout.tsx';
import { Empty, Loaded, NoneVisible, Notice } from '../ui/states.tsx';
import { type Column, Table } from '../ui/table.tsx';

export function TransactionList() {
  const openOnly = useParam('idle') === '';
  const transactions = useResource(`transactions ${openOnly}`, ({ admin }, signal) =>
    admin.transactions.list({ openOnly, signal }),
  );
  const none = !useIsAllowed(['DESCRIBE', 'transactional_id', '*']) ? (
    <NoneVisible things="transactions" resource="their IDs" />
  ) : (
    <Empty icon="transactions" title="No transaction is open" />
  );
  const matches = useSearch();
  const [dialog, open] = useDialog();
  const abortButton = (transaction: TransactionSummary) =>
    transaction.state === 'open' && (
      <GuardedButton
        needs={['WRITE', 'transactional_id', transaction.transactionalId]}
        class="link"
        aria-label={`Abort ${transaction.transactionalId}`}
        onClick={() => open((onClose) => <AbortDialog only={transaction} onClose={onClose} />)}
      >
        Abort
      </GuardedButton>
    );
  const columns: Column<TransactionSummary>[] = [
    { title: 'Transactional ID', cell: (row) => row.transactionalId, sortBy: (row) => row.transactionalId },
    {
      title: 'State',
      width: 7,
      isMinor: true,
      cell: ({ state }) => (
        <Badge tone={state === 'idle' ? 'neutral' : 'warning'}>
          {state.replace(/^./, (first) => first.toUpperCase())}
        </Badge>
      ),
    },
    {
      title: 'Age',
      kind: 'number',
      width: 6,
      cell: ({ age }) => formatDuration(toMs(age)),
      sortBy: ({ age }) => toMs(age),
    },
    { title: 'Timeout', kind: 'number', width: 6, isMinor: true, cell: ({ timeout }) => formatDuration(toMs(timeout)) },
    { title: 'Producer ID', kind: 'number', width: 13, isMinor: true, cell: ({ producerId }) => String(producerId) },
    { title: 'Epoch', kind: 'number', width: 6, isMinor: true, cell: ({ producerEpoch }) => producerEpoch },
    { title: 'Abort', kind: 'actions', width: 5.5, cell: abortButton },
  ];
  return (
    <Page title="Transactions" summary="An open transaction holds back the consumers that read only committed records.">
      <div class="row spread">
        <SearchBox label="Search transactions" />
        <ParamCheckbox label="Idle producers" name="idle" />
      </div>
      <Card>
        <Loaded resource={transactions}>
          {(rows) => (
            <Table
              label="Transactions"
              columns={columns}
              rows={rows.filter((row) => matches(row.transactionalId))}
              keyOf={(row) => row.transactionalId}
              empty={rows.length === 0 ? none : <Empty icon="transactions" title="No transaction matches the search" />}
            />
          )}
        </Loaded>
      </Card>
      {dialog}
    </Page>
  );
}

function AbortDialog({ only, onClose }: Closable & { only: TransactionSummary }) {
  const id = only.transactionalId;
  const { transactions } = useClient().admin;
  const description = useResource(id, (_, signal) => transactions.describe(id, { signal }));
  const abort = async () =>
    (await transactions.abort(id, { only }))
      ? `Aborted the transaction of ${id}.`
      : `The transaction of ${id} had already ended, so nothing was aborted.`;
  const isStillOpen = (current: TransactionSummary | undefined): boolean =>
    current?.state === 'open' && current.producerId === only.producerId && current.producerEpoch === only.producerEpoch;
  return (
    <FormDialog
      title="Abort this transaction?"
      action="Abort transaction"
      isDestructive
      onSubmit={abort}
      onClose={onClose}
    >
      <p>
        This discards the records and offsets in the open transaction of <strong>{id}</strong>, and its producer's next
        call fails.
      </p>
      <Loaded resource={description}>
        {({ transaction, partitions, groups }) =>
          isStillOpen(transaction) ? (
            <Facts
              kind="list"
              facts={{ Partitions: formatPartitions(partitions) || 'None', Groups: groups.join(', ') || 'None' }}
            />
          ) : (
            <Notice>This transaction has ended in the meantime.</Notice>
          )
        }
      </Loaded>
    </FormDialog>
  );
}
