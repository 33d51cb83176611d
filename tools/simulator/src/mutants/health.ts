/** Mutants of the conditions. */
import { QueueRunner } from '@fleetmq/broker/sim';
import { type Condition, Conditions } from '@fleetmq/shared';
import { type HealthSeedPart, health } from '../fleet/health/seed.ts';
import type { FleetMutant } from './fleet-mutant.ts';
import { method, patchGetter } from './mutant.ts';

const twoBrokersDown: HealthSeedPart = {
  ...health(1),
  repairTrial: undefined,
  brokers: 3,
  replicationFactor: 3,
  minInsyncReplicas: 2,
  fleetFaults: ['power-loss-of-two'],
  faultEveryMs: 1_000_000,
};

export const healthMutants: readonly FleetMutant[] = [
  {
    name: 'unavailable-partitions-unreported',
    about: 'only warnings are reported, as if a cluster with fenced brokers still accepted every write',
    caughtBy: 'a stall of 60 s has an error',
    fixed: twoBrokersDown,
    apply: () =>
      method(Conditions.prototype, 'list').withAnswer((all) => all.filter(({ severity }) => severity !== 'error')),
  },
  {
    name: 'condition-never-ends',
    about: 'a node keeps reporting a condition after its cause is gone',
    caughtBy: 'healing ends every unhealthy condition',
    fixed: { ...twoBrokersDown, faultsMs: 20_000 },
    apply: () => {
      const seen = new Map<string, Condition>();
      return method(Conditions.prototype, 'list').withAnswer((all) => {
        for (const each of all) seen.set(each.code, each);
        return [...seen.values()];
      });
    },
  },
  {
    name: 'working-queue-reported',
    about: 'a queue that works is reported as stalled',
    caughtBy: 'a healthy run has no error',
    fixed: { ...health(5), repairTrial: undefined, faultsMs: 25_000 },
    apply: () => patchGetter(QueueRunner.prototype, 'stall', () => 'partition 0 has not been read yet'),
  },
];
