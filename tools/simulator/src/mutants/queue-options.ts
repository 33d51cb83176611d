/** Mutants of thinning, priorities and the other options of jobs. */
import { QueuePeers, QueueRunner } from '@fleetmq/broker/sim';
import { JobProgress } from '@fleetmq/client/sim';
import { type Job, Queue, QueueCoordinator, type QueueMoment, UnfinishedRuns } from '@fleetmq/coordinator';
import { Results, Schedule, Timetable } from '@fleetmq/coordinator/sim';
import type { QueueSeed, QueuesSeedPart, TrialName } from '../fleet/queues/seed.ts';
import type { FleetMutant } from './fleet-mutant.ts';
import { method, patch, together } from './mutant.ts';
import { withQueue } from './queues.ts';

/** A short run with little other load. */
export function light(queue: Partial<QueueSeed>, faultsMs = 15_000): QueuesSeedPart {
  const fleet = { brokers: 3, partitions: 1, consumers: [], upgrade: undefined, faultsMs };
  return { ...withQueue({ partitions: 1, keys: 100, addEveryMs: 1_000, ...queue }), ...fleet };
}

export function trial(name: TrialName, faultsMs = 6_000): QueuesSeedPart {
  const removalLagMs = name === 'erasure' ? 8_000 : undefined;
  return light({ trials: [name], addEveryMs: 3_000, failureRate: 0.05, lookAhead: 3, removalLagMs }, faultsMs);
}

type QueueSettings = QueueMoment['settings'];

export function withSettings(change: (settings: QueueSettings) => Partial<QueueSettings>): () => void {
  return method(QueueRunner.prototype, 'moment').withAnswer((moment) => {
    return { ...moment, settings: { ...moment.settings, ...change(moment.settings) } };
  });
}

/** A new coordinator loads its jobs without this option. */
export function forgotten(option: keyof Job): () => void {
  return method(QueueCoordinator.prototype, 'open').withAnswer((table) => {
    table.visit((job) => void Reflect.deleteProperty(job, option));
    return table;
  });
}

const ownOptions = light({ hasJobOptions: true, failureRate: 0.6 });

export const queueOptionMutants: readonly FleetMutant[] = [
  {
    name: 'thinning-is-off-by-one',
    about: 'a replica keeps the record before each unfinished job instead of its own',
    caughtBy: 'no unfinished job is thinned',
    fixed: light({ parksJobs: true }),
    apply: () => method(UnfinishedRuns.prototype, 'hasAny').withArguments(([start, end]) => [start + 1, end + 1]),
  },
  {
    name: 'parked-jobs-hold-the-log',
    seed: 2,
    about: 'the coordinator does not tell the replicas which jobs are unfinished',
    caughtBy: 'finished jobs leave the disks within a bounded time',
    fixed: light({ parksJobs: true }, 5_000),
    apply: () => patch(QueuePeers.prototype, 'retain', () => async () => undefined),
  },
  {
    name: 'failover-forgets-own-attempts',
    seed: 2,
    about: "a new coordinator gives every job the queue's attempts",
    caughtBy: 'a job has its own attempts',
    fixed: ownOptions,
    apply: () => forgotten('attemptsMax'),
  },
  {
    name: 'failover-forgets-own-backoff',
    about: "a new coordinator gives every job the queue's backoff",
    caughtBy: 'no job runs before its backoff has passed',
    fixed: ownOptions,
    apply: () => forgotten('backoff'),
  },
  {
    name: 'running-limit-is-off-by-one',
    about: 'one more job may run than the limit allows',
    caughtBy: 'the running limit holds',
    fixed: light({ runningLimit: 3 }),
    apply: () => withSettings(({ runningLimit = 0 }) => ({ runningLimit: runningLimit + 1 })),
  },
  {
    name: 'priorities-stop-at-the-look-ahead',
    about: 'a queue with priorities does not read its backlog',
    caughtBy: 'a higher priority starts first',
    fixed: trial('ranks'),
    apply: () =>
      patch(Queue.prototype, 'wantsJobs', () => {
        return function (this: Queue, partition, partitionCount) {
          return !this.capacity.isLookAheadFull(partition, partitionCount);
        };
      }),
  },
  {
    name: 'returning-jobs-go-first',
    about: 'a job that is due again is ordered by its offset, so it starts before every newer one',
    caughtBy: 'returning jobs take turns with new ones',
    fixed: trial('ranks'),
    apply: () =>
      patch(Schedule.prototype, 'add', (real) => {
        return function (this: Schedule, job) {
          Reflect.apply(real, this, [job]);
          if (job.heap !== this.returning[job.partition]) return;
          job.heap?.remove(job);
          this.runnable[job.partition]?.push(job);
        };
      }),
  },
  {
    name: 'replacement-is-dropped',
    seed: 2,
    about: 'a job that should replace a pending one is dropped instead',
    caughtBy: 'the last replacement runs',
    fixed: trial('pending', 10_000),
    apply: () =>
      method(Queue.prototype, 'add').withArguments(([job]) => [job.ifPending ? { ...job, ifPending: 'keep' } : job]),
  },
  {
    name: 'running-job-counts-as-pending',
    seed: 5,
    about: 'a job is dropped for one that has already started',
    caughtBy: 'a job starts after each that it stands for',
    fixed: trial('pending', 10_000),
    apply: () =>
      patch(Queue.prototype, 'originalOf', (real) => {
        return function (this: Queue, job) {
          const known = this.index.ids.get(job.id);
          return job.ifPending === 'keep' && known?.lease ? known : Reflect.apply(real, this, [job]);
        };
      }),
  },
  {
    name: 'duplicates-not-noted',
    seed: 2,
    about: 'a queue without results does not remember which jobs it has dropped',
    caughtBy: 'a job runs unless it is reported as a duplicate',
    fixed: trial('pending'),
    apply: () => patch(Results.prototype, 'add', () => () => undefined),
  },
  {
    name: 'dead-jobs-removed-early',
    about: 'a dead job is kept for half of its time',
    caughtBy: 'no dead job is removed early',
    fixed: trial('expiry'),
    apply: () => withSettings(({ keepDeadMs }) => (keepDeadMs ? { keepDeadMs: keepDeadMs / 2 } : {})),
  },
  {
    name: 'dead-jobs-never-removed',
    about: 'keepDeadMs has no effect',
    caughtBy: 'a dead job is removed in time',
    fixed: trial('expiry'),
    apply: () => withSettings(() => ({ keepDeadMs: 3_600_000 })),
  },
  {
    name: 'removed-job-keeps-its-id',
    about: 'a dead job that has expired is remembered like a completed one',
    caughtBy: 'a removed dead job frees its ID',
    fixed: trial('expiry'),
    apply: () =>
      method(Queue.prototype, 'advance').withArguments(([moment], { schedule, index }) => {
        const job = schedule.dead.first as Job | undefined;
        if (job !== undefined && job.dueMs + (moment.settings.keepDeadMs ?? Number.NaN) <= moment.wallMs) {
          index.remove(job);
          job.state = 'acknowledged';
          index.update(job);
        }
        return [moment];
      }),
  },
  {
    name: 'progress-outlives-its-attempt',
    about: "a new attempt starts with its predecessor's progress",
    caughtBy: 'progress is that of the running attempt',
    fixed: trial('progress'),
    apply: () => {
      const last = new WeakMap<object, string>();
      return together(
        method(Queue.prototype, 'report').withArguments(([workerId, report, moment], { table }) => {
          if (report.progress) last.set(table.get(report) ?? {}, report.progress);
          return [workerId, report, moment];
        }),
        method(QueueRunner.prototype, 'view').withAnswer((view) => ({ ...view, progress: last.get(view.job) })),
      );
    },
  },
  {
    name: 'progress-sent-once',
    seed: 2,
    about: 'a worker does not repeat its progress, so a failover loses it',
    caughtBy: 'progress returns after a failover',
    fixed: trial('progress', 10_000),
    apply: () => {
      const sent = new WeakMap<JobProgress, string>();
      return method(JobProgress.prototype, 'take').withAnswer((text, progress) => {
        if (sent.get(progress) === text) return '';
        sent.set(progress, text);
        return text;
      });
    },
  },
  {
    name: 'failover-forgets-the-last-occurrence',
    about: "a new coordinator does not know a schedule's last job, so it adds another",
    caughtBy: 'a schedule that skips does not pile up',
    fixed: trial('skipping', 10_000),
    apply: () =>
      method(QueueRunner.prototype, 'update').withArguments(([topic], { queue, readers }) => {
        if (readers.length === 0) for (const each of queue.timetable.list()) Reflect.deleteProperty(each, 'lastMs');
        return [topic];
      }),
  },
  {
    name: 'skipping-ends-a-schedule',
    about: 'a schedule that has skipped an occurrence adds no more jobs',
    caughtBy: 'the queue drains within a bounded time',
    fixed: trial('skipping', 3_000),
    apply: () =>
      patch(Timetable.prototype, 'skip', () => {
        return function (this: Timetable, { id }) {
          this.remove(id);
        };
      }),
  },
];
