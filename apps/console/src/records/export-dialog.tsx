import { DecodeTally } from '@fleetmq/client/formats';
import type { QueryColumn, QueryRecord, QueryRow } from '@fleetmq/client/web';
import { useMemo, useState } from 'preact/hooks';
import { formatBytes, plural } from '../format.ts';
import { useClient } from '../state/client.ts';
import { useTopicSchema } from '../topics/topic-schema.tsx';
import { type Closable, FormDialog, useCloseSignal } from '../ui/dialog.tsx';
import { Checkbox, type FormValues, Select } from '../ui/form.tsx';
import { csvHeader, csvLine, download } from './export.ts';
import { fieldsLayout, type Layout, type Line, ndjsonLayout, recordsLayout, valueFieldsOf } from './export-layouts.ts';
import { HeldBackNotice, useHeldBack } from './held-back.tsx';
import { queryOptionsOf, type Search } from './search.ts';

interface ExportProps extends Closable {
  readonly search: Search;
  readonly shown: readonly QueryRecord[];
  /** Whether the search may match more records than those shown. */
  readonly hasMore: boolean;
}

/** The file is built in memory. */
const fileBytesMax = 256 * 1024 * 1024;

export function ExportDialog({ search, shown, hasMore, onClose }: ExportProps) {
  const client = useClient();
  const { decode } = useTopicSchema();
  const signal = useCloseSignal();
  const [fraction, setFraction] = useState<number | undefined>(undefined);
  const [format, setFormat] = useState('ndjson');
  const heldBack = useHeldBack(search);
  const hasFields = useMemo(
    () =>
      format === 'csv' && shown.every((record) => valueFieldsOf(record, decode(record.valueBytes)?.json) !== undefined),
    [format],
  );
  const save = async (values: FormValues) => {
    const layout = format === 'csv' ? csvLayoutOf(values) : ndjsonLayout;
    const records =
      values.text('scope') === 'all'
        ? client.query({ ...queryOptionsOf(search), signal, onProgress: (progress) => setFraction(progress.fraction) })
        : shown;
    const lines: Line[] = [];
    const tally = new DecodeTally();
    let size = 0;
    for await (const record of records) {
      const decoded = decode(record.valueBytes);
      tally.add(record, decoded);
      const line = layout.lineOf(record, decoded?.json);
      lines.push(line);
      size += line.text.length;
      if (size > fileBytesMax)
        throw new Error(`The export exceeds ${formatBytes(fileBytesMax)}. Narrow the search, or use fleetmq query.`);
    }
    // A file is always in log order, or producing it would reverse the updates of each key.
    if (search.from === '' || search.from === 'live') lines.reverse();
    download(`${search.topic}.${format}`, [layout.fileOf(lines)]);
    return `${[`Exported ${plural(lines.length, 'record')}`, ...tally.notices()].join('; ')}.`;
  };
  const scopes: [string, string][] = [['shown', `The ${plural(shown.length, 'record')} in the list`]];
  if (hasMore) scopes.unshift(['all', 'Everything that matches the search']);
  return (
    <FormDialog title="Export records" action="Export" onSubmit={save} onClose={onClose}>
      <HeldBackNotice heldBack={heldBack} />
      <Select label="Records" name="scope" options={scopes} />
      <Select
        label="Format"
        onChange={setFormat}
        options={[
          ['ndjson', 'NDJSON, an exact copy that can be imported'],
          ['csv', 'CSV, for spreadsheets'],
        ]}
      />
      {hasFields && (
        <Select
          label="Columns"
          name="columns"
          options={[
            ['fields', 'The fields of the value'],
            ['record', 'The whole record: position, time, key, value and headers'],
          ]}
        />
      )}
      {format === 'csv' && <FormulaGuardField />}
      {fraction !== undefined && <progress aria-label="Export progress" value={fraction} />}
    </FormDialog>
  );
}

interface RowsProps extends Closable {
  readonly topic: string;
  readonly columns: readonly QueryColumn[];
  readonly rows: readonly QueryRow[];
}

export function ExportRowsDialog({ topic, columns, rows, onClose }: RowsProps) {
  const save = async (values: FormValues) => {
    const style = styleOf(values);
    const names = columns.map(({ name }) => name);
    download(`${topic}-aggregate.csv`, [csvHeader(names, style), ...rows.map(({ cells }) => csvLine(cells, style))]);
    return `Exported ${plural(rows.length, 'row')}.`;
  };
  return (
    <FormDialog title="Export as CSV" action="Export" onSubmit={save} onClose={onClose}>
      <FormulaGuardField />
    </FormDialog>
  );
}

function FormulaGuardField() {
  return (
    <div>
      <Checkbox label="Omit the formula guard" name="unguarded" />
      <p class="hint">
        The guard puts an apostrophe before text that starts with =, +, - or @, so that a spreadsheet does not run it.
        Omit it if a program will read the file.
      </p>
    </div>
  );
}

function csvLayoutOf(values: FormValues): Layout {
  const style = styleOf(values);
  return values.text('columns') === 'fields' ? fieldsLayout(style) : recordsLayout(style);
}

function styleOf(values: FormValues) {
  return { formulaGuard: !values.has('unguarded') };
}
