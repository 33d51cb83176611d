/**
 * Computes when a healthy cluster has removed the data that was erased, deleted or finished by a given time. The deadlines
 * depend only on that time and on settings, so every broker gives the same ones, whenever it is asked.
 * docs/operating/backup.md has the formula.
 */
import type { TopicConfig } from '@fleetmq/metadata';
import { queuesTopic } from '@fleetmq/shared';
import { chunkLimitsOf } from '../backup/position.ts';
import { rewritePeriodMs } from '../backup/rewrite.ts';
import {
  type BackupSettings,
  cleanTimePeriodMs,
  expiryPeriodMs,
  queueStepDelayMs,
  removalLagMs,
} from '../removal-lag.ts';

export interface Schedule {
  readonly compactionCheckMs: number;
  readonly retentionCheckMs: number;
  readonly backup: BackupSettings & {
    readonly intervalMs: number;
    readonly chunkMs: number;
    /** See `backup.erasure-deadline-ms`. Default 0. */
    readonly deadlineMs?: number;
  };
}

/** Times in milliseconds since 1970. They are infinite if a log has no limit. */
export interface Deadlines {
  readonly erasedAtMs: number;
  /** Whatever supersedes the data has been written, so a log with a later clean time lacks the data. */
  readonly settledMs: number;
  /** No tail that is written after this time has the data. */
  readonly uploadedMs: number;
  /** Every replica has confirmed the removal. */
  readonly disksMs: number;
  /** The backup has a restore point without the data, so no later object has it. */
  readonly rewrittenMs: number;
}

/** The least time that is allowed for the work of a step, however short its period is. */
export const workMinMs = 30_000;
/** A pass over the chunks takes four rounds if none of them fails. */
const roundsAllowed = 10;

export function deadlinesOf(
  erasedAtMs: number,
  logs: readonly { readonly name: string; readonly config: TopicConfig }[],
  schedule: Schedule,
): Deadlines {
  const { chunkMs } = schedule.backup;
  const marginMs = backupMarginMs(schedule);
  const settledMs = logs.reduce(
    (timeMs, { name, config }) => timeMs + queueDelayMs(name, config, schedule),
    erasedAtMs,
  );
  const uploadedMs = settledMs + marginMs;
  const disksMs = settledMs + Math.max(...logs.map(({ name, config }) => diskDelayMs(name, config, schedule)));
  const passesMs = logs.map(
    ({ name, config }) => diskDelayMs(name, config, schedule) + passPeriodMs(name, config, schedule),
  );
  // Partitions share their tails, so another topic can need one for the broker's whole `backup.chunk-ms`.
  const rewrittenMs = Math.max(settledMs + Math.max(...passesMs), uploadedMs + chunkMs) + marginMs;
  return { erasedAtMs, settledMs, uploadedMs, disksMs, rewrittenMs };
}

/** Returns how often a log's chunks are rewritten: as rarely as the deadline allows, but no more often than without one. */
export function passPeriodMs(name: string, config: TopicConfig, schedule: Schedule): number {
  const { retentionMs, deadlineMs = 0 } = schedule.backup;
  // A job passes through the queue's log and the state's, whose lags may differ.
  const settlingMs = config.isQueue || name === queuesTopic ? 2 * queueStepDelayMs(Number.POSITIVE_INFINITY) : 0;
  const otherStepsMs = expiredMs(settlingMs + diskDelayMs(name, config, schedule) + backupMarginMs(schedule), schedule);
  return Math.max(rewritePeriodMs(retentionMs), Math.floor(deadlineMs - otherStepsMs));
}

/** Returns when expiry has deleted everything that only the points before `pointMs` need. */
export function expiredMs(pointMs: number, schedule: Schedule): number {
  const { retentionMs } = schedule.backup;
  return pointMs + retentionMs + expiryPeriodMs(retentionMs) + backupMarginMs(schedule);
}

/**
 * A queue's state keeps the errors of finished jobs until their pages are folded, and is compacted only once its idle records are
 * backed up. The queue's lag limits the delay of the first step, and the state's lag that of the second (shell/queues/).
 */
function queueDelayMs(name: string, config: TopicConfig, { backup }: Schedule): number {
  if (!config.isQueue && name !== queuesTopic) return 0;
  return queueStepDelayMs(removalLagMs(name, config, backup) ?? 0);
}

function diskDelayMs(name: string, config: TopicConfig, { backup, compactionCheckMs }: Schedule): number {
  const lagMs = removalLagMs(name, config, backup) ?? Number.POSITIVE_INFINITY;
  // A segment that is sealed at the end of the lag must still reach a chunk, and the minimum lag.
  const { ageMs } = chunkLimitsOf({ bytes: 0, ageMs: backup.chunkMs }, config);
  const sealedMs = Math.max(config.minCompactionLagMs, backup.isOn ? ageMs + 2 * backup.intervalMs : 0);
  const periodMs = cleanTimePeriodMs(lagMs);
  return lagMs + sealedMs + Math.max(periodMs, workMinMs) + periodMs + 3 * compactionCheckMs;
}

function backupMarginMs({ backup: { retentionMs, intervalMs } }: Schedule): number {
  return Math.max(expiryPeriodMs(retentionMs), workMinMs + roundsAllowed * intervalMs);
}
