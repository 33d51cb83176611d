/** Mutants of workers that serve several queues. */
import { Queue } from '@fleetmq/coordinator';
import type { FleetMutant } from './fleet-mutant.ts';
import { method } from './mutant.ts';
import { light } from './queue-options.ts';
import { unawaitedCommits } from './queues.ts';
import { killQueueCoordinatorAfter, strandQueueCoordinator } from './scripts/coordinators.ts';

const poisoned: Pick<FleetMutant, 'fixed' | 'script'> = {
  fixed: light({ siblings: 2, hasPoisonJobs: true, isSteady: true, failureRate: 0.05 }),
  script: (stage) => killQueueCoordinatorAfter(stage, 12_000),
};

export const queuePrefixMutants: readonly FleetMutant[] = [
  {
    name: 'joint-polls-respond-before-commit',
    about:
      'PollQueues responds once the changes of several queues are appended, although a successor may not have them',
    caughtBy: 'no job runs after its completion was confirmed',
    fixed: light({ siblings: 2, isSteady: true, addEveryMs: 150, failureRate: 0.05, slowRate: 0 }),
    script: strandQueueCoordinator,
    // Only PollQueues commits several queues at once.
    apply: () => unawaitedCommits(2),
  },
  {
    name: 'suspects-not-skipped',
    about: 'a coordinator leases a suspect to a request that skips them, so a worker gets one from each of its queues',
    caughtBy: 'a process holds one suspect at a time',
    ...poisoned,
    apply: () =>
      method(Queue.prototype, 'lease').withArguments(([lessee, ...rest]) => [
        { ...lessee, skipsSuspects: false },
        ...rest,
      ]),
  },
];
