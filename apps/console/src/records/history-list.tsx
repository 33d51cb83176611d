/** Stored records, a page at a time. A search that is stopped, or whose tab is hidden, resumes from its page token. */
import type { QueryProgress, QueryRecord } from '@fleetmq/client/web';
import { useState } from 'preact/hooks';
import { formatCount, plural } from '../format.ts';
import { messageOf } from '../state/errors.ts';
import { setParams } from '../state/route.ts';
import { type StreamContext, useStream } from '../state/stream.ts';
import { FirstRecord } from '../topics/first-record.tsx';
import { useTopicSchema } from '../topics/topic-schema.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { Button, ParamCheckbox } from '../ui/form.tsx';
import { Card } from '../ui/layout.tsx';
import { Empty, Failure, Loading, Notice } from '../ui/states.tsx';
import { sourceTopicOf } from './dead-letters.ts';
import { ExportDialog } from './export-dialog.tsx';
import { headerExpressionOf, plainTextOf } from './filter.ts';
import { ExpressionFailures, RecordTable } from './record-table.tsx';
import { bytesMax, queryOptionsOf, refreshRecords, type Search, sizeOf } from './search.ts';
import { SendBackDialog } from './send-back-dialog.tsx';

const pageSize = 100;

class History {
  readonly records: QueryRecord[] = [];
  /** The totals of all pages. */
  progress: Pick<QueryProgress, 'fraction' | 'scannedRecords' | 'failedRecords' | 'firstFailure'> = {
    fraction: 0,
    scannedRecords: 0,
    failedRecords: 0,
    firstFailure: undefined,
  };
  isComplete = false;
  /** Whether an open transaction has hidden records at any time since the search began. */
  isHeldBack = false;
  #bytes = 0;
  #pageToken: string | undefined;

  get isFull(): boolean {
    return this.#bytes >= bytesMax;
  }

  /** Reads until there are `count` records. */
  async read(search: Search, count: number, { client, signal, changed }: StreamContext): Promise<void> {
    const before = this.progress;
    const query = client.query({
      ...queryOptionsOf(search),
      limit: count - this.records.length,
      pageToken: this.#pageToken,
      signal,
      onProgress: (page) => {
        this.progress = {
          fraction: before.fraction + (1 - before.fraction) * page.fraction,
          scannedRecords: before.scannedRecords + page.scannedRecords,
          failedRecords: before.failedRecords + page.failedRecords,
          firstFailure: before.firstFailure ?? page.firstFailure,
        };
        changed();
      },
    });
    try {
      for await (const record of query) {
        this.records.push(record);
        this.#bytes += sizeOf(record);
        changed();
        if (this.isFull) break;
      }
    } finally {
      this.#pageToken = query.pageToken ?? this.#pageToken;
      this.isComplete = query.stopReason === 'end';
    }
  }
}

export function HistoryList({ search, isHeldBack }: { search: Search; isHeldBack: boolean }) {
  const [history] = useState(() => new History());
  const [wanted, setWanted] = useState(pageSize);
  const [isReading, setIsReading] = useState(true);
  const [dialog, open] = useDialog();
  const error = useStream(isReading, async (context) => {
    if (history.records.length < wanted) await history.read(search, wanted, context);
    setIsReading(false);
  });
  const { records, progress, isComplete, isFull } = history;
  const isFiltered = search.where !== '';
  // The list does not grow when the transaction ends, so it remains incomplete until the next search.
  history.isHeldBack ||= isHeldBack;
  const readMore = (): void => {
    setWanted(records.length + pageSize);
    setIsReading(true);
  };
  const exportRecords = (): void => {
    setIsReading(false);
    open((onClose) => <ExportDialog search={search} shown={[...records]} hasMore={!isComplete} onClose={onClose} />);
  };
  const sendBack = (): void => {
    setIsReading(false);
    open((onClose) => <SendBackDialog search={search} onClose={onClose} />);
  };

  if (error !== undefined && records.length === 0) {
    return (
      <Card>
        <Failure error={error} />
      </Card>
    );
  }
  return (
    <Card>
      {error !== undefined && <Notice tone="danger">{messageOf(error)}</Notice>}
      <ExpressionFailures count={progress.failedRecords} first={progress.firstFailure} />
      {isFull && <Notice>The list is full. Narrow the search or choose another start to see more.</Notice>}
      {history.isHeldBack && !isHeldBack && (
        <Notice tone="warning">
          An open transaction hid records during this search, so the list may be incomplete.{' '}
          <Button onClick={refreshRecords}>Search again</Button>
        </Notice>
      )}
      <RecordTable
        records={records}
        onReachEnd={isComplete || isFull ? undefined : readMore}
        empty={isReading ? <Loading /> : <NoRecords search={search} history={history} />}
      />
      <div class="table-footer">
        <span role="status">
          {isReading ? 'Searching… ' : isComplete && !history.isHeldBack && records.length > 1 ? 'All ' : ''}
          {plural(records.length, 'record')}
          {isFiltered && ` found among ${formatCount(progress.scannedRecords)} read`}
        </span>
        {isReading && isFiltered && <progress aria-label="Search progress" value={progress.fraction} />}
        <ParamCheckbox label="Uncommitted" name="uncommitted" />
        {!isComplete && !isFull && (
          <Button onClick={isReading ? () => setIsReading(false) : readMore}>{isReading ? 'Stop' : 'Load more'}</Button>
        )}
        {records.some((record) => sourceTopicOf(record) !== undefined) && (
          <Button icon="back" needs={['WRITE', 'topic']} onClick={sendBack}>
            Send back all matches
          </Button>
        )}
        <Button icon="download" disabled={records.length === 0} onClick={exportRecords}>
          Export
        </Button>
      </div>
      {dialog}
    </Card>
  );
}

function NoRecords({ search: { topic, where, from, partition }, history }: { search: Search; history: History }) {
  const { codec } = useTopicSchema();
  if (!history.isComplete) return <Empty title="The search was stopped before it found a record" />;
  if (history.isHeldBack) return <Empty title="The search found no committed record" />;
  const text = plainTextOf(where);
  if (text !== undefined) {
    return (
      <Empty title={`No key or ${codec ? 'string field' : 'value'} contains this text`}>
        <Button onClick={() => setParams({ where: headerExpressionOf(text) })}>Search the headers</Button>
      </Empty>
    );
  }
  return where + from + partition === '' ? <FirstRecord topic={topic} /> : <Empty title="No record matches" />;
}
