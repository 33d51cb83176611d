import { DecodeTally, escapeText } from '@fleetmq/client/formats';
import type { QueryRecord } from '@fleetmq/client/web';
import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { formatTime, plural } from '../format.ts';
import { useTopicSchema } from '../topics/topic-schema.tsx';
import { Notice } from '../ui/states.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { RecordDrawer, ShortContent, ShortValue } from './record-drawer.tsx';

interface RecordTableProps {
  readonly records: readonly QueryRecord[];
  readonly empty: ComponentChildren;
  readonly notices?: readonly string[];
  /** Whether keys identify the rows, so that they come first, even on a narrow screen. */
  readonly isByKey?: boolean;
  /** Called when the last record is opened, so that there can be a next one. */
  readonly onReachEnd?: (() => void) | undefined;
}

/** The column of keys grows to hold a UUID with a short prefix, and leaves the rest to the values. */
const keyCharactersMax = 44;

export function RecordTable({ records, empty, notices = [], isByKey = false, onReachEnd }: RecordTableProps) {
  const [selected, select] = useState<QueryRecord | undefined>(undefined);
  const { decode } = useTopicSchema();
  const tally = new DecodeTally();
  for (const record of records) tally.add(record, decode(record.valueBytes));
  // A live tail drops its oldest records, which may include the one that is open.
  const index = selected === undefined ? -1 : records.indexOf(selected);
  useEffect(() => {
    if (index >= 0 && index === records.length - 1) onReachEnd?.();
  }, [selected]);
  const opener = (record: QueryRecord) => (
    <button
      type="button"
      class="link row-button"
      aria-label={`Offset ${record.offset} of partition ${record.partition}`}
      onClick={() => select(record)}
    >
      {record.offset}
    </button>
  );
  const longestOffset = records.reduce((longest, { offset }) => Math.max(longest, String(offset).length), 5);
  const longestKey = records.reduce((longest, { keyBytes }) => Math.max(longest, keyBytes?.length ?? 0), 0);
  const position: Column<QueryRecord>[] = [
    { title: 'Offset', width: 2 + 0.625 * longestOffset, cell: opener },
    { title: 'Partition', width: 5, isMinor: true, cell: ({ partition }) => partition },
    {
      title: 'Time',
      width: 13,
      isMinor: true,
      cell: ({ timestampMs }) => <span class="muted">{formatTime(timestampMs)}</span>,
    },
  ];
  const content: Column<QueryRecord>[] = [
    {
      title: 'Key',
      kind: 'mono',
      ...(!isByKey && { width: 1.5 + 0.5 * Math.min(Math.max(longestKey, 13), keyCharactersMax), isMinor: true }),
      cell: ({ keyBytes }) => <ShortContent bytes={keyBytes} absent="none" />,
    },
    { title: 'Value', kind: 'mono', cell: ({ valueBytes }) => <ShortValue bytes={valueBytes} absent="tombstone" /> },
  ];
  return (
    <>
      {[...notices, ...tally.notices()].map((notice, at) => (
        <Notice key={at} tone="warning">
          {escapeText(notice).replace(/^./, (letter) => letter.toUpperCase())}
        </Notice>
      ))}
      <Table
        label="Records"
        columns={isByKey ? [...content, ...position] : [...position, ...content]}
        rows={records}
        keyOf={({ partition, offset }) => `${partition} ${offset}`}
        empty={empty}
      />
      {selected && (
        <RecordDrawer
          record={selected}
          previous={index < 0 ? records.at(-1) : records[index - 1]}
          next={index < 0 ? undefined : records[index + 1]}
          onSelect={select}
          onClose={() => select(undefined)}
        />
      )}
    </>
  );
}

/** Without this, a misspelled field would look like an empty topic. */
export function ExpressionFailures({ count, first }: { count: number; first: string | undefined }) {
  if (count === 0) return null;
  return (
    <Notice tone="warning">
      An expression failed for {plural(count, 'record')}. First failure: {first}
    </Notice>
  );
}
