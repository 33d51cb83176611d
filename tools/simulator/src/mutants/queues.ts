/** Mutants of job queues. */
import { Fetcher, QueuePeers, QueueRunner } from '@fleetmq/broker/sim';
import { LazyAbortController } from '@fleetmq/client/sim';
import { Queue, QueueCoordinator, Suspicions } from '@fleetmq/coordinator';
import { JobTable, Schedule } from '@fleetmq/coordinator/sim';
import type { QueueSeed, QueuesSeedPart } from '../fleet/queues/seed.ts';
import { queueName } from '../fleet/world.ts';
import type { FleetMutant } from './fleet-mutant.ts';
import { method, patch, patchGetter, together } from './mutant.ts';
import { killQueueCoordinator, silenceWorkers, strandQueueCoordinator } from './scripts/coordinators.ts';

const fixed: QueuesSeedPart = {
  queue: {
    partitions: 2,
    keys: 6,
    addEveryMs: 500,
    attempts: 4,
    leaseMs: 1_500,
    failureRate: 0.25,
    slowRate: 0.02,
    cancelRate: 0,
  },
  fleetFaults: ['kill'],
  faultsMs: 15_000,
  faultLastsMs: 500,
  sendEveryMs: 2_000,
  clockDrift: 0,
  doubledRate: 0,
};

export function withQueue(queue: Partial<QueueSeed>): QueuesSeedPart {
  return { ...fixed, queue: { ...fixed.queue, ...queue } };
}

function suspected(queue: Partial<QueueSeed>): QueuesSeedPart {
  return { ...withQueue(queue), suspectsClients: true };
}

/** The change is made in memory, but its page is not marked for storing. */
function unstored(change: 'add' | 'delete'): () => void {
  return patch(JobTable.prototype, change, (real) => {
    return function (this: JobTable, job) {
      const undo = patch(JobTable.prototype, 'touch', () => () => undefined);
      Reflect.apply(real, this, [job]);
      undo();
    };
  });
}

/** A commit of at least this many queues resolves once it is appended. */
export function unawaitedCommits(queuesMin: number): () => void {
  return patch(QueueRunner, 'commitAll', (real) => async (runners) => {
    const committed: Promise<number> = Reflect.apply(real, QueueRunner, [runners]);
    if (runners.length < queuesMin) return await committed;
    committed.catch(() => undefined);
    return (runners[0] as QueueRunner).host.endOffset;
  });
}

export const queueMutants: readonly FleetMutant[] = [
  {
    name: 'polls-leave-suspicion',
    about: "a suspect's leases expire although it has called again",
    caughtBy: 'a job or key has one worker at a time',
    fixed: suspected({ hasDefaultLease: true, isSteady: true, slowRate: 0.5, keys: 100 }),
    apply: () => patch(Suspicions.prototype, 'clear', () => () => undefined),
  },
  {
    name: 'chosen-leases-expire-early',
    about: "a suspect's leases expire early although the queue sets its own lease",
    caughtBy: 'a job or key has one worker at a time',
    fixed: { ...suspected({ leaseMs: 10_000, slowRate: 0.2, keys: 100 }), faultsMs: 20_000 },
    script: silenceWorkers,
    apply: () => patchGetter(QueueRunner.prototype, 'expiresEarly', () => true),
  },
  {
    name: 'cursor-passes-unstored-jobs',
    seed: 2,
    about: 'the cursor is stored without the new jobs, so a failover loses them',
    caughtBy: 'no job is lost',
    fixed,
    script: killQueueCoordinator,
    // Otherwise the check of trimming would find the lost jobs first.
    apply: () =>
      together(
        unstored('add'),
        patch(QueuePeers.prototype, 'trim', () => async () => undefined),
      ),
  },
  {
    name: 'completion-not-stored',
    seed: 2,
    about: 'a completed job is removed only from memory, so a failover brings it back',
    caughtBy: 'no job runs after its completion was confirmed',
    fixed,
    apply: () => unstored('delete'),
  },
  {
    name: 'polls-respond-before-commit',
    about: 'the coordinator responds once a change is appended, although its successor may not have it',
    caughtBy: 'no job runs after its completion was confirmed',
    fixed,
    script: strandQueueCoordinator,
    apply: () => unawaitedCommits(1),
  },
  {
    name: 'trims-to-the-cursor',
    about: 'records are deleted once they have been read, although their jobs may be unfinished',
    caughtBy: 'no unfinished job is trimmed',
    fixed,
    seed: 4,
    apply: () => method(QueuePeers.prototype, 'trim').withArguments(([place]) => [place, 2 ** 40]),
  },
  {
    name: 'delay-ends-early',
    about: 'a delayed job is due 200 ms too soon',
    caughtBy: 'no job runs before its delay has passed',
    fixed,
    apply: () =>
      method(Queue.prototype, 'add').withArguments(([job]) => [{ ...job, dueMs: Math.max(0, job.dueMs - 200) }]),
  },
  {
    name: 'retries-without-backoff',
    about: 'a failed job is due at once',
    caughtBy: 'no job runs before its backoff has passed',
    fixed,
    apply: () =>
      method(Queue.prototype, 'report').withArguments(([workerId, report, moment]) => {
        return [workerId, { ...report, retryAfterMs: 0 }, moment];
      }),
  },
  {
    name: 'backoff-frees-the-key',
    about: 'a job gives up its key during its backoff, so later jobs overtake it',
    caughtBy: 'the jobs of a key run in order',
    // The order is judged last. A failover with two started jobs of one key would fail another check before that.
    fixed: { ...withQueue({ isSteady: true, slowRate: 0 }), fleetFaults: ['transfer'], faultsMs: 4_000 },
    apply: () =>
      patch(Schedule.prototype, 'add', (real) => {
        return function (this: Schedule, job) {
          if (job.state === 'available' && !this.isDue(job)) this.delayed.push(job);
          else Reflect.apply(real, this, [job]);
        };
      }),
  },
  {
    name: 'leases-end-early',
    seed: 2,
    about: 'a lease expires a second before the time that the worker was promised',
    caughtBy: 'a job or key has one worker at a time',
    fixed,
    apply: () =>
      method(Queue.prototype, 'advance').withArguments(([moment]) => [
        { ...moment, runningMs: moment.runningMs + 1_000 },
      ]),
  },
  {
    name: 'lost-lease-not-signalled',
    about: 'a worker that has lost a lease does not abort the signal of its handler',
    caughtBy: 'a handler is aborted before its job or key is taken over',
    fixed: { ...withQueue({ slowRate: 0.5 }), faultsMs: 30_000 },
    apply: () => patch(LazyAbortController.prototype, 'abort', () => () => undefined),
  },
  {
    name: 'rejected-job-retried',
    seed: 2,
    about: 'a job that has failed permanently is retried like any other',
    caughtBy: 'no dead job runs',
    fixed,
    apply: () =>
      method(Queue.prototype, 'report').withArguments(([workerId, report, moment]) => {
        return [workerId, report.outcome === 'rejected' ? { ...report, outcome: 'failed' } : report, moment];
      }),
  },
  {
    name: 'failover-forgets-attempts',
    about: 'a new coordinator counts the attempts of waiting jobs from 0',
    caughtBy: 'every attempt is counted',
    fixed,
    apply: () =>
      method(QueueCoordinator.prototype, 'open').withAnswer((table) => {
        table.visit((job) => {
          if (job.state === 'available') job.attempt = job.expirations = job.postponements = 0;
        });
        return table;
      }),
  },
  {
    name: 'queue-reads-uncommitted',
    about: 'the coordinator reads jobs with READ_UNCOMMITTED',
    caughtBy: 'no aborted job runs',
    seed: 2,
    fixed,
    apply: () =>
      method(Fetcher.prototype, 'read').withArguments(([ask, maxBytes, context, mustFit]) => {
        const isCommittedOnly = context.isCommittedOnly && ask.target.topic !== queueName;
        return [ask, maxBytes, { ...context, isCommittedOnly }, mustFit];
      }),
  },
  {
    name: 'completed-ids-forgotten',
    about: "a job's ID is free as soon as the job has completed",
    caughtBy: 'no duplicate job runs',
    seed: 2,
    fixed,
    apply: () =>
      method(Queue.prototype, 'advance').withArguments(([moment]) => {
        return [{ ...moment, settings: { ...moment.settings, deduplicationMs: 0 } }];
      }),
  },
];
