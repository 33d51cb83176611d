/** Plays a script on small clusters with a reliable network, apart from a seed's main run. */
import { describeError } from '../../failure.ts';
import { newWorld } from '../../run-world.ts';
import type { FleetSeed, FleetSeedPart } from '../seed.ts';
import type { FleetWorld } from '../world.ts';

export interface Trial<Name> {
  readonly kind: 'history trial' | 'tiering trial' | 'repair trial';
  readonly name: Name;
  readonly fixed: FleetSeedPart;
  /** In virtual time. */
  readonly withinMs?: number;
  readonly print: ((line: string) => void) | undefined;
}

interface Script<Name> {
  /** What it is waiting for. */
  readonly step: string;
  run(name: Name): Promise<void>;
}

/** A failure, the trace and the counters of jobs and removals are added to those of the main run. */
export async function playTrial<Name extends string>(
  first: FleetWorld,
  { kind, name, fixed, print, withinMs = 180_000 }: Trial<Name>,
  open: (world: FleetWorld, sites: DisposableStack) => Script<Name>,
): Promise<void> {
  const network = { ...first.seed.network, lossRate: 0, straggleRate: 0 };
  const seed: FleetSeed = { ...first.seed, network, controllers: 1, spares: 0, ...fixed };
  const world = newWorld(seed, { print });
  using sites = new DisposableStack();
  const script = open(world, sites);
  let isOver = false;
  script.run(name).then(
    () => {
      isOver = true;
    },
    (error: unknown) => world.fail('safety', 'a case goes as its script says', describeError(error)),
  );
  await world.scheduler.run(withinMs, () => isOver || world.failure !== undefined);
  if (!isOver) world.fail('liveness', `a ${kind} ends within a bounded time`, script.step);
  first.trace.note(`${kind} ${world.trace.hash}`);
  first.counts.add(`${kind}: ${name}`);
  for (const [counter, count] of world.counts.entries()) {
    if (/^(jobs|removal): /.test(counter)) first.counts.add(counter, count);
  }
  const { failure } = world;
  if (failure) first.fail(failure.kind, failure.name, `at ${failure.atMs.toFixed(3)} ms of ${name}: ${failure.text}`);
}
