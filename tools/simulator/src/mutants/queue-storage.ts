/** Mutants of change records, evicted results, and spilled IDs. */
import { QueuePeers } from '@fleetmq/broker/sim';
import {
  Countdowns,
  cursorsSlot,
  isSpilled,
  Queue,
  QueueCoordinator,
  ResultIndex,
  SpilledIds,
} from '@fleetmq/coordinator';
import { JobTable, Schedule } from '@fleetmq/coordinator/sim';
import { jobPriorityLevelsMax } from '@fleetmq/shared';
import type { QueueSeed, QueuesSeedPart } from '../fleet/queues/seed.ts';
import { retryUnderWrongClock, wrongClockSeed } from '../fleet/queues/wrong-clock.ts';
import type { FleetSeedPart } from '../fleet/seed.ts';
import type { FleetMutant } from './fleet-mutant.ts';
import { method, patch, patchGetter, together } from './mutant.ts';
import { light } from './queue-options.ts';
import { killQueueCoordinatorAfter } from './scripts/coordinators.ts';

/** The coordinator is killed after `failoverMs`. By default, it evicts all that it can. */
function scripted(
  queue: Partial<QueueSeed>,
  failoverMs = 3_000,
  fleet: FleetSeedPart = {},
): Pick<FleetMutant, 'fixed' | 'script'> {
  const fixed: QueuesSeedPart = { ...light({ loadedBytes: 0, failureRate: 0.05, isSteady: true, ...queue }), ...fleet };
  return { fixed, script: (stage) => killQueueCoordinatorAfter(stage, failoverMs) };
}

const removed = scripted({ trials: ['removed'], lookAhead: 3 }, 10_000);
const spilling = scripted({ siblings: 1, spilledIdsMin: 8, addEveryMs: 300 }, 5_000);
const wrongClock = { fixed: wrongClockSeed, script: retryUnderWrongClock };

export const queueStorageMutants: readonly FleetMutant[] = [
  {
    name: 'incomplete-pages-not-read',
    about: 'a queue is opened without reading the pages that changed after the replay had evicted them',
    caughtBy: { crash: /a queue was opened before its incomplete pages were read/ },
    ...scripted({ trials: ['urgent', 'updates'] }),
    apply: () => patch(QueueCoordinator.prototype, 'reads', () => function* () {}),
  },
  {
    name: 'cursor-stored-first',
    about: 'a commit stores the cursors before the new jobs, so a prefix of it loses them',
    caughtBy: 'no job is lost',
    ...scripted({ tearRate: 0.4, addEveryMs: 500, loadedBytes: undefined }, 5_000),
    // Otherwise the check of trimming would find the lost jobs first.
    apply: () =>
      together(
        method(JobTable.prototype, 'changes').withAnswer((records) =>
          records.toSorted((left, right) => Number(right.slot === cursorsSlot) - Number(left.slot === cursorsSlot)),
        ),
        patch(QueuePeers.prototype, 'trim', () => async () => undefined),
      ),
  },
  {
    name: 'overdue-pages-hold-up-nothing',
    about: 'a lower priority starts while the page of a due job is being loaded',
    caughtBy: 'no job passes a higher priority',
    ...scripted({ trials: ['urgent'], loadMaxMs: 60 }, 4_000),
    apply: () => patchGetter(Schedule.prototype, 'rankMax', () => jobPriorityLevelsMax),
  },
  {
    name: 'removal-frees-the-id-at-once',
    about: "a drain or a discard frees a job's ID for its unread duplicates",
    caughtBy: 'a duplicate stays one when its original is removed',
    ...removed,
    apply: () =>
      method(Queue.prototype, 'remove').withArguments(([job, moment]) => [job, { ...moment, endOffsets: [] }]),
  },
  {
    name: 'expiry-frees-the-id-at-once',
    about: 'a dead job that expires frees its ID for its unread duplicates',
    caughtBy: 'a duplicate stays one when its original is removed',
    ...removed,
    apply: () => method(Queue.prototype, 'advance').withArguments(([moment]) => [{ ...moment, endOffsets: [] }]),
  },
  {
    name: 'evicted-results-not-found',
    about: 'only the results in memory are searched',
    caughtBy: 'evicted results last',
    ...scripted({ trials: ['results'] }),
    apply: () => patch(ResultIndex.prototype, 'evictedAt', () => () => undefined),
  },
  {
    name: 'replay-drops-evicted-results',
    about: 'a new coordinator has only the results that its replay kept in memory',
    caughtBy: 'evicted results last',
    ...scripted({ trials: ['results'], loadedBytes: 8_192 }),
    apply: () =>
      method(QueueCoordinator.prototype, 'open').withAnswer((table) => {
        table.evictedResults.length = 0;
        return table;
      }),
  },
  {
    name: 'segment-head-not-stored',
    about: 'a spill deletes the IDs from their pages without completing their segment, so a failover loses them',
    caughtBy: 'no duplicate job runs',
    ...spilling,
    apply: () => patch(SpilledIds.prototype, 'storeHead', () => () => undefined),
  },
  {
    name: 'segment-ends-one-job-early',
    about: "a segment's range of offsets leaves out its last job, whose ID is then free",
    caughtBy: 'no duplicate job runs',
    ...spilling,
    apply: () =>
      method(SpilledIds.prototype, 'addSegment').withArguments(([builder]) => {
        for (const [partition, end] of builder.ends.entries()) builder.ends[partition] = Math.max(0, end - 1);
        return [builder];
      }),
  },
  {
    name: 'pages-stored-before-their-segment',
    about: 'a commit stores the pages before the segment, so a prefix of it loses the spilled IDs',
    caughtBy: 'no duplicate job runs',
    ...scripted({ siblings: 1, spilledIdsMin: 8, addEveryMs: 300, tearRate: 0.05 }, 8_000),
    apply: () =>
      method(JobTable.prototype, 'changes').withAnswer((records) => {
        const isSegment = ({ slot, value }: (typeof records)[number]): boolean =>
          slot !== cursorsSlot && value !== undefined && isSpilled(value);
        return [...records.filter((record) => !isSegment(record)), ...records.filter(isSegment)];
      }),
  },
  {
    name: 'misdated-retry-waits',
    about: 'a retry keeps the due time that a wrong clock gave it',
    caughtBy: 'a wrong clock does not outlast its correction',
    ...wrongClock,
    apply: () => patch(Countdowns.prototype, 'advance', () => () => undefined),
  },
  {
    name: 'countdown-loads-no-page',
    about: 'the wait of a misdated retry ends only if its page is in memory',
    caughtBy: 'a wrong clock does not outlast its correction',
    ...wrongClock,
    apply: () => patch(Countdowns.prototype, 'awaitedPage', () => () => undefined),
  },
];
