/** One run of the "servers" scenario, in which the planner grows a cluster and replaces a server while machines fail. */
import { describeError } from '../../failure.ts';
import type { RunResult } from '../../run-result.ts';
import { newWorld, resultOf, watchingRejections } from '../../run-world.ts';
import { oneOf } from '../operations.ts';
import { type FleetSeed, fleetSeed } from '../seed.ts';
import type { FleetWorld } from '../world.ts';
import { ailments } from './bluff.ts';
import { Machines } from './machines.ts';
import { type Plot, Story } from './story.ts';

export interface ServersRunOptions {
  readonly seed: number;
  readonly faultsMs?: number | undefined;
  readonly print?: ((line: string) => void) | undefined;
  /** Overrides the values drawn from the seed. */
  readonly plot?: Partial<Plot> | undefined;
}

/** How long a run may take besides its fault phase. */
const calmMs = 420_000;

export async function runServers({ seed, faultsMs = 50_000, print, plot }: ServersRunOptions): Promise<RunResult> {
  const drawn = fleetSeed(seed);
  const network = { ...drawn.network, lossRate: 0, straggleRate: 0 };
  const values: FleetSeed = { ...drawn, network, faultsMs, controllers: 1, spares: 4, brokers: 5, keepsHeadroom: true };
  const world: FleetWorld = newWorld(values, {
    print,
    keepaliveMs: drawn.keepaliveMs,
    observe: (seen) => machines.invariants.observeMessage(seen),
  });
  const machines = new Machines(world);
  const story = new Story(world, machines);
  const crashed = (error: unknown): void => world.fail('crash', 'an assertion failed', describeError(error));
  return await watchingRejections(world, async () => {
    let isOver = false;
    story.play({ ...drawPlot(world), ...plot }).then(() => {
      isOver = true;
    }, crashed);
    const look = (): boolean => {
      machines.look();
      return isOver || world.failure !== undefined;
    };
    await world.scheduler.run(faultsMs + calmMs, look).catch(crashed);
    if (!isOver) world.fail('liveness', story.goal, `last seen: ${story.lastSeen}`);
    return resultOf(world, ['servers removed', 'records read', 'verdicts tried']);
  });
}

function drawPlot(world: FleetWorld): Plot {
  const random = world.random('plot');
  const toss = (): boolean => random.next() < 0.5;
  return {
    victim: oneOf(random, [1, 1, 2, 3]),
    isVictimDead: toss(),
    interruptsGrowth: toss(),
    joinsFirst: toss(),
    hasAbsentee: toss(),
    ailments: Array.from({ length: 3 }, () => oneOf(random, ailments)),
  };
}
