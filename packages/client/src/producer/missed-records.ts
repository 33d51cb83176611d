/**
 * Decides whether a transaction may commit although some of its records were refused because their topic did not exist.
 *
 * Such a record never left the client, so the work can create the topic and send it again. A transaction must never commit without
 * a record that its work has sent, so each refused record needs its own later send with the same contents.
 */
import { base64Encode } from '@bufbuild/protobuf/wire';
import type { RecordHeader } from '@fleetmq/record';
import { DomainError, jobDelayHeader } from '@fleetmq/shared';
import type { Accepted } from './record.ts';

/** Beyond this size of the remembered records, a refusal fails the transaction permanently. */
const bytesMax = 32 * 1024 * 1024;

export class MissedRecords {
  /** For each topic and each record's contents, the errors of the refusals that no later send has replaced. */
  readonly #topics = new Map<string, Map<string, DomainError[]>>();
  readonly #errors = new WeakSet<DomainError>();
  #bytes = 0;

  /** The error of a record that has not been sent again, if there is one. */
  get failure(): DomainError | undefined {
    const [records] = this.#topics.values();
    const [errors] = records?.values() ?? [];
    return errors?.[0];
  }

  /** Whether sending a record again can make up for this error. */
  isCurable(error: DomainError): boolean {
    return this.#errors.has(error);
  }

  /** Notes a record whose topic lookup has failed, and returns the error with which to refuse it. */
  onRefused(record: Accepted, cause: DomainError): DomainError {
    if (cause.code !== 'TOPIC_NOT_FOUND' || this.#bytes + record.cost > bytesMax) return cause;
    // The lookup's own error is shared, and may also fail a batch that was sent.
    const error = new DomainError(cause.code, cause.message, { cause });
    const records = this.#topics.get(record.topic) ?? new Map<string, DomainError[]>();
    const contents = contentsOf(record);
    const errors = records.get(contents) ?? [];
    errors.push(error);
    records.set(contents, errors);
    this.#topics.set(record.topic, records);
    this.#errors.add(error);
    this.#bytes += record.cost;
    return error;
  }

  /** Lets the record replace an equal one that was refused. If it fails too, that is a new failure. */
  onSent(record: Accepted): void {
    const records = this.#topics.get(record.topic);
    if (records === undefined) return;
    const contents = contentsOf(record);
    const errors = records.get(contents);
    if (errors === undefined) return;
    errors.pop();
    if (errors.length === 0) records.delete(contents);
    if (records.size === 0) this.#topics.delete(record.topic);
  }
}

/** Returns text that is equal for two records only if the caller gave them the same contents. */
function contentsOf({ key, value, headers = [], partition, hasOwnTime, timestampMs }: Accepted): string {
  const ownHeaders = headers.filter((header, index) => !variesBySend(header, headers[index - 1]));
  return JSON.stringify({
    key: key && base64Encode(key),
    value: value && base64Encode(value),
    headers: ownHeaders.map((header) => [header.key, base64Encode(header.value)]),
    partition,
    timestampMs: hasOwnTime ? timestampMs : undefined,
  });
}

/** Each send has its own trace context, and computes the delay that follows a job's due time from the current time. */
function variesBySend({ key }: RecordHeader, previous: RecordHeader | undefined): boolean {
  if (key === jobDelayHeader) return previous?.key === jobDelayHeader;
  return key === 'traceparent' || key === 'tracestate';
}
