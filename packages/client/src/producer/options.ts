/** The options of a producer, with their defaults and limits. They are checked once, when the producer is created. */
import { type BuildOptions, type Codecs, codecId, requireCodec } from '@fleetmq/record';
import { DomainError, type Random } from '@fleetmq/shared';
import { checkOptions, is, type Rules, show } from '../options/check-options.ts';
import type { Serde } from '../values/serde.ts';
import { type Acks, checkAcks } from './acks.ts';
import { lingerMaxMs, lingerMinMs } from './pace.ts';
import type { Partitioner } from './partitioner.ts';

export type CompressionName = keyof typeof codecId;

/** The outcome of one batch, for callers that hold no promise per record. */
export interface DeliveryReport {
  readonly topic: string;
  readonly partition: number;
  readonly recordCount: number;
  /** The offset of the first record; the others follow without gaps. Undefined if the batch failed. */
  readonly baseOffset: number | undefined;
  /** The leader's append time, in milliseconds since 1970-01-01 UTC. Undefined if the batch failed. */
  readonly timestampMs: number | undefined;
  /** The `context` of each record, undefined where none was given. */
  readonly contexts: readonly unknown[];
  /** Why the batch failed, or undefined if it was written. */
  readonly error: DomainError | undefined;
}

/** Why a partition's records are not written yet. */
export interface RetryReport {
  readonly topic: string;
  readonly partition: number;
  readonly error: DomainError;
}

export interface ProducerOptions<Key, Value> {
  /** The codec for keys. By default strings are encoded as UTF-8 and bytes are unchanged. Kafka: `key.serializer`. */
  readonly key?: Serde<Key>;
  /** The codec for values, with the same default as `key`. Kafka: `value.serializer`. */
  readonly value?: Serde<Value>;
  /** Which replicas must have a record before it is acknowledged. Default `all`. Kafka: `acks`. */
  readonly acks?: Acks;
  /**
   * `'lz4'`, `'zstd'` or `'snappy'`, applied to the batches that it shrinks. Default `'none'`. Node compresses batches
   * of 32 KiB or more on another thread. Browsers use the page's thread, and cannot compress with zstd. Kafka:
   * `compression.type`.
   */
  readonly compression?: CompressionName;
  /**
   * How long a record waits for others to join its batch, from 0 to 60,000 ms. By default a record is sent immediately
   * if no request to its server is in flight, and otherwise waits until none is, for at most 5 ms. That limit grows to
   * 100 ms while requests queue at the server. Kafka: `linger.ms`.
   */
  readonly lingerMs?: number;
  /**
   * The uncompressed size at which a batch is sent without lingering. Default 768 KiB, 1 KiB to 1 MiB. The topic's
   * `max.message.bytes` also limits it. Kafka: `batch.size`.
   */
  readonly batchBytes?: number;
  /** The most records in one batch. The default and the maximum are 100,000. */
  readonly batchRecords?: number;
  /** Unacknowledged batches per partition. Default 5, 1 to 5. Kafka: `max.in.flight.requests.per.connection`. */
  readonly maxInFlight?: number;
  /** Requests in flight per server, or per leader while a gateway's responses are late. Default 16, 1 to 1,000. */
  readonly requestsMax?: number;
  /**
   * The combined size of the batches in one request; a larger batch is sent alone. Default 1 MiB, 1 KiB to 3 MiB.
   * Kafka: `max.request.size`.
   */
  readonly requestBytes?: number;
  /**
   * The size of the largest record. Default 3 MiB, and up to 15 MiB, for which the topic's `max.message.bytes` and the gateway's
   * `limits.message-bytes` must be raised too. A record above 3 MiB is not compressed.
   */
  readonly recordBytes?: number;
  /**
   * Memory for unacknowledged records. While it is full, `send` waits and `trySend` returns false. Default 64 MiB, at
   * least 64 KiB. If stalled partitions have filled it, the others may use a quarter more. Kafka: `buffer.memory`.
   */
  readonly bufferBytes?: number;
  /** Like `bufferBytes`, but counted in records. Default 1,000,000. */
  readonly bufferRecords?: number;
  /**
   * How long a record is retried once it is in a batch; the response to its last attempt is awaited 2 s longer. Waiting
   * for buffer space and for topic metadata can each take as long again. Default 120,000 ms. Kafka:
   * `delivery.timeout.ms`.
   */
  readonly deliveryTimeoutMs?: number;
  /** The timeout of one attempt. Default 30,000 ms, at most 600,000. Kafka: `request.timeout.ms`. */
  readonly requestTimeoutMs?: number;
  /** Prevents retries from duplicating or reordering records. Default true. Kafka: `enable.idempotence`. */
  readonly idempotent?: boolean;
  /** Chooses partitions. Default: the murmur2 hash of the key, or a sticky choice for records without one. */
  readonly partitioner?: Partitioner;
  /**
   * Called for every batch that is written or fails, before `flush` resolves. If it throws, that is an uncaught
   * exception.
   */
  readonly onDelivery?: (report: DeliveryReport) => void;
  /** Called for every failed attempt that will be retried. If it throws, that is an uncaught exception. */
  readonly onRetry?: (report: RetryReport) => void;
  /** The randomness of the sticky partition choice, for reproducible tests. Default: seeded by the system. */
  readonly random?: Random;
}

export interface CheckedOptions {
  readonly acks: Acks;
  readonly build: BuildOptions;
  readonly lingerMs: number;
  /** Whether `lingerMs` is only a limit, and batches leave earlier if their server is idle or keeps up. */
  readonly sendsWhenIdle: boolean;
  readonly batchBytes: number;
  readonly batchRecords: number;
  readonly maxInFlight: number;
  readonly requestsMax: number;
  readonly requestBytes: number;
  readonly recordBytes: number;
  readonly bufferBytes: number;
  readonly bufferRecords: number;
  readonly deliveryTimeoutMs: number;
  readonly requestTimeoutMs: number;
  readonly idempotent: boolean;
}

const kib = 1024;
const mib = 1024 * kib;

const serdeRule = is.objectWith('a codec, such as codec.string or codec.json()', 'encode');

export const producerRules: Rules<ProducerOptions<never, never>> = {
  key: serdeRule,
  value: serdeRule,
  // These two have error codes of their own.
  acks: is.anything,
  compression: is.anything,
  lingerMs: is.number(0, 60_000),
  batchBytes: is.integer(kib, mib),
  batchRecords: is.integer(1, 100_000),
  maxInFlight: is.integer(1, 5),
  requestsMax: is.integer(1, 1000),
  requestBytes: is.integer(kib, 3 * mib),
  recordBytes: is.integer(3 * mib, 15 * mib),
  bufferBytes: is.integer(64 * kib, 2 ** 40),
  bufferRecords: is.integer(1, 1e9),
  deliveryTimeoutMs: is.number(1),
  requestTimeoutMs: is.number(1, 600_000),
  idempotent: is.boolean,
  partitioner: is.function,
  onDelivery: is.function,
  onRetry: is.function,
  random: is.objectWith('an object with next()', 'next'),
};

/** Returns the options that are present. Throws INVALID_CONFIG for one that is misspelled or invalid. */
export function checkProducerOptions<Key, Value>(options: ProducerOptions<Key, Value>): ProducerOptions<Key, Value> {
  return checkOptions('producer()', options, producerRules);
}

/** Throws INVALID_ACKS, or UNSUPPORTED_CODEC for a codec that cannot compress on this platform. */
export function withDefaults<Key, Value>(options: ProducerOptions<Key, Value>, codecs: Codecs): CheckedOptions {
  const acks = options.acks ?? 'all';
  checkAcks(acks);
  const deliveryTimeoutMs = options.deliveryTimeoutMs ?? 120_000;
  return {
    acks,
    build: buildOptions(options.compression ?? 'none', codecs),
    lingerMs: options.lingerMs ?? Math.max(lingerMinMs, Math.min(lingerMaxMs, deliveryTimeoutMs / 10)),
    sendsWhenIdle: options.lingerMs === undefined,
    batchBytes: options.batchBytes ?? 768 * kib,
    batchRecords: options.batchRecords ?? 100_000,
    maxInFlight: options.maxInFlight ?? 5,
    requestsMax: options.requestsMax ?? 16,
    requestBytes: options.requestBytes ?? mib,
    recordBytes: options.recordBytes ?? 3 * mib,
    bufferBytes: options.bufferBytes ?? 64 * mib,
    bufferRecords: options.bufferRecords ?? 1_000_000,
    deliveryTimeoutMs,
    requestTimeoutMs: options.requestTimeoutMs ?? 30_000,
    idempotent: options.idempotent ?? true,
  };
}

function buildOptions(compression: CompressionName, codecs: Codecs): BuildOptions {
  if (typeof compression !== 'string' || !Object.hasOwn(codecId, compression)) {
    throw new DomainError(
      'UNSUPPORTED_CODEC',
      `compression is ${show(compression)}, expected none, lz4, zstd or snappy`,
    );
  }
  if (compression === 'none') return {};
  const codec = requireCodec(codecs, codecId[compression]);
  codec.compress(new Uint8Array(1)); // Fails early for a codec that can only decompress.
  return { codec };
}
