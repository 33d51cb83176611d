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
  /** A segment is rolled before it would exceed this size. Default 128 MiB, at most 1 GiB. */
  readonly segmentBytes: number;
  /**
   * A segment is rolled when a batch's append time differs from its first batch's by more than this. Default 7 days.
   */
  readonly segmentMs: number;
  /**
   * The distance between index entries, which take 24 bytes of memory each. Default 32 KiB, which costs 192 KiB per 256
   * MiB of log.
   */
  readonly indexIntervalBytes: number;
  /** The log size above which the oldest segments are deleted, or -1 for no limit. Default -1. */
  readonly retentionBytes: number;
  /** The age above which segments are deleted, or -1 to keep them forever. Default 7 days. */
  readonly retentionMs: number;
  /** The limit on bytes appended but not yet durable. Further appends fail with LIMIT_EXCEEDED. Default 64 MiB. */
  readonly maxPendingBytes: number;
  /** The maximum size of one vectored write, unless it is a single frame. Default 8 MiB. */
  readonly maxWriteBytes: number;
  /**
   * The unsafe policies report data as durable once the operating system has accepted it, so a power failure can lose
   * it. `unsafe-interval` can lose the last `flushIntervalMs` of writes, and `unsafe-os-cache` any of them. Default
   * `fsync`.
   */
  readonly flushPolicy: FlushPolicy;
  /** With `unsafe-interval`, the delay between a write and its sync. Default 1 s. */
  readonly flushIntervalMs: number;
  /** A larger frame is rejected with RECORD_TOO_LARGE. Default 16 MiB, at most 64 MiB. */
  readonly maxFrameBytes: number;
  /** The maximum size of one read's result, unless its first frame alone is larger. Default 8 MiB. */
  readonly maxReadBytes: number;
  /** A checkpoint is written after this many new bytes, which limits the scan after a crash. Default 32 MiB. */
  readonly checkpointBytes: number;
  /**
   * A checkpoint is also written at most this long after the log has grown by a sixteenth of its active segment, and
   * by 1 to 7 MiB depending on the log, because a broker may have thousands of logs to scan. Default 10 s.
   */
  readonly checkpointMs: number;
  /** The maximum number of callers waiting for durability. Default 100,000. */
  readonly maxWaiters: number;
  /**
   * The maximum number of producer IDs remembered. At the limit, a new one is rejected with LIMIT_EXCEEDED until an old
   * one can be evicted. Default 10,000.
   */
  readonly producerIdsMax: number;
  /** While none can be evicted, more IDs than that are accepted, up to this total. Default 0. */
  readonly producerIdsBurstMax?: number;
  /** A producer ID expires this long after its last batch, measured by append times. Default 24 h. */
  readonly producerExpiryMs: number;
  /**
   * When the table is full, a producer ID can be evicted this long after its last batch. A new leader also lets no ID
   * expire for this long. Default 15 min.
   */
  readonly producerIdleMs: number;
  /**
   * An idempotency key is remembered for this long, measured by append times, and at least until the current leader has
   * led for this long. Default 10 min.
   */
  readonly idempotencyWindowMs: number;
  /** When the window is full, the oldest keys can be evicted after this long. Default 2 min. */
  readonly idempotencyWindowMinMs: number;
  /**
   * The maximum number of idempotency keys remembered. At the limit, a batch with a new key is rejected with
   * LIMIT_EXCEEDED until an old key can be evicted. Default 100,000.
   */
  readonly idempotencyKeysMax: number;
  /** More keys than that are accepted while all of them fit in this many bytes of a snapshot. Default 0. */
  readonly idempotencyBytesMax?: number;
  /**
   * The maximum number of open and aborted transactions remembered. At the limit, a new one is rejected with
   * LIMIT_EXCEEDED until retention deletes old ones. Default 100,000.
   */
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
  producerIdsBurstMax: 0,
  producerExpiryMs: 24 * hourMs,
  producerIdleMs: 15 * minuteMs,
  idempotencyWindowMs: 10 * minuteMs,
  idempotencyWindowMinMs: 2 * minuteMs,
  idempotencyKeysMax: 100_000,
  idempotencyBytesMax: 0,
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
  producerIdsBurstMax: [0, 10_000_000],
  producerExpiryMs: [1, yearsMs],
  producerIdleMs: [1, yearsMs],
  idempotencyWindowMs: [0, yearsMs],
  idempotencyWindowMinMs: [0, yearsMs],
  idempotencyKeysMax: [1, 10_000_000],
  idempotencyBytesMax: [0, 1024 * mebibyte],
  transactionsMax: [1, 1_000_000],
};

/** Applies `settings` over the defaults. Throws INVALID_CONFIG, naming the first setting that is out of range. */
export function logConfig(settings: Partial<LogConfig>): LogConfig {
  const config = { ...defaultLogConfig, ...settings };
  for (const [name, [least, most]] of Object.entries(ranges)) {
    const value = config[name as NumericSetting] as number;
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
