/** Shows what importing a file would store, or why it cannot be read, with buttons for the options that would settle that. */
import { describeReading, escapeText, readExportedRecord } from '@fleetmq/client/formats';
import { LoadError, type LoadPreview, type PreviewOptions, previewLoad } from '@fleetmq/client/web';
import { useEffect, useState } from 'preact/hooks';
import { formatTime, plural } from '../format.ts';
import { messageOf } from '../state/errors.ts';
import { useTopicSchema } from '../topics/topic-schema.tsx';
import { Button } from '../ui/form.tsx';
import { Notice } from '../ui/states.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { preview } from './content.ts';
import { applying, type Choices, readOptionsOf } from './import-options.tsx';
import { ShortContent, ShortValue } from './record-drawer.tsx';

interface Reading {
  readonly format?: PreviewOptions['format'] | undefined;
  /** Both are undefined while the file is being read. */
  readonly result?: LoadPreview;
  readonly error?: unknown;
}

const typingPauseMs = 250;
const recordsShown = 5;

/** Reads the whole file again whenever it or the choices change. */
export function usePreview(file: File | undefined, choices: Choices): Reading {
  const { schema } = useTopicSchema();
  const [reading, setReading] = useState<Reading>({});
  useEffect(() => {
    const stopping = new AbortController();
    const { signal } = stopping;
    const update = (changes: Reading) => signal.aborted || setReading(({ format }) => ({ format, ...changes }));
    const read = async (chosen: File): Promise<void> => {
      const options = await readOptionsOf(chosen, choices);
      update({ format: options.format });
      update({ result: await previewLoad(chosen, { ...options, schema, limit: recordsShown, signal }) });
    };
    update({});
    const timer = setTimeout(() => file && read(file).catch((error: unknown) => update({ error })), typingPauseMs);
    return () => {
      stopping.abort();
      clearTimeout(timer);
    };
  }, [file, choices, schema]);
  return reading;
}

const valueColumns: Column<string>[] = [
  { title: 'Value', kind: 'mono', cell: (json) => preview(new TextEncoder().encode(json)) },
];

const recordColumns: Column<string>[] = [
  { title: 'Time', width: 13, isMinor: true, cell: (json) => formatTime(readExportedRecord(json).timestampMs) },
  {
    title: 'Key',
    kind: 'mono',
    width: 9,
    cell: (json) => <ShortContent bytes={readExportedRecord(json).keyBytes} absent="none" />,
  },
  {
    title: 'Value',
    kind: 'mono',
    cell: (json) => <ShortValue bytes={readExportedRecord(json).valueBytes} absent="tombstone" />,
  },
  {
    title: 'Headers',
    kind: 'number',
    width: 6,
    isMinor: true,
    cell: (json) => readExportedRecord(json).headers.length,
  },
];

const explanations = {
  csv: 'Each row becomes a JSON value.',
  ndjson: 'Each line becomes a value.',
  records: 'It is an export, so keys, headers and timestamps are restored.',
};

interface PreviewProps extends Reading {
  readonly onChange: (changes: Choices) => void;
}

export function ImportPreview({ format, result, error, onChange }: PreviewProps) {
  const { schema, codec } = useTopicSchema();
  if (error !== undefined) {
    const { problem, remedies } = error instanceof LoadError ? error : { problem: messageOf(error), remedies: [] };
    const isPartial = format !== 'csv' && error instanceof LoadError && (error.line ?? 0) > 1;
    return (
      <div class="stack tight">
        <Notice tone="warning">
          {problem}
          {isPartial && '\nImporting the file would store only the records before that line.'}
        </Notice>
        {remedies.map((remedy) => {
          const { title, changes } = applying(remedy);
          return (
            <div key={title} class="row remedy">
              <Button onClick={() => onChange(changes)}>{title}</Button>
              <span class="muted">{remedy.when}</span>
            </div>
          );
        })}
      </div>
    );
  }
  if (result === undefined || format === undefined) return <progress aria-label="Checking the file" />;
  const columns = format === 'records' ? recordColumns : valueColumns;
  return (
    <div class="stack tight">
      <p role="status">
        <strong>The file has {plural(result.records, 'record')}.</strong> {explanations[format]}
        {codec && format !== 'records' && ` It is stored as ${schema?.message}.`}
      </p>
      {describeReading(result, (remedy) => `set ${applying(remedy).title} ${remedy.when}`).map((line) => (
        <p key={line} class="hint">
          {escapeText(line).replace(/^./, (letter) => letter.toUpperCase())}
        </p>
      ))}
      {result.records > 0 && (
        <div class="card">
          <Table label="Preview" columns={columns} rows={result.first} keyOf={(_, index) => index} />
        </div>
      )}
    </div>
  );
}
