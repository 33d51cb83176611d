/**
 * `fleetmq produce`. It reads as fast as the producer accepts records. When it stops early, at a bad line, a failed record or Ctrl-C,
 * it first waits for the records already sent, and then reports where the input can be resumed.
 */
import type { CompressionName, DeliveryReport, RetryReport } from '@fleetmq/client';
import { findSchema, valueCodecOf } from '@fleetmq/client/formats';
import { errorCatalogue } from '@fleetmq/shared';
import type { Acks } from '../arguments/parse.ts';
import { Cancelled, CommandError, describeFailure, UsageError } from '../failure.ts';
import { InputError } from '../input/input-error.ts';
import { openSource, type Source } from '../input/source.ts';
import { idleMs, say, sayWhenIdle } from '../output/notices.ts';
import { type Column, type OutputFormat, printRows } from '../output/print.ts';
import { startProgress } from '../output/progress.ts';
import { countOf, formatBytes } from '../output/words.ts';
import type { SchemaOption } from '../records/decoding.ts';
import { type ReadOptions, RecordReader } from '../records/record-reader.ts';
import { type Extent, type Rejection, Upload } from '../records/upload.ts';
import { type ConnectionOptions, createIfMissing, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';

interface ProduceOptions extends ConnectionOptions, ReadOptions, SchemaOption {
  readonly output: OutputFormat | 'none';
  readonly file?: string;
  readonly create?: boolean;
  readonly compression?: CompressionName;
  readonly acks?: Acks;
}

const columns: Column<Extent>[] = [
  { title: 'PARTITION', value: ({ partition }) => partition, align: 'right' },
  { title: 'RECORDS', value: ({ records }) => records, align: 'right' },
  { title: 'FIRST', value: ({ first }) => first, align: 'right' },
  { title: 'LAST', value: ({ last }) => last, align: 'right' },
];

export async function produce(terminal: Terminal, topic: string, options: ProduceOptions): Promise<void> {
  if ((options.file ?? '-') === '-' && [options.passwordFile, options.tokenFile].includes('-')) {
    throw new UsageError('stdin cannot hold both the records and the credentials', 'give the records with --file');
  }
  const reader = new RecordReader(topic, options);
  using source = await openSource(options.file, terminal.stdin);
  await withClient(terminal, options, async (client) => {
    if (options.create === true) await createIfMissing(terminal, options, client, topic);
    const schema = options.schema === false || options.raw === true ? undefined : await findSchema(client.admin, topic);
    reader.codec = schema && valueCodecOf(schema);
    const startedAtMs = performance.now();
    const upload = new Upload(client, {
      acks: options.acks ?? 'all',
      compression: options.compression ?? 'none',
      batchBytes: 512 * 1024,
      recordBytes: 15 * 1024 * 1024,
      lingerMs: terminal.isInteractive ? 5 : 20,
      deliveryTimeoutMs: options.timeout,
      ...reportRetries(terminal, options),
    });
    const stop = await sendAll(terminal, options, source, reader, upload);
    const seconds = ((performance.now() - startedAtMs) / 1000).toFixed(1);
    await say(terminal, options, `${countOf(upload.written, 'record')} to ${topic} in ${seconds} s`);
    for (const note of reader.notes()) await say(terminal, options, note);
    if (options.output !== 'none') await printRows(terminal, options.output, upload.extents, columns);

    const resumeAt = (options.skip ?? 0) + upload.written;
    if (upload.rejection !== undefined) throw rejected(upload.rejection, upload.failed, resumeAt);
    if (stop instanceof InputError) throw badInput(stop, resumeAt, options, reader.codec !== undefined);
    if (stop !== undefined && !terminal.interrupted.aborted) throw stop;
    // Ctrl-C is the normal way to end a stream such as `tail -f`, but it leaves a file unfinished.
    if (stop !== undefined && source.size !== undefined) {
      throw new Cancelled('interrupted before the end of the file', `rerun with --skip ${resumeAt} to resume`);
    }
  });
}

/** Returns the error that stopped the reading, or undefined at the end of the input. */
async function sendAll(
  terminal: Terminal,
  options: ProduceOptions,
  source: Source,
  reader: RecordReader,
  upload: Upload,
): Promise<unknown> {
  const signal = AbortSignal.any([terminal.interrupted, upload.rejected]);
  const isStdin = (options.file ?? '-') === '-';
  const isTyped = isStdin && terminal.isInteractive;
  if (isTyped) await say(terminal, options, 'waiting for input: type one record per line, and press Ctrl-D to finish');
  using _ = sayWhenIdle(terminal, options, () =>
    isTyped || source.bytesRead() > 0 ? undefined : `waiting for input on ${isStdin ? 'stdin' : options.file}`,
  );
  const progress = await startProgress(terminal, options, source.size);
  try {
    for await (const records of reader.read(source.read(signal))) {
      await upload.send(records, signal);
      signal.throwIfAborted();
      progress.update(source.bytesRead(), formatBytes(source.bytesRead()));
    }
    return undefined;
  } catch (error) {
    return error;
  } finally {
    await upload.close().finally(progress.stop);
  }
}

function badInput(
  { message, advice }: InputError,
  resumeAt: number,
  options: ReadOptions,
  isEncoded: boolean,
): UsageError {
  const fix = advice ?? 'fix that line';
  if (resumeAt > 0) {
    return new UsageError(
      message,
      `${fix}, then rerun with --skip ${resumeAt} to resume after the records already written`,
    );
  }
  const isText = !(options.ndjson || options.jsonValues || options.raw || isEncoded);
  return new UsageError(
    message,
    isText && advice !== undefined ? `${fix}; or pass --raw to store the lines unchanged` : fix,
  );
}

/** `resumeAt` counts every record that was skipped or written, including any that followed the rejected one. */
function rejected({ origin, error }: Rejection, failed: number, resumeAt: number): CommandError {
  const failure = describeFailure(error);
  const later = resumeAt - origin.index;
  const advice = failure.advice === undefined ? [] : [failure.advice];
  if (resumeAt > 0) advice.push(`rerun with --skip ${origin.index} to resume at that line`);
  const details = failed > 1 ? [`  ${countOf(failed, 'record')} failed in all`] : [];
  if (later > 0)
    details.push(`  ${countOf(later, 'record')} after that line succeeded, and resuming would duplicate them`);
  if (errorCatalogue[error.code].status === 'deadline_exceeded')
    details.push('  records that timed out may have been written');
  const message = `line ${origin.line}: ${failure.message}`;
  return new CommandError({ ...failure, message, details, advice: advice.join('; ') || undefined });
}

/** Explains a stall, once for each error code. */
function reportRetries(
  terminal: Terminal,
  options: ProduceOptions,
): { readonly onDelivery: (report: DeliveryReport) => void; readonly onRetry: (report: RetryReport) => void } {
  let sinceMs: number | undefined;
  let reported: string | undefined;
  return {
    onDelivery: () => {
      sinceMs = undefined;
      reported = undefined;
    },
    onRetry: ({ error }) => {
      sinceMs ??= performance.now();
      if (error.code === reported || performance.now() - sinceMs < idleMs) return;
      reported = error.code;
      void say(terminal, options, `still trying: ${error.code}: ${error.message}`);
    },
  };
}
