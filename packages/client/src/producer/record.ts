/**
 * Validates and encodes a caller's record, once.
 */

import type { RecordHeader } from '@fleetmq/record';
import { DomainError, isDomainError } from '@fleetmq/shared';
import { show } from '../options/check-options.ts';
import type { TopicView } from '../rpc/metadata.ts';
import { bytesSerde, isBytes, type Plain, preferReceived, type Serde } from '../values/serde.ts';
import type { OutgoingRecord } from './batch.ts';
import { type Forwarded, original } from './forwarding.ts';
import { sizeOfHeaders, toHeaders, toPartition, toTimestampMs } from './record-fields.ts';
import type { SendTrace } from './tracing-hooks.ts';

/** An object, `[name, value]` pairs (a list, a Map or `Headers`), or the `headers` of a consumed record. */
export type HeaderInput =
  | Readonly<Record<string, string | Uint8Array>>
  | Iterable<readonly [string, string | Uint8Array]>
  | readonly RecordHeader[];

export interface SendOptions<Key = Plain> {
  /** Records with equal keys go to the same partition, in order. Default: no key. */
  readonly key?: Key | null | undefined;
  /** At most 100,000, or 1,000 for a job or an end user. A list keeps its order and may repeat a name. */
  readonly headers?: HeaderInput | undefined;
  /** Overrides the key and the producer's `partitioner`. */
  readonly partition?: number | undefined;
  /**
   * A Date, or milliseconds since 1970-01-01 UTC. Default: now. Retention counts from the append, whatever the timestamp.
   *
   * The default is the time of the device's clock. In two cases, the record gets the time at which the broker appends
   * it instead:
   *
   * - The device's clock has differed from the gateway's by more than 10 seconds since the client was created. The
   *   client compares the clocks whenever it fetches a topic's metadata, and before a write if its clock has moved by
   *   over a minute since. With the option `brokers`, it has no gateway to compare with.
   * - The record arrives with a time that is behind the broker's by more than 3 minutes. This does not apply to a batch
   *   in which another record has its own `timestamp`.
   *
   * A client that was created with the option `clock` always uses that clock.
   */
  readonly timestamp?: number | Date | undefined;
  /** Any value, which is passed to `onDelivery` and not sent. */
  readonly context?: unknown;
}

export interface ProducerRecord<Key = Plain, Value = Plain> extends SendOptions<Key> {
  readonly topic: string;
  /** `null` is a tombstone, which deletes the key from a compacted topic. */
  readonly value: Value | null;
}

/**
 * `{ ...record, topic }`, where `record` was consumed. It keeps the record's key, value and headers unless you replace
 * them. Its partition is chosen again, and its timestamp defaults to now.
 */
export type ForwardedRecord<Key = Plain, Value = Plain> = SendOptions<Key> & { readonly topic: string } & (
    | Forwarded<Key, Value>
    | (Forwarded<unknown, Value> & { readonly key: Key | null })
  );

/** What a producer's methods accept as a whole record. */
export type RecordInput<Key, Value> = ProducerRecord<Key, Value> | ForwardedRecord<Key, Value>;

/**
 * A record with this property is a job. Its queue's codecs replace the producer's, and it is refused unless its topic
 * is a queue.
 */
export const jobSerdes: unique symbol = Symbol.for('fleetmq.job');

/** Returns why a queue cannot take a job, if it cannot. It is the property `check` of `jobSerdes`. */
export type JobCheck = (queue: TopicView) => DomainError | undefined;

/** A validated record, with its cost in the budget. */
export interface Accepted extends OutgoingRecord {
  readonly topic: string;
  /** The caller's choice, or the one that `TopicQueues.shareOf` has made. */
  partition: number | undefined;
  /** Present if the call that sends it is traced. */
  readonly trace: SendTrace | undefined;
  readonly isJob?: boolean;
  readonly checkJob?: JobCheck | undefined;
}

/** Bookkeeping per record, on top of its bytes. */
const recordOverhead = 64;
/** The default of `recordBytes`. */
export const recordBytesMax: number = 3 * 1024 * 1024;

/** `nowMs` is the default timestamp. Throws INVALID_REQUEST, RECORD_TOO_LARGE, or whatever a codec throws. */
export function acceptRecord<Key, Value>(
  topic: string,
  value: Value | null,
  options: SendOptions<Key>,
  producerSerdes: { readonly key: Serde<Key>; readonly value: Serde<Value> },
  nowMs: number,
  bytesMax: number = recordBytesMax,
): Accepted {
  const { timestamp, context } = options;
  const serdes = (options as { [jobSerdes]?: typeof producerSerdes })[jobSerdes] ?? producerSerdes;
  const isJob = serdes !== producerSerdes;
  const partition = toPartition(options.partition);
  let key = options.key === undefined || options.key === null ? undefined : encode(serdes.key, options.key, 'key');
  let bytes = value === null ? undefined : encode(serdes.value, value, 'value');
  const source = (options as Partial<Forwarded<unknown, unknown>>)[original];
  if (source !== undefined) {
    key &&= preferReceived(serdes.key, key, source.keyBytes);
    bytes &&= preferReceived(serdes.value, bytes, source.valueBytes);
  }
  const headers = options.headers === undefined || options.headers === null ? undefined : toHeaders(options.headers);
  const headerBytes = headers === undefined ? 0 : sizeOfHeaders(headers);
  const size = (key?.length ?? 0) + (bytes?.length ?? 0) + headerBytes;
  if (size > bytesMax - 1024) {
    throw new DomainError(
      'RECORD_TOO_LARGE',
      `a record of ${size} bytes is over the limit of ${bytesMax - 1024} bytes; see the producer's recordBytes`,
    );
  }
  const timestampMs = toTimestampMs(timestamp ?? nowMs);
  const cost = size + recordOverhead;
  return {
    topic,
    key,
    value: bytes,
    headers,
    headerBytes,
    timestampMs,
    hasOwnTime: timestamp !== undefined && timestamp !== null,
    partition,
    context,
    cost,
    trace: undefined,
    isJob,
    checkJob: isJob ? (serdes as { check?: JobCheck }).check : undefined,
  };
}

function encode<Value>(serde: Serde<Value>, value: Value, field: string): Uint8Array {
  let bytes: unknown;
  try {
    bytes = serde.encode(value);
  } catch (error) {
    throw withContext(`invalid ${field}`, error);
  }
  if (isBytes(bytes)) return bytes;
  throw new DomainError('INVALID_REQUEST', `the ${field} codec returned ${show(bytes)}, expected a Uint8Array`);
}

/** Says which input was refused. Any other error, such as one from a caller's codec, is returned unchanged. */
export function withContext(context: string, error: unknown): unknown {
  if (!isDomainError(error) || !['INVALID_REQUEST', 'RECORD_TOO_LARGE'].includes(error.code)) return error;
  return new DomainError(error.code, `${context}: ${error.message}`, { cause: error });
}

/** Copies a record that has to wait, because its caller may reuse the buffers. */
export function keepRecord(record: Accepted): Accepted {
  const { key, value, headers } = record;
  return {
    ...record,
    key: key && copyOf(key),
    value: value && copyOf(value),
    headers: headers?.map((header) => ({ key: header.key, value: copyOf(header.value) })),
  };
}

/** Encodes a job that is sent later, because its caller may change its objects once `add` has returned. */
export function frozenJob(job: ProducerRecord<never, never>): ProducerRecord<never, never> {
  const serdes = Reflect.get(job, jobSerdes);
  const { key, value, headers } = keepRecord(acceptRecord(job.topic, job.value, job, { ...serdes }, 0));
  const encoded = { ...serdes, key: bytesSerde, value: bytesSerde };
  return { topic: job.topic, key: key as never, value: value as never, headers, [jobSerdes]: encoded } as typeof job;
}

/** This avoids `slice`, which returns a view for a Buffer. */
function copyOf(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(bytes);
}
