/** Aggregates of a topic as a chart and a table, which can follow new records. The query is in the URL. */

import { escapeText, parseDuration } from '@fleetmq/client/formats';
import type { QueryColumn, QueryOptions, QueryProgress, QueryRow } from '@fleetmq/client/web';
import { useState } from 'preact/hooks';
import { formatCount, formatTime, plural } from '../format.ts';
import { route, setParams, useParam } from '../state/route.ts';
import { type StreamContext, useStream } from '../state/stream.ts';
import { useDialog } from '../ui/dialog.tsx';
import { Button, Field, linesOf, ParamCheckbox, Select, TextArea, useDraft } from '../ui/form.tsx';
import { Card } from '../ui/layout.tsx';
import { Empty, Failure, Loading, Notice } from '../ui/states.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { AggregateChart } from './aggregate-chart.tsx';
import { cellText } from './content.ts';
import { ExportRowsDialog } from './export-dialog.tsx';
import { useExpressionCheck } from './expression-check.tsx';
import { expressionOf } from './filter.ts';
import { HeldBackNotice, useHeldBack } from './held-back.tsx';
import { ExpressionFailures } from './record-table.tsx';
import { refreshRecords, searchRuns } from './search.ts';

/** The URL parameters and their defaults. `select` and `by` have one expression on each line. */
const defaults = { select: 'count()', by: '', where: '', window: '', last: '' };
type Spec = typeof defaults;

const windows = [
  ['', 'None'],
  ['1s', '1 second'],
  ['10s', '10 seconds'],
  ['1m', '1 minute'],
  ['10m', '10 minutes'],
  ['1h', '1 hour'],
  ['1d', '1 day (UTC)'],
] as const;
const ranges = [
  ['', 'All records'],
  ['5m', 'Last 5 minutes'],
  ['1h', 'Last hour'],
  ['1d', 'Last day'],
  ['7d', 'Last 7 days'],
] as const;

function expressionsOf({ select, by, where }: Pick<Spec, 'select' | 'by' | 'where'>) {
  const groupBy = linesOf(by);
  const options = {
    where: expressionOf(where),
    select: linesOf(select.trim() || defaults.select),
    groupBy: groupBy.length > 0 ? groupBy : undefined,
  };
  return options satisfies QueryOptions;
}

export function AggregateTab({ topic }: { topic: string }) {
  const { params } = route.use();
  const run = searchRuns.use();
  const isLive = useParam('live') !== '';
  const names = Object.keys(defaults) as (keyof Spec)[];
  const spec = Object.fromEntries(names.map((name) => [name, params.get(name) ?? defaults[name]])) as Spec;
  const heldBack = useHeldBack({ topic, partition: '', isUncommitted: false });
  return (
    <>
      <AggregateForm spec={spec} />
      <HeldBackNotice heldBack={heldBack} />
      {names.some((name) => params.has(name)) ? (
        <Results key={JSON.stringify([spec, isLive, run])} topic={topic} spec={spec} isLive={isLive} />
      ) : (
        <Card>
          <Empty icon="overview" title="Count, sum or average the records of this topic">
            <p>
              For example, compute <code>sum(value.total)</code> and group by <code>value.country</code>. Choose a time
              window to chart the result over time.
            </p>
          </Empty>
        </Card>
      )}
    </>
  );
}

function AggregateForm({ spec }: { spec: Spec }) {
  const [select, setSelect] = useDraft(spec.select);
  const [by, setBy] = useDraft(spec.by);
  const [where, setWhere] = useDraft(spec.where);
  const [window, setWindow] = useDraft(spec.window);
  const [last, setLast] = useDraft(spec.last);
  const check = useExpressionCheck({ ...expressionsOf({ select, by, where }), where });
  return (
    <form
      class="stack tight"
      onSubmit={(event) => {
        event.preventDefault();
        setParams({ select: select.trim() || defaults.select, by: by.trim(), where: where.trim(), window, last });
        refreshRecords();
      }}
    >
      <div class="toolbar">
        <TextArea
          label="Compute (one per line)"
          rows={1}
          value={select}
          onInput={(event) => setSelect(event.currentTarget.value)}
          {...check('select')}
        />
        <TextArea
          label="Group by (one per line)"
          rows={1}
          placeholder="value.country"
          value={by}
          onInput={(event) => setBy(event.currentTarget.value)}
          {...check('groupBy')}
        />
      </div>
      <div class="toolbar">
        <Field
          label="Filter"
          class="mono"
          placeholder="value.total > 100"
          value={where}
          onInput={(event) => setWhere(event.currentTarget.value)}
          {...check('where')}
        />
        <Select label="Time window" options={windows} selected={window} onChange={setWindow} />
        <Select label="Range" options={ranges} selected={last} onChange={setLast} />
        <Button type="submit" kind="primary">
          Run
        </Button>
      </div>
    </form>
  );
}

class Aggregate {
  columns: readonly QueryColumn[] = [];
  rows: readonly QueryRow[] | undefined;
  progress: QueryProgress | undefined;
  windowMs: number | undefined;
  isComplete = false;

  /** An aggregate has no page token, so each call reads the whole range. The last rows stay on screen meanwhile. */
  async read(topic: string, spec: Spec, follow: boolean, { client, signal, changed }: StreamContext): Promise<void> {
    this.windowMs = spec.window === '' ? undefined : parseDuration(spec.window);
    const lastMs = spec.last === '' ? undefined : parseDuration(spec.last);
    // The range starts at a window's start, or the first window would be incomplete.
    const startMs = lastMs && Math.floor((Date.now() - lastMs) / (this.windowMs ?? 1)) * (this.windowMs ?? 1);
    const options = { ...expressionsOf(spec), topic, windowMs: this.windowMs, follow, signal };
    const validation = await client.validateQuery(options);
    if (!validation.isValid) throw validation.error;
    if (!validation.isAggregate) throw new Error('Compute needs an aggregate function, such as count, avg or median.');
    const onProgress = (progress: QueryProgress): void => {
      this.progress = progress;
      changed();
    };
    const query = client.query({ ...options, from: startMs ? new Date(startMs) : 'earliest', onProgress });
    this.columns = validation.columns;
    for await (const rows of query.tables()) {
      this.rows = rows;
      changed();
    }
    this.isComplete = true;
  }
}

function Results({ topic, spec, isLive }: { topic: string; spec: Spec; isLive: boolean }) {
  const [aggregate] = useState(() => new Aggregate());
  const error = useStream(!aggregate.isComplete, (context) => aggregate.read(topic, spec, isLive, context));
  const { columns, rows = [], progress, windowMs, isComplete } = aggregate;
  const [dialog, open] = useDialog();
  if (error !== undefined) {
    return (
      <Card>
        <Failure error={error} />
      </Card>
    );
  }
  const isReading = !isComplete && progress?.isLive !== true;
  const tableColumns = columns.map(({ name, isKey }, index): Column<QueryRow> => {
    const textOf = (cell: string): string => {
      if (windowMs && index === 0) return formatTime(Date.parse(cellText(cell))).slice(0, -4);
      // Sums of fractions end in rounding noise. The tooltip and the export have all digits.
      const isNoisy = !isKey && /^-?\d{1,10}\.\d{7,}$/.test(cell);
      return isNoisy ? String(Number(Number(cell).toPrecision(12))) : escapeText(cellText(cell));
    };
    return {
      title: name,
      kind: isKey ? undefined : 'number',
      cell: ({ cells }) => <span title={cells[index]}>{textOf(cells[index] as string)}</span>,
      sortBy: ({ values }) => values[name],
    };
  });
  const save = () =>
    open((onClose) => <ExportRowsDialog topic={topic} columns={columns} rows={rows} onClose={onClose} />);
  return (
    <>
      <AggregateChart columns={columns} rows={rows} windowMs={windowMs} />
      <div class="columns">
        <Card>
          <ExpressionFailures count={progress?.failedRecords ?? 0} first={progress?.firstFailure} />
          {progress?.aggregateFailures?.map(({ column, records, first }) => (
            <Notice key={column} tone="warning">
              {column} left out {plural(records, 'record')}. First failure: {first}
            </Notice>
          ))}
          <Table
            label="Aggregates"
            columns={tableColumns}
            rows={windowMs ? rows.toReversed() : rows}
            keyOf={({ id }) => id}
            empty={isReading ? <Loading /> : <Empty title="No record matches" />}
          />
          <div class="table-footer">
            <span role="status" aria-live="off" class={progress?.isLive ? 'live' : ''}>
              {isReading ? 'Reading…' : plural(rows.length, 'row')} · {formatCount(progress?.matchedRecords ?? 0)} of{' '}
              {plural(progress?.scannedRecords ?? 0, 'record')} matched
            </span>
            {isReading && <progress aria-label="Query progress" value={progress?.fraction ?? 0} />}
            <ParamCheckbox label="Follow new records" name="live" />
            <Button icon="download" disabled={rows.length === 0} onClick={save}>
              Export CSV
            </Button>
          </div>
        </Card>
      </div>
      {dialog}
    </>
  );
}
