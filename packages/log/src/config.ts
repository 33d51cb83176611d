/**
 * The settings of one log, with their defaults and ranges. They limit every queue, table and buffer in this package.
 */

import { frameBytesMax, frameBytesMin } from '@fleetmq/record';
import { DomainError } from '@fleetmq/shared';

const kibibyte = 1024;
const mebibyte = 1024 * kibibyte;
const minuteMs = 60_000;
const hourMs = 60 * minuteMs;

const flushPolicies = ['fsync', 'unsafe-interval', 'unsafe-os-cache'] as const;
export type FlushPolicy = (typeof flushPolicies)[number];

export interface LogConfig {
  /** A segment is rolled before it grows over this. Default 128 MiB, at most 1 GiB. */
  readonly segmentBytes: number;
  /** A segment is rolled when a batch comes this long after its first one, by append times. Default 7 days. */
  readonly segmentMs: number;
  /** Distance of index entries, of 24 bytes each in memory. Default 32 KiB: 192 KiB for 256 MiB of log. */
  readonly indexIntervalBytes: number;
  /** Size above which the oldest segments are deleted; -1 for no bound. Default -1. */
  readonly retentionBytes: number;
  /** Age above which segments are deleted; -1 for ever. Default 7 days. */
  readonly retentionMs: number;
  /** Bytes that are appended but not yet durable; above it appends are LIMIT_EXCEEDED. Default 64 MiB. */
  readonly maxPendingBytes: number;
  /** Bytes of one vectored write. Default 8 MiB. */
  readonly maxWriteBytes: number;
  /**
   * The unsafe ones call durable what the operating system has taken, so that a power cut may lose it: `unsafe-interval` what it
   * has taken in the last `flushIntervalMs`, `unsafe-os-cache` any of it. Default `fsync`.
   */
  readonly flushPolicy: FlushPolicy;
  /** `unsafe-interval`: so long after a write it is synced. Default 1 s. */
  readonly flushIntervalMs: number;
  /** A longer frame is RECORD_TOO_LARGE. Default 16 MiB, at most 64 MiB. */
  readonly maxFrameBytes: number;
  /** Most bytes that one read returns, beyond its first frame. Default 8 MiB. */
  readonly maxReadBytes: number;
  /** New log after which the recovery point is recorded: what a restart after a crash has to scan. Default 32 MiB. */
  readonly checkpointBytes: number;
  /** So long after it has grown by 1 MiB or more it is recorded, too: a broker may have thousands of logs to scan. Default 10 s. */
  readonly checkpointMs: number;
  /** Callers that wait for durability. Default 100,000. */
  readonly maxWaiters: number;
  /** Producer ids that are remembered; a new one above it is LIMIT_EXCEEDED until an old one may go. Default 10,000. */
  readonly producerIdsMax: number;
  /** A producer id is forgotten this long after its last batch, by append times. Default 24 h. */
  readonly producerExpiryMs: number;
  /** This long after it, it makes room for another one if there are too many; for so long a new leader lets none expire. Default 15 min. */
  readonly producerIdleMs: number;
  /** An idempotency key is remembered this long, by append times, and until its leader has led for as long. Default 10 min. */
  readonly idempotencyWindowMs: number;
  /** If there are too many, the oldest go after this. Default 2 min. */
  readonly idempotencyWindowMinMs: number;
  /** Idempotency keys that are remembered; above it keyed batches are LIMIT_EXCEEDED until an old one may go. Default 100,000. */
  readonly idempotencyKeysMax: number;
  /** Open and aborted transactions that are remembered; above it new ones are LIMIT_EXCEEDED until retention deletes old ones. Default 100,000. */
  readonly transactionsMax: number;
}

export const defaultLogConfig: LogConfig = {
  segmentBytes: 128 * mebibyte,
  segmentMs: 7 * 24 * hourMs,
  indexIntervalBytes: 32 * kibibyte,
  retentionBytes: -1,
  retentionMs: 7 * 24 * hourMs,
  maxPendingBytes: 64 * mebibyte,
  maxWriteBytes: 8 * mebibyte,
  flushPolicy: 'fsync',
  flushIntervalMs: 1_000,
  maxFrameBytes: 16 * mebibyte,
  maxReadBytes: 8 * mebibyte,
  checkpointBytes: 32 * mebibyte,
  checkpointMs: 10_000,
  maxWaiters: 100_000,
  producerIdsMax: 10_000,
  producerExpiryMs: 24 * hourMs,
  producerIdleMs: 15 * minuteMs,
  idempotencyWindowMs: 10 * minuteMs,
  idempotencyWindowMinMs: 2 * minuteMs,
  idempotencyKeysMax: 100_000,
  transactionsMax: 100_000,
};

type NumericSetting = Exclude<keyof LogConfig, 'flushPolicy'>;

const yearsMs = 1000 * 365 * 24 * hourMs;

const ranges: Record<NumericSetting, readonly [number, number]> = {
  segmentBytes: [frameBytesMin, 1024 * mebibyte],
  segmentMs: [1, yearsMs],
  indexIntervalBytes: [1, 16 * mebibyte],
  retentionBytes: [-1, Number.MAX_SAFE_INTEGER],
  retentionMs: [-1, yearsMs],
  maxPendingBytes: [kibibyte, 1024 * mebibyte],
  maxWriteBytes: [kibibyte, 256 * mebibyte],
  flushIntervalMs: [1, yearsMs],
  maxFrameBytes: [kibibyte, frameBytesMax],
  maxReadBytes: [1, 128 * mebibyte],
  checkpointBytes: [1, 1024 * mebibyte],
  checkpointMs: [1, yearsMs],
  maxWaiters: [1, 10_000_000],
  producerIdsMax: [1, 1_000_000],
  producerExpiryMs: [1, yearsMs],
  producerIdleMs: [1, yearsMs],
  idempotencyWindowMs: [0, yearsMs],
  idempotencyWindowMinMs: [0, yearsMs],
  idempotencyKeysMax: [1, 10_000_000],
  transactionsMax: [1, 1_000_000],
};

/** The defaults with `settings` over them. INVALID_CONFIG names the first setting that is out of its range. */
export function logConfig(settings: Partial<LogConfig>): LogConfig {
  const config = { ...defaultLogConfig, ...settings };
  for (const [name, [least, most]] of Object.entries(ranges)) {
    const value = config[name as NumericSetting];
    if (Number.isInteger(value) && value >= least && value <= most) continue;
    throw new DomainError('INVALID_CONFIG', `${name} is ${value}, expected a whole number from ${least} to ${most}`);
  }
  if (!flushPolicies.includes(config.flushPolicy)) {
    throw new DomainError(
      'INVALID_CONFIG',
      `flushPolicy is ${String(config.flushPolicy)}, expected one of ${flushPolicies.join(', ')}`,
    );
  }
  if (config.maxFrameBytes > config.maxPendingBytes) {
    throw new DomainError('INVALID_CONFIG', `maxFrameBytes ${config.maxFrameBytes} exceeds maxPendingBytes`);
  }
  return config;
}
