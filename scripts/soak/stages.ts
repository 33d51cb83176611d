/** The stages of a soak: what each one runs for a given seed and time, and its share of the budget. */
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { missingRequirement as missingChaosRequirement, missingFleetRequirement } from '@fleetmq/faults/chaos';
import { missingRequirement as missingPowerRequirement } from '@fleetmq/faults/power';
import { tryRun } from '../programs.ts';
import { findTestFiles } from '../test-selection.ts';
import { root } from '../tools.ts';
import type { Command } from './command.ts';

export interface Stage {
  readonly name: string;
  /** Its share of the time, relative to the other stages. */
  readonly weight: number;
  /** What `count` counts, in the plural. */
  readonly unit: string;
  /** Resolves with the reason why this machine cannot run the stage, if there is one. */
  readonly whyNot?: () => Promise<string | undefined>;
  /** A further run starts only if the stage has this much time left. The first run always starts. */
  readonly runMsMin: number;
  /** The next run, which should take about `timeMs` or less. */
  readonly command: (seed: number, timeMs: number) => Command;
  /** How much a run has covered. The default is 1. */
  readonly count?: (command: Command, output: string) => number;
}

/** Chaos and power runs check their history in memory, so a long stage consists of several runs. */
const runMsMax = 10 * 60_000;
/** Estimates from a 2-core machine: the time to start a cluster and check it at the end, and the time of a power cut. */
const clusterOverheadMs = 15_000;
const powerRoundMs = 8_000;
/** A chaos run fails if it injects no fault, and the fleet scenario spends part of its time on starting the cluster. */
const chaosMsMin = 30_000;
/** The shop first builds and installs the archives, and then needs time for an event after its upgrade. */
const shopBuildMs = 60_000;
const shopMsMin = 180_000;

export const stages: readonly Stage[] = [
  simulation('controllers', 2),
  simulation('fleet', 4),
  simulation('secured', 2),
  simulation('kafka', 2),
  simulation('backup', 2),
  simulation('queues', 2),
  simulation('tables', 1),
  simulation('backends', 1),
  simulation('stubs', 1),
  simulation('health', 1),
  simulation('rooms', 2),
  simulation('servers', 1),
  simulation('tiering', 2),
  properties(2),
  chaos('controllers', missingChaosRequirement, (seed) => ['--controllers', seed % 2 === 0 ? '3' : '5']),
  chaos('fleet', missingFleetRequirement, () => []),
  chaos('groups', undefined, (seed) => (seed % 2 === 0 ? [] : ['--transactions'])),
  {
    name: 'power',
    weight: 2,
    unit: 'rounds',
    whyNot: missingPowerRequirement,
    runMsMin: clusterOverheadMs + powerRoundMs,
    command: (seed, timeMs) => {
      const rounds = Math.max(1, Math.floor(faultTimeMs(timeMs) / powerRoundMs));
      return { script: 'power', args: ['--rounds', String(rounds), '--seed', String(seed)], writesArtifacts: true };
    },
    count: ({ args }) => Number(args[1]),
  },
  shop('server', []),
  shop('cluster', ['--cluster']),
];

function shop(name: string, flags: readonly string[]): Stage {
  return {
    name: `shop-${name}`,
    weight: 4,
    unit: 'events',
    whyNot: async () => {
      const { failure, stderr } = await tryRun(process.execPath, [join(root, 'test/shop/main.ts'), '--check']);
      return failure && stderr.trim();
    },
    runMsMin: shopMsMin,
    command: (seed, timeMs) => {
      const minutes = (Math.max(shopMsMin, Math.min(timeMs, runMsMax) - shopBuildMs) / 60_000).toFixed(1);
      return { script: 'shop', args: [...flags, '--minutes', minutes, '--seed', String(seed)], writesArtifacts: true };
    },
    count: (_, output) => Number(/^The shop has passed (\d+) events/m.exec(output)?.[1] ?? 0),
  };
}

function simulation(scenario: string, weight: number): Stage {
  const workers = String(availableParallelism());
  return {
    name: `sim-${scenario}`,
    weight,
    unit: 'seeds',
    runMsMin: 10_000,
    command: (seed, timeMs) => {
      const seconds = String(Math.max(5, Math.floor(Math.min(timeMs, runMsMax) / 1_000)));
      const range = ['--from', String(seed), '--seeds', '1000000', '--seconds', seconds];
      return { script: 'sim', args: ['--scenario', scenario, ...range, '--workers', workers] };
    },
    count: (_, output) => Number(/^simulation: (\d+) passed/m.exec(output)?.[1] ?? 0),
  };
}

/** Runs one file of property tests at a time. It goes round the files from a random start, so short soaks differ. */
function properties(weight: number): Stage {
  const files = findTestFiles().filter((file) => /from 'fast-check'/.test(readFileSync(join(root, file), 'utf8')));
  let position: number | undefined;
  return {
    name: 'properties',
    weight,
    unit: 'test files',
    runMsMin: 1_000,
    command: (seed) => {
      position = ((position ?? seed) + 1) % files.length;
      return { script: 'test', args: [files[position] as string], env: { FLEETMQ_TEST_SEED: String(seed) } };
    },
  };
}

/** `variant` lets the seed choose among the options of a scenario. */
function chaos(scenario: string, whyNot: Stage['whyNot'], variant: (seed: number) => readonly string[]): Stage {
  return {
    name: `chaos-${scenario}`,
    weight: 2,
    unit: 'runs',
    ...(whyNot !== undefined && { whyNot }),
    runMsMin: clusterOverheadMs + chaosMsMin,
    command: (seed, timeMs) => {
      const minutes = (Math.max(chaosMsMin, faultTimeMs(timeMs)) / 60_000).toFixed(1);
      const args = ['--scenario', scenario, ...variant(seed), '--minutes', minutes, '--seed', String(seed)];
      return { script: 'chaos', args, writesArtifacts: true };
    },
  };
}

function faultTimeMs(timeMs: number): number {
  return Math.min(timeMs, runMsMax) - clusterOverheadMs;
}
