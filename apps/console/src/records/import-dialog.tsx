/** Imports a file as a bulk load. The load is named after the file, so importing it again resumes instead of duplicating. */
import { LoadError, type LoadProgress } from '@fleetmq/client/web';
import { useState } from 'preact/hooks';
import { formatBytes, plural } from '../format.ts';
import { useClient } from '../state/client.ts';
import { hasCode, isTransient, messageOf } from '../state/errors.ts';
import { type Closable, FormDialog, useCloseSignal } from '../ui/dialog.tsx';
import { Checkbox, Field, type FormValues, Select } from '../ui/form.tsx';
import { refreshRecords } from './search.ts';

const formats = [
  ['', 'By file name'],
  ['csv', 'CSV'],
  ['ndjson', 'NDJSON'],
] as const;

export function ImportDialog({ topic, onClose }: Closable & { topic: string }) {
  const client = useClient();
  const signal = useCloseSignal();
  const [progress, setProgress] = useState<LoadProgress | undefined>(undefined);
  /** After a lost connection, the last chunk may have been stored without a response. */
  const [isUncertain, setIsUncertain] = useState(false);
  const load = async (values: FormValues) => {
    setProgress(undefined);
    setIsUncertain(false);
    const file = values.file('file');
    const { records, earlierRecords } = await client
      .load(topic, file, {
        format: formatOf(values.text('format'), file.name),
        key: values.text('key') || undefined,
        loadId: values.has('again') ? undefined : `console:${[...file.name].slice(-60).join('')}`,
        signal,
        onProgress: setProgress,
      })
      .catch((error: unknown) => {
        // The rows before an invalid one are stored, and only the error reports them.
        if (error instanceof LoadError) setProgress(error.progress);
        setIsUncertain(isTransient(error));
        if (!hasCode(error, 'DUPLICATE_REQUEST')) throw error;
        throw new Error(`${messageOf(error)}\nTo import this file separately, select "Start a new import".`);
      })
      .finally(refreshRecords);
    const earlier =
      earlierRecords === 0 ? '' : ` An earlier import of this file stored ${plural(earlierRecords, 'record')}.`;
    return `Imported ${plural(records - earlierRecords, 'record')}.${earlier}`;
  };
  return (
    <FormDialog title="Import a file" action="Import" onSubmit={load} onClose={onClose}>
      <Field
        label="File"
        name="file"
        type="file"
        required
        hint="Each CSV row or NDJSON line becomes one record. If the import is interrupted, import the file again to resume."
      />
      <div class="fields">
        <Select label="Format" name="format" options={formats} />
        <Field label="Key expression" name="key" class="mono" placeholder="value.id" />
      </div>
      <Checkbox label="Start a new import instead of resuming" name="again" />
      {progress !== undefined && (
        <div role="status">
          <progress aria-label="Import progress" value={progress.bytes} max={progress.totalBytes || 1} />
          <p class="hint">
            {isUncertain && 'At least '}
            {plural(progress.records, 'record')} stored, {formatBytes(progress.bytes)} of{' '}
            {formatBytes(progress.totalBytes)}
          </p>
        </div>
      )}
    </FormDialog>
  );
}

function formatOf(chosen: string, fileName: string): 'csv' | 'ndjson' {
  if (chosen === 'csv' || chosen === 'ndjson') return chosen;
  if (/\.[ct]sv$/i.test(fileName)) return 'csv';
  if (/\.(ndjson|jsonl)$/i.test(fileName)) return 'ndjson';
  throw new Error(`Choose the format of ${fileName}. For compressed files and JSON arrays, use fleetmq load.`);
}
