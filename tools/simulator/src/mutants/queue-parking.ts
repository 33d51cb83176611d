/** Mutants of evicted pages, the order of overdue jobs, erasing, and the other rules of release 0.6.0. */
import { JobReader, QueueRunner } from '@fleetmq/broker/sim';
import { Queue } from '@fleetmq/coordinator';
import { attachmentKind, EvictedIds, JobTable, Schedule } from '@fleetmq/coordinator/sim';
import type { QueuesSeedPart, TrialName } from '../fleet/queues/seed.ts';
import type { FleetScript } from '../fleet/stage.ts';
import type { FleetMutant } from './fleet-mutant.ts';
import { method, patch, patchGetter } from './mutant.ts';
import { unloaded } from './queue-features.ts';
import { forgotten, trial, withSettings } from './queue-options.ts';
import { killQueueCoordinator, killQueueCoordinatorAfter } from './scripts/coordinators.ts';

function failOverAt(timeMs: number): FleetScript {
  return (stage) => killQueueCoordinatorAfter(stage, timeMs);
}

/** The trial has only the script's faults. By default, its coordinator evicts every page that it can. */
function scripted(name: TrialName, script = failOverAt(3_000), loadedBytes = 0): Pick<FleetMutant, 'fixed' | 'script'> {
  const base = trial(name);
  const fixed: QueuesSeedPart = { ...base, queue: { ...base.queue, addEveryMs: 1_500, loadedBytes, isSteady: true } };
  return { fixed, script };
}

/** Evicted jobs do not count toward the limits that these mutants apply. */
const parkedInMemory = scripted('parked', failOverAt(1_000), Number.POSITIVE_INFINITY);

export const queueParkingMutants: readonly FleetMutant[] = [
  {
    name: 'erased-errors-stay-in-pages',
    about: "a page is not folded after an erasure, so its older records keep the job's error",
    caughtBy: 'a clean replica has no erased job',
    seed: 2,
    ...scripted('erasure', failOverAt(3_000), Number.POSITIVE_INFINITY),
    apply: () => patch(JobTable.prototype, 'foldChanges', () => () => undefined),
  },
  {
    name: 'erased-unread-jobs-stay',
    about: 'the list of unfinished jobs claims to be complete without the erased jobs of the backlog',
    caughtBy: 'a clean replica has no erased job',
    ...scripted('erasure'),
    apply: () =>
      patch(Queue.prototype, 'sweep', (sweep) => {
        return function (this: Queue) {
          for (const job of this.index.tombstones) delete job.isErased;
          Reflect.apply(sweep, this, []);
        };
      }),
  },
  {
    name: 'overdue-jobs-go-last',
    about: 'an overdue job starts after those that were added without a delay, even later',
    caughtBy: 'overdue jobs start by due time',
    ...scripted('overdue'),
    apply: () =>
      patch(Schedule.prototype, 'nextFreshOf', () => {
        return function (this: Schedule, partition) {
          return this.runnable[partition]?.untimed.first ?? this.runnable[partition]?.first;
        };
      }),
  },
  {
    name: 'parked-jobs-stop-the-reading',
    about: 'a queue stops reading once many jobs are delayed or dead',
    caughtBy: 'parked jobs hold up no other job',
    ...parkedInMemory,
    apply: () =>
      method(Queue.prototype, 'wantsJobs').withAnswer(
        (wants, { schedule }) => wants && schedule.delayed.size + schedule.dead.size < 20,
      ),
  },
  {
    name: 'blocked-jobs-fill-the-look-ahead',
    about: "one key's backlog stops the reading, although none of it can start",
    caughtBy: 'parked jobs hold up no other job',
    ...parkedInMemory,
    apply: () =>
      method(Queue.prototype, 'wantsJobs').withAnswer((wants, { schedule }) => wants && schedule.blockedCount < 20),
  },
  {
    name: 'evicted-ids-forgotten',
    about: 'the ID of an evicted job is free',
    caughtBy: 'a parked job keeps its ID',
    ...scripted('parked', failOverAt(10_000)),
    apply: () => patch(EvictedIds.prototype, 'slotsOf', () => () => []),
  },
  {
    name: 'listing-omits-unread-jobs',
    about: "a listing ends at the coordinator's look-ahead",
    caughtBy: 'a listing has each unfinished job once',
    // Evicted jobs would leave room in the look-ahead, so that none stays unread.
    ...scripted('listing', failOverAt(3_000), Number.POSITIVE_INFINITY),
    apply: () => method(JobReader.prototype, 'peek').withAwaited((peeked) => ({ ...peeked, jobs: [] })),
  },
  {
    name: 'drain-stops-at-the-look-ahead',
    about: 'a drain takes the last job that has been read for the end of the queue',
    caughtBy: 'a drain removes the jobs that were added before it',
    ...scripted('drain'),
    apply: () =>
      patch(JobReader.prototype, 'findEnd', (real) => {
        return async function (this: JobReader) {
          const endOffset: number = await Reflect.apply(real, this, []);
          return endOffset - this.unreadCount;
        };
      }),
  },
  {
    name: 'drain-removes-delayed-jobs',
    about: 'a drain also removes the delayed job that is due next',
    caughtBy: 'a drain removes no other job',
    ...scripted('drain'),
    apply: () =>
      method(QueueRunner.prototype, 'wake').withArguments((args, { queue }) => {
        const job = queue.schedule.delayed.first;
        if (queue.suspensions > 0 && job !== undefined && job.standsFor === undefined)
          (queue as Queue).discard(job, false);
        return args;
      }),
  },
  {
    name: 'purge-keeps-completed-ids',
    about: 'a purge leaves the IDs of completed jobs, so the next job is dropped',
    caughtBy: 'a purge frees the IDs',
    ...scripted('purge'),
    apply: () => patch(Queue.prototype, 'purge', () => () => undefined),
  },
  {
    name: 'failover-forgets-replacements',
    about: 'a new coordinator does not know that a running or dead job has been replaced',
    caughtBy: 'no replaced value returns',
    ...scripted('replaced', killQueueCoordinator),
    apply: () => forgotten('isReplaced'),
  },
  {
    name: 'failover-loses-updated-values',
    about: 'a new coordinator gives each job the value in its record',
    caughtBy: 'an updated value lasts',
    ...scripted('updates', killQueueCoordinator),
    apply: () => unloaded(attachmentKind.updatedValue),
  },
  {
    name: 'eviction-loses-updated-values',
    about: 'an evicted job counts as finished, so its updated value is deleted',
    caughtBy: 'an updated value lasts',
    ...scripted('updates'),
    apply: () =>
      patch(JobTable.prototype, 'isUnfinished', (real) => {
        return function (this: JobTable, position) {
          return this.evictedState(position) === undefined && (Reflect.apply(real, this, [position]) as boolean);
        };
      }),
  },
  {
    name: 'failover-ends-a-hold',
    about: 'a new coordinator does not know that a postponed job holds the queue',
    caughtBy: 'no job starts during a hold',
    ...scripted('hold', killQueueCoordinator),
    apply: () => forgotten('holdsQueue'),
  },
  {
    name: 'hold-never-ends',
    about: 'a queue stays held after the postponed job is due',
    caughtBy: 'a hold ends when its job is due',
    ...scripted('hold'),
    apply: () =>
      patchGetter(Queue.prototype, 'isHeld', (_, { table }) => {
        return [...table.pages()].some(({ jobs }) => jobs.some(({ holdsQueue }) => holdsQueue));
      }),
  },
  {
    name: 'dead-count-is-too-low',
    about: 'one dead job fewer is kept than keepDeadCount says',
    caughtBy: 'the newest dead jobs are kept',
    ...scripted('newest'),
    apply: () => withSettings(({ keepDeadCount }) => (keepDeadCount ? { keepDeadCount: keepDeadCount - 1 } : {})),
  },
  {
    name: 'dead-count-is-too-high',
    about: 'one dead job more is kept than keepDeadCount says',
    caughtBy: 'dead jobs stay within their count',
    ...scripted('newest'),
    apply: () => withSettings(({ keepDeadCount }) => (keepDeadCount ? { keepDeadCount: keepDeadCount + 1 } : {})),
  },
  {
    name: 'eviction-restarts-the-maximum-wait',
    about: 'a loaded page does not say when the first of the replaced jobs was added',
    caughtBy: 'a maximum wait counts from the first job',
    ...scripted('debounce'),
    apply: () =>
      method(JobTable.prototype, 'replace').withArguments(([page, jobs, summary]) => {
        for (const job of jobs) Reflect.deleteProperty(job, 'firstAddedMs');
        return [page, jobs, summary];
      }),
  },
];
