/**
 * Writes failed records to the dead-letter topic. Whether that succeeds, and how long the record is then kept, must not
 * depend on the record's text, age or size, because a record that cannot be written stops its partition.
 *
 * A dead letter has the current time, which shows when it failed. One that is too large is
 * compressed, then loses most of its error text, and is finally split into parts. Its value is always kept in full.
 */
import { defaultBatchLimits, type RecordHeader } from '@fleetmq/record';
import { DomainError, isDomainError, toWellFormed } from '@fleetmq/shared';
import type { ProducerDeps } from '../../producer/deps.ts';
import type { CompressionName } from '../../producer/options.ts';
import type { Producer } from '../../producer/producer.ts';
import { sizeOfHeaders, toHeaders } from '../../producer/record-fields.ts';
import { toClientError } from '../../rpc/errors.ts';
import { headerText } from '../../values/serde.ts';
import { describeThrown } from '../../values/thrown.ts';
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

interface DeadLetterDeps extends Pick<ProducerDeps, 'metadata'> {
  readonly createProducer: (compression: CompressionName) => Producer;
}

export class DeadLetters {
  readonly #topic: string;
  readonly #deps: DeadLetterDeps;
  readonly #producers = new Map<CompressionName, Producer>();

  constructor(topic: string, deps: DeadLetterDeps) {
    this.#topic = topic;
    this.#deps = deps;
  }

  /**
   * Warns if the topic is missing, inaccessible or compacted. It never rejects, because a program whose records all
   * succeed works without the topic. An outage is left to the consumer to report.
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
    const origin = originOf(record);
    const text = describeThrown(error);
    const shortText = toWellFormed(text.slice(0, shortErrorLength));
    const full = headersOf(origin, text);
    const short = headersOf(origin, shortText);
    try {
      const isWritten =
        headers.length <= ownHeadersMax &&
        ((await this.#writeWhole(record, [...headers, ...full], 'none')) ||
          (await this.#writeWhole(record, [...headers, ...full], 'lz4')) ||
          (await this.#writeWhole(record, [...headers, ...short], 'lz4')));
      if (!isWritten) await this.#writeParts(record, headers, origin, shortText);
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
  async #writeParts(
    record: FailedRecord,
    ownHeaders: readonly RecordHeader[],
    origin: Origin,
    error: string,
  ): Promise<void> {
    const topic = this.#topic;
    const { batchBytesMax, partitions } = await this.#deps.metadata.refresh(topic);
    const { keyBytes, valueBytes } = record;
    const originBytes = headersOf(origin, error).reduce(
      (total, { key, value }) => total + key.length + value.length + 8,
      0,
    );
    let freeBytes = Math.max(64, Math.min(batchBytesMax, partBytesMax) - partOverheadBytes - originBytes);
    const reserve = (bytes: number): boolean => {
      if (bytes > freeBytes * 0.75) return false;
      freeBytes -= bytes;
      return true;
    };
    const key = reserve(keyBytes?.length ?? 0) ? keyBytes : undefined;
    const kept = ownHeaders.filter((header, index) => index < ownHeadersMax && reserve(sizeOfHeaders([header])));
    const isDropped = { key: key !== keyBytes, headers: kept.length < ownHeaders.length };
    const dropped = (['key', 'headers'] as const).filter((name) => isDropped[name] || origin.omitted?.includes(name));
    const omitted = dropped.join(',') || undefined;
    const count = Math.max(1, Math.ceil((valueBytes?.length ?? 0) / freeBytes));
    const outer = origin.part === undefined ? '' : `${origin.part},`;
    const partAt = (index: number) => (count > 1 ? `${outer}${index + 1}/${count}` : origin.part);
    const parts = Array.from({ length: count }, (_, index) => ({
      topic,
      key,
      value: valueBytes?.subarray(index * freeBytes, (index + 1) * freeBytes) ?? null,
      partition: key === undefined ? record.partition % partitions.length : undefined,
      headers: [...kept, ...headersOf({ ...origin, part: partAt(index), omitted }, error)],
    }));
    await this.#producer('none').send(parts);
  }

  #producer(compression: CompressionName): Producer {
    const producer = this.#producers.get(compression) ?? this.#deps.createProducer(compression);
    this.#producers.set(compression, producer);
    return producer;
  }
}

/** The values of the `dead-letter.*` headers, without the error. */
interface Origin {
  readonly topic: string;
  readonly partition: number | string;
  readonly offset: number | string;
  readonly timestamp: number | string;
  readonly part: string | undefined;
  readonly omitted: string | undefined;
}

/**
 * A dead letter that fails again, as in a retry topic, is still incomplete if it was before. A part also keeps the
 * position of the whole record, which is all that ties it to the other parts. Only short, valid headers are inherited.
 */
function originOf(record: FailedRecord): Origin {
  const read = (name: string, format: RegExp): string | undefined =>
    headerText(record, prefix + name)?.match(format)?.[0];
  const omitted = read('omitted', /^(key|headers|key,headers)$/);
  const part = read('part', /^(?=.{3,60}$)\d+\/\d+(,\d+\/\d+)*$/);
  const topic = read('topic', /^[\w.-]{1,249}$/);
  const [partition, offset, timestamp] = ['partition', 'offset', 'timestamp'].map((name) => read(name, /^-?\d{1,16}$/));
  if (part && topic && partition && offset && timestamp) return { topic, partition, offset, timestamp, part, omitted };
  const position = { topic: record.topic, partition: record.partition, offset: record.offset };
  return { ...position, timestamp: record.timestampMs, part: undefined, omitted };
}

function headersOf({ part, omitted, ...position }: Origin, error: string): RecordHeader[] {
  const entries = Object.entries({ ...position, error, part, omitted }).filter(([, value]) => value !== undefined);
  return toHeaders(entries.map(([name, value]) => [prefix + name, String(value)]));
}
