/** Mutants of rate limits, schedules, cancellation, postponing and results. */
import { Queue } from '@fleetmq/coordinator';
import { attachmentKind, JobTable, RateWindow, Results, Schedule, Timetable } from '@fleetmq/coordinator/sim';
import { occurrenceOf } from '@fleetmq/shared';
import type { FleetMutant } from './fleet-mutant.ts';
import { method, patch } from './mutant.ts';
import { withQueue } from './queues.ts';
import { loseCancellations } from './scripts/coordinators.ts';

const rateLimit = { max: 40, perMs: 4_000 };
const limited = withQueue({ rateLimit, keys: 100 });
const scheduled = withQueue({ hasSchedules: true, addEveryMs: 3_000, keys: 100 });
const cancelling = withQueue({ cancelRate: 0.2, slowRate: 0.1, leaseMs: 4_000 });

/** A new coordinator does not load the stored attachments of this kind. */
export function unloaded(kind: number): () => void {
  return method(JobTable.prototype, 'take').withArguments(([wanted]) => [wanted === kind ? 0 : wanted]);
}

export const queueFeatureMutants: readonly FleetMutant[] = [
  {
    name: 'rate-counts-requests',
    about: 'the rate limit counts a request once, however many jobs it leases',
    caughtBy: 'the rate limit holds',
    fixed: limited,
    apply: () =>
      method(RateWindow.prototype, 'record').withArguments(([count, moment]) => [Math.min(count, 1), moment]),
  },
  {
    name: 'failover-resets-the-rate',
    seed: 2,
    about: 'a new coordinator starts with an empty window',
    caughtBy: 'the rate limit holds',
    fixed: limited,
    apply: () => unloaded(attachmentKind.rate),
  },
  {
    name: 'occurrences-not-deduplicated',
    seed: 6,
    about: "an occurrence's job runs twice if a failover makes the coordinator append it again",
    caughtBy: 'an occurrence has one job',
    fixed: scheduled,
    apply: () =>
      method(Queue.prototype, 'add').withArguments(([job]) => [occurrenceOf(job.id) ? { ...job, id: '' } : job]),
  },
  {
    name: 'schedule-skips-occurrences',
    seed: 2,
    about: 'the next occurrence is at least half a second after the last job',
    caughtBy: 'only an outage skips an occurrence',
    fixed: scheduled,
    apply: () =>
      method(Timetable.prototype, 'onAdded').withArguments(([occurrence, addedMs]) => [occurrence, addedMs + 500]),
  },
  {
    name: 'schedule-replays-an-outage',
    about: 'every occurrence that an outage missed gets its own job',
    caughtBy: 'one job stands for an outage',
    fixed: scheduled,
    apply: () => method(Timetable.prototype, 'onAdded').withArguments(([occurrence]) => [occurrence, occurrence.atMs]),
  },
  {
    name: 'setting-restarts-a-schedule',
    about: 'setting an unchanged schedule starts its interval again',
    caughtBy: 'a schedule keeps its times',
    fixed: scheduled,
    apply: () =>
      method(Timetable.prototype, 'set').withArguments(([schedule, wallMs], timetable) => {
        timetable.remove(schedule.id);
        return [schedule, wallMs];
      }),
  },
  {
    name: 'schedule-removal-not-stored',
    about: 'a schedule is removed only from memory, so a failover brings it back',
    caughtBy: 'a removed schedule adds no job',
    fixed: scheduled,
    apply: () => patch(JobTable.prototype, 'detach', () => () => undefined),
  },
  {
    name: 'cancel-skips-waiting-jobs',
    about: 'a job that has been read is cancelled only if it is running',
    caughtBy: 'only a finished job cannot be cancelled',
    fixed: cancelling,
    apply: () =>
      patch(Queue.prototype, 'discard', (real) => {
        return function (this: Queue, ...args) {
          return this.table.get(args[0])?.lease !== undefined && (Reflect.apply(real, this, args) as boolean);
        };
      }),
  },
  {
    name: 'tombstones-swept-early',
    about: 'the cancellation of a job in the backlog is forgotten before the job is read',
    caughtBy: 'no cancelled job starts',
    fixed: withQueue({ cancelRate: 0.2, lookAhead: 3, rateLimit }),
    apply: () => patch(JobTable.prototype, 'mayBeRead', () => () => false),
  },
  {
    name: 'cancel-frees-the-key',
    seed: 2,
    about: "a cancelled job's key is free while its handler still runs",
    caughtBy: 'a job or key has one worker at a time',
    fixed: cancelling,
    apply: () =>
      method(Queue.prototype, 'discard').withAnswer((isCancelled, { index }) => {
        for (const job of index.stopping) index.delete(job);
        return isCancelled;
      }),
  },
  {
    name: 'cancelled-lease-extended',
    about: 'the coordinator accepts the extensions of a cancelled job',
    caughtBy: "a cancelled job's lease is not extended",
    fixed: withQueue({ isSteady: true, cancelRate: 0.2, slowRate: 1, leaseMs: 4_000, addEveryMs: 2_000 }),
    script: loseCancellations,
    apply: () =>
      patch(Queue.prototype, 'report', (real) => {
        return function (this: Queue, ...args) {
          return Reflect.apply(real, this, args) || this.table.get(args[1])?.isCancelled === true;
        };
      }),
  },
  {
    name: 'postponing-uses-an-attempt',
    seed: 2,
    about: 'a postponement counts as a failure',
    caughtBy: 'only failures and expired leases use attempts',
    fixed: withQueue({}),
    apply: () =>
      method(Queue.prototype, 'report').withArguments(([workerId, report, moment]) => {
        return [workerId, report.outcome === 'postponed' ? { ...report, outcome: 'failed' } : report, moment];
      }),
  },
  {
    name: 'postponing-frees-the-key',
    seed: 7,
    about: 'a postponed job is treated like one in its initial delay, so later jobs overtake it',
    caughtBy: 'the jobs of a key run in order',
    fixed: withQueue({ keys: 20 }),
    apply: () =>
      patch(Schedule.prototype, 'add', (real) => {
        return function (this: Schedule, job) {
          if (
            job.standsFor === undefined &&
            job.state === 'available' &&
            job.attempt === job.postponements &&
            !this.isDue(job)
          )
            this.delayed.push(job);
          else Reflect.apply(real, this, [job]);
        };
      }),
  },
  {
    name: 'failover-loses-results',
    about: 'a new coordinator has no results',
    caughtBy: 'no result is lost',
    fixed: withQueue({ keepsResults: true, keys: 100 }),
    apply: () => unloaded(attachmentKind.results),
  },
  {
    name: 'results-ignore-the-partition',
    about: 'a job gets the result of the job that has its offset in partition 0',
    caughtBy: "a result is that of the job's last attempt",
    fixed: withQueue({ keepsResults: true, keys: 100 }),
    apply: () =>
      patch(Results.prototype, 'get', (real) => {
        return function (this: Results, position, moment) {
          const other = Reflect.apply(real, this, [{ ...position, partition: 0 }, moment]) as ReturnType<
            Results['get']
          >;
          return other?.kind === 'returned' ? other : Reflect.apply(real, this, [position, moment]);
        };
      }),
  },
];
