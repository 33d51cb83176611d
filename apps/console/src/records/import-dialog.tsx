/** Imports a file as a bulk load. Importing it again resumes instead of duplicating. */
import { LoadError, type LoadProgress } from '@fleetmq/client/web';
import { useState } from 'preact/hooks';
import { formatBytes, plural } from '../format.ts';
import { useClient } from '../state/client.ts';
import { hasCode, isTransient, messageOf } from '../state/errors.ts';
import { type Closable, FormDialog, useCloseSignal } from '../ui/dialog.tsx';
import { Checkbox, Field, type FormValues } from '../ui/form.tsx';
import { type Choices, ImportFields, readOptionsOf } from './import-options.tsx';
import { ImportPreview, usePreview } from './import-preview.tsx';
import { LoadIds } from './load-ids.ts';
import { refreshRecords } from './search.ts';

export function ImportDialog({ topic, onClose }: Closable & { topic: string }) {
  const client = useClient();
  const signal = useCloseSignal();
  const [progress, setProgress] = useState<LoadProgress | undefined>(undefined);
  /** After a lost connection, the last chunk may have been stored without a response. */
  const [isUncertain, setIsUncertain] = useState(false);
  const [file, setFile] = useState<File | undefined>(undefined);
  const [isNew, setIsNew] = useState(false);
  const [choices, setChoices] = useState<Choices>({});
  const change = (changes: Choices): void => setChoices({ ...choices, ...changes });
  const reading = usePreview(file, choices);
  const load = async (values: FormValues) => {
    if (file === undefined) return undefined;
    setProgress(undefined);
    setIsUncertain(false);
    const ids = new LoadIds(topic, file);
    if (isNew) ids.startNew();
    // The next attempt resumes this import.
    setIsNew(false);
    const { records, earlierRecords } = await client
      .load(topic, file, {
        ...(await readOptionsOf(file, choices)),
        key: values.text('key') || undefined,
        loadId: ids.current,
        signal,
        onProgress: setProgress,
      })
      .catch((error: unknown) => {
        // The rows before an invalid one are stored, and only the error reports them.
        if (error instanceof LoadError) setProgress(error.progress);
        setIsUncertain(isTransient(error));
        if (error instanceof LoadError && (signal.aborted || isTransient(error))) throw interruption(error);
        // The preview offers the remedies in the dialog's own terms.
        if (error instanceof LoadError && error.remedies.length > 0) throw new Error(error.problem);
        if (!hasCode(error, 'DUPLICATE_REQUEST')) throw error;
        throw new Error(
          `${messageOf(error)}\nTo import this file separately, select "Start a new import". The earlier records stay in the topic.`,
        );
      })
      .finally(refreshRecords);
    ids.finish();
    const earlier =
      earlierRecords === 0 ? '' : ` An earlier import of this file stored ${plural(earlierRecords, 'record')}.`;
    return `Imported ${plural(records - earlierRecords, 'record')}.${earlier}`;
  };
  return (
    <FormDialog title="Import a file" action="Import" kind="wide" onSubmit={load} onClose={onClose}>
      <Field
        label="File"
        onChange={(event) => setFile(event.currentTarget.files?.[0])}
        type="file"
        required
        hint="CSV, NDJSON or an export. If the import is interrupted, import the file again to resume."
      />
      <ImportFields choices={choices} format={reading.format} onChange={change} />
      {file && <ImportPreview {...reading} onChange={change} />}
      <Checkbox label="Start a new import instead of resuming" checked={isNew} onChange={() => setIsNew(!isNew)} />
      {progress !== undefined && (
        <div role="status">
          <progress aria-label="Import progress" value={progress.bytes} max={progress.totalBytes || 1} />
          <p class="hint">
            {isUncertain && 'At least '}
            {plural(progress.records - progress.earlierRecords, 'record')} stored, {formatBytes(progress.bytes)} of{' '}
            {formatBytes(progress.totalBytes)}
            {progress.earlierRecords > 0 &&
              `. An earlier import under this file name stored ${plural(progress.earlierRecords, 'record')}.`}
          </p>
        </div>
      )}
    </FormDialog>
  );
}

function interruption(error: LoadError): Error {
  const cause = hasCode(error, 'CANCELLED') ? '' : `\n${error.message}`;
  const stored = plural(error.progress.records, 'record');
  return new Error(`The import stopped with at least ${stored} stored. Import the file again to resume.${cause}`);
}
