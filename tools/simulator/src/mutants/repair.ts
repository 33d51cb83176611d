/** Mutants of `partition repair`. */
import { Repairs } from '@fleetmq/broker/sim';
import { Log } from '@fleetmq/log/sim';
import { type HealthSeedPart, health } from '../fleet/health/seed.ts';
import type { RepairSeed } from '../fleet/repair/seed.ts';
import { repairRules } from '../fleet/repair/trial.ts';
import type { FleetMutant } from './fleet-mutant.ts';
import { method, patch } from './mutant.ts';

/** The main run is short, because it matters only if the trial has not caught the mutant. */
function trial(part: Partial<RepairSeed>): HealthSeedPart {
  const plain = { replicas: 3, backup: 'none', hasLaggard: false, hasOutage: false, interruption: 'none' } as const;
  return { ...health(5), faultsMs: 5_000, repairTrial: { ...plain, ...part } };
}

export const repairMutants: readonly FleetMutant[] = [
  {
    name: 'repair-gives-up-unasked',
    about: 'records without a copy are given up without --unsafe-lose-records',
    caughtBy: repairRules.asks,
    fixed: trial({ replicas: 1 }),
    apply: () =>
      method(Repairs.prototype, 'repairReplica').withArguments(([id, step]) => [
        id,
        { ...step, unsafeLoseRecords: true },
      ]),
  },
  {
    name: 'repair-takes-down-for-gone',
    about: 'a broker that is down counts as permanently lost',
    caughtBy: repairRules.waits,
    fixed: trial({ hasOutage: true }),
    apply: () => {
      const goneSources = ['broker 1', 'broker 2', 'broker 3'];
      return method(Repairs.prototype, 'repairReplica').withArguments(([id, step]) => [id, { ...step, goneSources }]);
    },
  },
  {
    name: 'repair-overlooks-later-copies',
    about: 'a replica that has lost the start of a range is not asked for the rest of it',
    caughtBy: repairRules.reports,
    fixed: trial({}),
    apply: () =>
      method(Repairs.prototype, 'read').withAwaited((read, [, offset]) =>
        read.batches.length === 0 ? { ...read, nextOffset: BigInt(offset) } : read,
      ),
  },
  {
    name: 'repair-drops-the-copy',
    about: 'a range is reported as repaired from the backup, but gets frames without records',
    caughtBy: repairRules.keepsRecords,
    fixed: trial({ replicas: 1, backup: 'complete' }),
    apply: () => method(Log.prototype, 'repair').withArguments(([request]) => [{ ...request, frames: undefined }]),
  },
  {
    name: 'repair-empties-other-replicas',
    about: 'only the first replica that repairs a range uses the copy, and the others give it up',
    caughtBy: repairRules.agrees,
    fixed: trial({ backup: 'complete' }),
    apply: () => {
      let first: Log | undefined;
      return method(Log.prototype, 'repair').withArguments(([request], log) => {
        first ??= log;
        return [log === first ? request : { ...request, frames: undefined }];
      });
    },
  },
  {
    name: 'repair-discards-corrupt-bytes',
    about: 'the corrupt bytes are not in the file that the report names',
    caughtBy: repairRules.keepsBytes,
    fixed: trial({ replicas: 1 }),
    apply: () =>
      patch(Log.prototype, 'repair', (real) => {
        return async function (this: Log, request) {
          await Reflect.apply(real, this, [{ ...request, keep: { ...request.keep, name: 'discarded' } }]);
          return `${request.keep.folder}/${request.keep.name}`;
        };
      }),
  },
];
