/**
 * The limits on the settings of internal topics. Controllers refuse a value outside them. One that is inherited from the
 * cluster, or that an earlier release stored, is replaced by the nearest safe value when it is read.
 *
 * min.insync.replicas must never be limited here: controllers read it while they apply their log, which has to replay
 * identically in every release.
 */
import { DomainError } from '@fleetmq/shared';

type Limit = ({ readonly only: string } | { readonly min: number; readonly max: number }) & {
  /** What any other value risks. */
  readonly risk: string;
};

const minuteMs = 60_000;
const dayMs = 86_400_000;
const refusedWrites = "the coordinators' writes could be refused";
const timestampLimit = { min: 60 * minuteMs, max: Number.POSITIVE_INFINITY, risk: refusedWrites };

const limits = new Map<string, Limit>([
  ['cleanup.policy', { only: 'compact', risk: "the coordinators' state would be deleted" }],
  ['flush.policy', { only: 'fsync', risk: 'a power failure could undo commits and completed jobs' }],
  ['schema.enforce', { only: 'false', risk: refusedWrites }],
  ['erasable', { only: 'false', risk: "the coordinators' state could be erased" }],
  ['backup.enable', { only: 'true', risk: "a restore would lack the coordinators' state" }],
  ['max.message.bytes', { only: String(3 * 1024 * 1024), risk: refusedWrites }],
  ['message.timestamp.before.max.ms', timestampLimit],
  ['message.timestamp.after.max.ms', timestampLimit],
  ['min.compaction.lag.ms', { min: 0, max: dayMs, risk: 'the log could grow too long for a coordinator to load' }],
  [
    'delete.retention.ms',
    { min: minuteMs, max: 30 * dayMs, risk: 'a loading coordinator could miss deletions, or have too many to read' },
  ],
]);

/** Returns the nearest value that is safe for an internal topic. `value` is in normal form. */
export function safeInternalValue(name: string, value: string): string {
  const limit = limits.get(name);
  if (limit === undefined) return value;
  if ('only' in limit) return limit.only;
  return value === '-1' ? value : String(Math.min(Math.max(Number(value), limit.min), limit.max));
}

/** Throws INVALID_CONFIG if one of these values, which are in normal form, could break the internal topic. */
export function assertSafeForInternal(topic: string, values: Iterable<readonly [string, string]>): void {
  for (const [name, value] of values) {
    const safe = safeInternalValue(name, value);
    if (safe === value) continue;
    const text = `${topic} is an internal topic, and with ${name}=${value} ${limits.get(name)?.risk}: the nearest allowed setting is ${name}=${safe}`;
    throw new DomainError('INVALID_CONFIG', text);
  }
}

/** For tests, which need small values to split batches and remove tombstones. It affects the whole process. */
export function liftInternalLimits(...names: string[]): void {
  for (const name of names) limits.delete(name);
}
