/** Converts between a job and its row. Both directions check the options, because any program can insert rows with SQL. */
import { base64Encode } from '@bufbuild/protobuf/wire';
import { DomainError } from '@fleetmq/shared';
import { checkArgument } from '../options/call-bounds.ts';
import { is } from '../options/check-options.ts';
import { toHeaders } from '../producer/record-fields.ts';
import { delayOf } from '../queues/job.ts';
import { checkJobOptions, type JobOptions, queueNameRule } from '../queues/job-options.ts';
import { fromBase64 } from '../values/record-json.ts';
import { codec, isBytes } from '../values/serde.ts';

export interface NewRow {
  readonly queue: string;
  readonly key: string | null;
  /** JSON. It is null if `bytes` is not. */
  readonly value: string | null;
  /** Base64. */
  readonly bytes: string | null;
  /** JSON. */
  readonly options: string;
}

export interface RowAddress {
  readonly id: string;
  /** The row's physical location, which cannot change while the relay has locked it. */
  readonly ctid: string;
}

export interface Row extends Omit<NewRow, 'queue'>, RowAddress {
  readonly job_id: string;
  /** By the database's clock. */
  readonly created_ms: string;
  /** The `jobId`, if the job has `ifPending: 'replace'`. */
  readonly replaces: string | null;
}

const valueRule = is.rule('bytes or a JSON value', (value) => value !== undefined && value !== null);
const json = codec.json<unknown>();

export function rowOf(queue: string, value: unknown, given: JobOptions, nowMs: number): NewRow {
  checkArgument('the queue', queue, queueNameRule);
  checkArgument('value', value, valueRule);
  const { key = null, headers, ...options } = checkJobOptions('outbox.add()', given);
  if (key !== null) checkArgument('key', key, is.string);
  delayOf(options, nowMs);
  const pairs = headers && toHeaders(headers).map((header) => [header.key, { base64: base64Encode(header.value) }]);
  return {
    queue,
    key,
    value: isBytes(value) ? null : codec.string.decode(json.encode(value)),
    bytes: isBytes(value) ? base64Encode(value) : null,
    options: JSON.stringify({ ...options, headers: pairs }),
  };
}

export function highestId(rows: readonly Row[]): string {
  return rows.map(({ id }) => id).reduce((highest, id) => (BigInt(id) > BigInt(highest) ? id : highest));
}

/** Throws INVALID_REQUEST. */
export function jobOf(row: Row, nowMs: number): { readonly value: string | Uint8Array; readonly options: JobOptions } {
  const stored: unknown = JSON.parse(row.options, withBytes);
  if (typeof stored !== 'object' || stored === null || Array.isArray(stored)) {
    throw new DomainError('INVALID_REQUEST', 'the column "options" must hold a JSON object');
  }
  const at = 'at' in stored && typeof stored.at === 'string' ? { at: new Date(stored.at) } : {};
  const checked = checkJobOptions('the column "options"', { ...stored, ...at });
  const due = { delayMs: undefined, at: dueTimeOf(checked, Number(row.created_ms), nowMs) };
  return {
    value: row.value ?? (fromBase64(row.bytes as string) as Uint8Array),
    // With an ID, the queue drops the job if a relay has added it and then crashed before its commit.
    options: { ...checked, key: row.key ?? checked.key, jobId: checked.jobId ?? row.job_id, ...due },
  };
}

/**
 * A job is due as if it had been added at the insert, however long its row has waited. That includes a job without a delay, or
 * later rows whose delays ran out in the table would pass it. It never waits for a database whose clock is ahead.
 */
function dueTimeOf(options: JobOptions, createdMs: number, nowMs: number): Date {
  const delayMs = delayOf(options, nowMs);
  return options.at ?? new Date(delayMs ? createdMs + delayMs : Math.min(createdMs, nowMs));
}

/** Reads a header's value in the form `{ base64 }`. */
function withBytes(name: string, value: unknown): unknown {
  const { base64 } = Object(value);
  return name !== '' && name !== 'headers' && typeof base64 === 'string' ? (fromBase64(base64) ?? value) : value;
}
