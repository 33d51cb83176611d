/** The options and descriptions of a queue's schedules. The coordinator validates their timing. */

import type { JobSchedule } from '@fleetmq/gen/client/queue';
import type { RecordHeader } from '@fleetmq/record';
import type { Serdes } from '../consumer/record.ts';
import type { CallBounds } from '../options/call-bounds.ts';
import { type CheckSettings, checkOptions, is } from '../options/check-options.ts';
import type { HeaderInput } from '../producer/record.ts';
import { durationMs, toDuration } from '../rpc/errors.ts';
import { hints as jobHints } from './job-options.ts';
import type { RunOptions } from './run-options.ts';

/** When a schedule adds jobs. Give either `cron` or `everyMs`. */
export interface ScheduleTiming {
  /**
   * Five fields, or six with the seconds first, or a name such as `@daily`, in [Croner's
   * syntax](https://croner.56k.guru/usage/pattern/).
   *
   * If daylight saving time skips or repeats a fixed time, such as `30 2 * * *`, the job is added once. A skipped time
   * runs when the clocks change, and a repeated one at its first occurrence. If the minute or hour has a `*`, jobs are
   * added whenever the clock matches, so `0 * * * *` stays hourly.
   */
  readonly cron?: string | undefined;
  /** The IANA time zone of `cron`, such as `Europe/Berlin`. Default: UTC. */
  readonly timeZone?: string | undefined;
  /**
   * From 100 ms to 366 days. It counts from when the schedule was created, so the first job is added after one
   * interval.
   */
  readonly everyMs?: number | undefined;
}

export interface ScheduleOptions<Key = string> extends CallBounds, RunOptions {
  /** With a key, the schedule's jobs never overlap. */
  readonly key?: Key | null | undefined;
  /** The headers of each job. */
  readonly headers?: HeaderInput | undefined;
  /** Skips an occurrence while the schedule's last job is still waiting or delayed, so that jobs do not pile up. */
  readonly skipIfPending?: boolean | undefined;
}

export interface ScheduleDescription<Key = string, Value = Uint8Array> extends ScheduleTiming {
  readonly id: string;
  readonly key: Key | null;
  readonly value: Value;
  readonly headers: readonly RecordHeader[];
  /** The next occurrence, in milliseconds since 1970-01-01 UTC. */
  readonly nextAtMs: number;
  /** Why a job that is due cannot be added. Usually undefined. */
  readonly problem: string | undefined;
  /** Absent unless it is set. */
  readonly skipIfPending?: boolean;
}

const timingRules = { cron: is.string, timeZone: is.string, everyMs: is.integer(100, 366 * 86_400_000) };
const unbounded = 'a schedule runs from its next occurrence until you call unschedule()';
const hints = {
  pattern: 'use cron',
  tz: 'use timeZone',
  every: 'use everyMs',
  key: 'pass it in the fourth argument',
  headers: 'pass them in the fourth argument',
  ...Object.fromEntries(['startDate', 'endDate', 'limit', 'immediately', 'offset'].map((name) => [name, unbounded])),
};

/** For the fourth argument of `schedule`. */
export const scheduleSettings: CheckSettings = {
  hints: {
    ...jobHints,
    ...hints,
    ...Object.fromEntries(['timeZone', 'timezone', 'tz'].map((name) => [name, 'pass timeZone beside cron'])),
    jobId: 'each occurrence gets its own ID, so use a key to keep them from overlapping',
  },
};

export function toWireTiming(timing: ScheduleTiming) {
  const {
    cron = '',
    timeZone = '',
    everyMs,
  } = checkOptions('schedule()', timing, timingRules, {
    code: 'INVALID_REQUEST',
    hints: { ...hints, skipIfPending: 'pass it in the fourth argument' },
  });
  return { cron, timeZone, ...(everyMs !== undefined && { every: toDuration(everyMs) }) };
}

export function scheduleOf<Key, Value>(
  schedule: JobSchedule,
  serdes: Serdes<Key, Value>,
): ScheduleDescription<Key, Value> {
  const { id, cron, timeZone, every, record, nextTime, problem } = schedule;
  return {
    id,
    ...(every === undefined ? { cron, timeZone } : { everyMs: durationMs(every) }),
    key: record?.key === undefined ? null : serdes.key.decode(record.key),
    value: serdes.value.decode(record?.value ?? new Uint8Array(0)),
    headers: record?.headers.map(({ key, value }) => ({ key, value })) ?? [],
    nextAtMs: nextTime === undefined ? 0 : durationMs(nextTime),
    problem: problem || undefined,
    ...(schedule.skipIfPending && { skipIfPending: true }),
  };
}
