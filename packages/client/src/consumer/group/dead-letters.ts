/**
 * Writes failed records to the dead-letter topic. Whether that succeeds, and how long the record is then kept, must not
 * depend on the record's text, age or size, because a record that cannot be written stops its partition.
 *
 * A dead letter has the current time, since retention counts from a record's timestamp. One that is too large is
 * compressed, then loses most of its error text, and is finally split into parts. Its value is always kept in full.
 */
import { defaultBatchLimits, type RecordHeader } from '@fleetmq/record';
import { boundText, DomainError, isDomainError } from '@fleetmq/shared';
import { show } from '../../check-options.ts';
import type { CompressionName } from '../../producer/options.ts';
import { Producer, type ProducerDeps } from '../../producer/producer.ts';
import { sizeOfHeaders } from '../../producer/record.ts';
import { toHeaders } from '../../producer/record-fields.ts';
import { toClientError } from '../../rpc/errors.ts';
import type { ConsumedRecord } from '../record.ts';

type FailedRecord = ConsumedRecord<unknown, unknown>;

const prefix = 'dead-letter.';
const shortErrorLength = 60;
/** Well below every server's limit for a request. */
const partBytesMax = 512 * 1024;
/** The batch's own fields, a trace context, and the `part` and `omitted` headers. */
const partOverheadBytes = 400;
/** Leaves room for the dead-letter headers. */
const ownHeadersMax = defaultBatchLimits.headersMax - 7;

export class DeadLetters {
  readonly #topic: string;
  readonly #deps: ProducerDeps;
  readonly #producers = new Map<CompressionName, Producer>();

  constructor(topic: string, deps: ProducerDeps) {
    this.#topic = topic;
    this.#deps = { ...deps, onClosed: () => undefined };
  }

  /**
   * Warns if the topic is missing, inaccessible or compacted. It never rejects, because a program whose records all succeed
   * works without the topic. An outage is left to the consumer to report.
   */
  async check(signal: AbortSignal): Promise<void> {
    try {
      const { cleanupPolicy } = await this.#deps.metadata.refresh(this.#topic, { signal });
      if (!cleanupPolicy.includes('compact')) return;
      console.warn(`fleetmq: the dead-letter topic ${this.#topic} is compacted, so it keeps only one record per key`);
    } catch (thrown) {
      const { code, message } = toClientError(thrown);
      if (code !== 'TOPIC_NOT_FOUND' && code !== 'UNAUTHORIZED' && code !== 'INVALID_REQUEST') return;
      console.warn(
        `fleetmq: cannot use the dead-letter topic ${this.#topic}, so a failed record will stop the consumer: ${message}`,
      );
    }
  }

  /** Resolves once the topic has the record. `error` is what its handler threw. */
  async write(record: FailedRecord, error: unknown): Promise<void> {
    const headers = record.headers.filter(({ key }) => !key.startsWith(prefix));
    const text = errorTextOf(error);
    const full = originHeaders(record, text);
    const short = originHeaders(record, text.slice(0, shortErrorLength).toWellFormed());
    try {
      const isWritten =
        headers.length <= ownHeadersMax &&
        ((await this.#writeWhole(record, [...headers, ...full], 'none')) ||
          (await this.#writeWhole(record, [...headers, ...full], 'lz4')) ||
          (await this.#writeWhole(record, [...headers, ...short], 'lz4')));
      if (!isWritten) await this.#writeParts(record, headers, short);
    } catch (thrown) {
      const { code, message } = toClientError(thrown);
      const text = `cannot write a failed record to the dead-letter topic ${this.#topic}: ${message}`;
      throw new DomainError(code, text, { cause: error });
    }
  }

  async close(): Promise<void> {
    await Promise.all([...this.#producers.values()].map((producer) => producer.close()));
  }

  /** Returns false if the record does not fit. */
  async #writeWhole(record: FailedRecord, headers: RecordHeader[], compression: CompressionName): Promise<boolean> {
    try {
      await this.#producer(compression).send(this.#topic, record.valueBytes ?? null, { key: record.keyBytes, headers });
      return true;
    } catch (error) {
      const codes = ['RECORD_TOO_LARGE', 'REQUEST_TOO_LARGE', 'UNSUPPORTED_CODEC'];
      if (isDomainError(error) && codes.includes(error.code)) return false;
      throw error;
    }
  }

  /** Spreads the value over several records in one partition. Each has the key and the headers, if those leave room. */
  async #writeParts(record: FailedRecord, ownHeaders: readonly RecordHeader[], origin: RecordHeader[]): Promise<void> {
    const topic = this.#topic;
    const { batchBytesMax, partitions } = await this.#deps.metadata.refresh(topic);
    const { keyBytes, valueBytes } = record;
    const originBytes = origin.reduce((total, { key, value }) => total + key.length + value.length + 8, 0);
    let freeBytes = Math.max(64, Math.min(batchBytesMax, partBytesMax) - partOverheadBytes - originBytes);
    const reserve = (bytes: number): boolean => {
      if (bytes > freeBytes * 0.75) return false;
      freeBytes -= bytes;
      return true;
    };
    const key = reserve(keyBytes?.length ?? 0) ? keyBytes : undefined;
    const kept = ownHeaders.filter((header, index) => index < ownHeadersMax && reserve(sizeOfHeaders([header])));
    const omitted = [...(key === keyBytes ? [] : ['key']), ...(kept.length === ownHeaders.length ? [] : ['headers'])];
    const count = Math.max(1, Math.ceil((valueBytes?.length ?? 0) / freeBytes));
    const parts = Array.from({ length: count }, (_, index) => ({
      topic,
      key,
      value: valueBytes?.subarray(index * freeBytes, (index + 1) * freeBytes) ?? null,
      partition: key === undefined ? record.partition % partitions.length : undefined,
      headers: [
        ...kept,
        ...origin,
        ...(count > 1 ? prefixed({ part: `${index + 1}/${count}` }) : []),
        ...(omitted.length > 0 ? prefixed({ omitted: omitted.join(',') }) : []),
      ],
    }));
    await this.#producer('none').send(parts);
  }

  #producer(compression: CompressionName): Producer {
    const producer = this.#producers.get(compression) ?? new Producer({ compression }, this.#deps);
    this.#producers.set(compression, producer);
    return producer;
  }
}

function originHeaders({ topic, partition, offset, timestampMs }: FailedRecord, error: string): RecordHeader[] {
  return prefixed({ topic, partition, offset, timestamp: timestampMs, error });
}

function prefixed(values: Readonly<Record<string, string | number>>): RecordHeader[] {
  return toHeaders(Object.entries(values).map(([name, value]) => [prefix + name, String(value)]));
}

/** The text may quote half of a surrogate pair, as `JSON.parse` does for an emoji, and some values have no text at all. */
function errorTextOf(error: unknown): string {
  try {
    return boundText(String(error));
  } catch {
    return show(error);
  }
}
