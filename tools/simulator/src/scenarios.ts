/** The scenarios that the simulator can run, each with its mutants. */

import { catchMutant } from './controllers/catch-mutant.ts';
import { runControllers } from './controllers/run.ts';
import { backends } from './fleet/backends/seed.ts';
import { catchFleetMutant } from './fleet/catch-mutant.ts';
import { health } from './fleet/health/seed.ts';
import { illness } from './fleet/illness/seed.ts';
import { queues } from './fleet/queues/seed.ts';
import { rooms } from './fleet/rooms/seed.ts';
import { runFleet } from './fleet/run.ts';
import { backup, kafka, secured } from './fleet/seed.ts';
import { runServers } from './fleet/servers/run.ts';
import { stubs } from './fleet/stubs/seed.ts';
import { tables } from './fleet/tables/seed.ts';
import { tiering } from './fleet/tiering/seed.ts';
import { accessMutants } from './mutants/access.ts';
import { backendMutants } from './mutants/backends.ts';
import { backupMutants } from './mutants/backup.ts';
import type { CatchOptions, CatchResult } from './mutants/catch.ts';
import { erasureMutants } from './mutants/erasure.ts';
import { fleetMutants } from './mutants/fleet.ts';
import { healthMutants } from './mutants/health.ts';
import { kafkaMutants } from './mutants/kafka.ts';
import type { MutantBase } from './mutants/mutant.ts';
import { queueFeatureMutants } from './mutants/queue-features.ts';
import { queueOptionMutants } from './mutants/queue-options.ts';
import { queueParkingMutants } from './mutants/queue-parking.ts';
import { queuePrefixMutants } from './mutants/queue-prefixes.ts';
import { queueStorageMutants } from './mutants/queue-storage.ts';
import { queueMutants } from './mutants/queues.ts';
import { repairMutants } from './mutants/repair.ts';
import { roomMutants } from './mutants/rooms.ts';
import { catchServerMutant, serverMutants } from './mutants/servers.ts';
import { stubMutants } from './mutants/stubs.ts';
import { tableMutants } from './mutants/tables.ts';
import { tieringMutants } from './mutants/tiering.ts';
import { mutants } from './mutants.ts';
import type { RunResult } from './run-result.ts';

const backupScenarioMutants = [...backupMutants, ...erasureMutants];

export interface ScenarioRun {
  readonly seed: number;
  /** The length of the fault phase. Defaults to the seed's value. */
  readonly faultsMs: number | undefined;
  /** Prints every event. */
  readonly print: ((line: string) => void) | undefined;
}

export interface Scenario {
  readonly name: string;
  readonly run: (options: ScenarioRun) => Promise<RunResult>;
  readonly mutants: readonly MutantBase[];
  readonly catchMutant: (name: string, options: CatchOptions) => Promise<CatchResult>;
}

const allQueueMutants = [
  ...queueMutants,
  ...queueFeatureMutants,
  ...queueOptionMutants,
  ...queueParkingMutants,
  ...queuePrefixMutants,
  ...queueStorageMutants,
];
const allHealthMutants = [...healthMutants, ...repairMutants];

export const scenarios: readonly Scenario[] = [
  {
    name: 'controllers',
    run: ({ seed, faultsMs, print }) => runControllers({ seed, fixed: lasting(faultsMs), print }),
    mutants,
    catchMutant: (name, options) => catchMutant(named(mutants, name), options),
  },
  {
    name: 'fleet',
    run: ({ seed, faultsMs, print }) => runFleet({ seed, fixed: { ...illness(seed), ...lasting(faultsMs) }, print }),
    mutants: fleetMutants,
    catchMutant: (name, options) => catchFleetMutant(named(fleetMutants, name), options),
  },
  {
    name: 'secured',
    run: ({ seed, faultsMs, print }) => runFleet({ seed, fixed: { ...secured, ...lasting(faultsMs) }, print }),
    mutants: accessMutants,
    catchMutant: (name, options) => catchFleetMutant(named(accessMutants, name), options),
  },
  {
    name: 'kafka',
    run: ({ seed, faultsMs, print }) => runFleet({ seed, fixed: { ...kafka, ...lasting(faultsMs) }, print }),
    mutants: kafkaMutants,
    catchMutant: (name, options) => catchFleetMutant(named(kafkaMutants, name), options),
  },
  {
    name: 'backup',
    run: ({ seed, faultsMs, print }) => runFleet({ seed, fixed: { ...backup(seed), ...lasting(faultsMs) }, print }),
    mutants: backupScenarioMutants,
    catchMutant: (name, options) => catchFleetMutant(named(backupScenarioMutants, name), options),
  },
  {
    name: 'queues',
    run: ({ seed, faultsMs, print }) => runFleet({ seed, fixed: { ...queues(seed), ...lasting(faultsMs) }, print }),
    mutants: allQueueMutants,
    catchMutant: (name, options) => catchFleetMutant(named(allQueueMutants, name), options),
  },
  {
    name: 'tables',
    run: ({ seed, faultsMs, print }) => runFleet({ seed, fixed: { ...tables(seed), ...lasting(faultsMs) }, print }),
    mutants: tableMutants,
    catchMutant: (name, options) => catchFleetMutant(named(tableMutants, name), options),
  },
  {
    name: 'backends',
    run: ({ seed, faultsMs, print }) => runFleet({ seed, fixed: { ...backends(seed), ...lasting(faultsMs) }, print }),
    mutants: backendMutants,
    catchMutant: (name, options) => catchFleetMutant(named(backendMutants, name), options),
  },
  {
    name: 'stubs',
    run: ({ seed, faultsMs, print }) => runFleet({ seed, fixed: { ...stubs(seed), ...lasting(faultsMs) }, print }),
    mutants: stubMutants,
    catchMutant: (name, options) => catchFleetMutant(named(stubMutants, name), options),
  },
  {
    name: 'tiering',
    run: ({ seed, faultsMs, print }) => runFleet({ seed, fixed: { ...tiering(seed), ...lasting(faultsMs) }, print }),
    mutants: tieringMutants,
    catchMutant: (name, options) => catchFleetMutant(named(tieringMutants, name), options),
  },
  {
    name: 'health',
    run: ({ seed, faultsMs, print }) => runFleet({ seed, fixed: { ...health(seed), ...lasting(faultsMs) }, print }),
    mutants: allHealthMutants,
    catchMutant: (name, options) => catchFleetMutant(named(allHealthMutants, name), options),
  },
  {
    name: 'rooms',
    run: ({ seed, faultsMs, print }) => runFleet({ seed, fixed: { ...rooms(seed), ...lasting(faultsMs) }, print }),
    mutants: roomMutants,
    catchMutant: (name, options) => catchFleetMutant(named(roomMutants, name), options),
  },
  {
    name: 'servers',
    run: runServers,
    mutants: serverMutants,
    catchMutant: (name, options) => catchServerMutant(named(serverMutants, name), options),
  },
];

/** Returns undefined for an unknown name. */
export function scenarioOf(name: string): Scenario | undefined {
  return scenarios.find((each) => each.name === name);
}

function named<Named extends { readonly name: string }>(all: readonly Named[], name: string): Named {
  const found = all.find((each) => each.name === name);
  if (found === undefined) throw new Error(`unknown mutant ${name}`);
  return found;
}

function lasting(faultsMs: number | undefined): { readonly faultsMs?: number } {
  return faultsMs === undefined ? {} : { faultsMs };
}
