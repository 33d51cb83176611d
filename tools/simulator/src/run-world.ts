/**
 * The state that all parts of a run share in any scenario: time, randomness, the network, the trace, counters and the
 * first failure. Each run has its own, and nothing is global. This file also starts and summarizes a run.
 */

import { streamsOf } from '@fleetmq/faults/harness';
import type { Random } from '@fleetmq/shared';
import { nodeChecksum } from '@fleetmq/shared/node';
import { Counts } from './counts.ts';
import { describeError, type Failure, type FailureKind } from './failure.ts';
import { watchJoinedSignals } from './joined-signals.ts';
import { type NetworkOptions, SimNetwork } from './network/network.ts';
import type { RunResult } from './run-result.ts';
import { Scheduler } from './scheduler.ts';
import { Trace } from './trace.ts';

export interface WorldSeed {
  readonly seed: number;
  readonly network: NetworkOptions['conditions'];
}

export interface RunWorld<Seed extends WorldSeed = WorldSeed> {
  readonly seed: Seed;
  readonly scheduler: Scheduler;
  readonly network: SimNetwork;
  readonly trace: Trace;
  readonly counts: Counts;
  readonly random: (name: string) => Random;
  /** Only the first failure is kept. */
  fail(kind: FailureKind, name: string, text: string): void;
  readonly failure: Failure | undefined;
}

export interface WorldOptions
  extends Pick<NetworkOptions, 'observe' | 'keepaliveMs' | 'breaksOnLoss' | 'connectionOf'> {
  /** Prints every event. */
  readonly print?: ((line: string) => void) | undefined;
}

export function newWorld<Seed extends WorldSeed>(
  seed: Seed,
  { print, ...networkOptions }: WorldOptions,
): RunWorld<Seed> {
  const scheduler = new Scheduler();
  const trace = new Trace(() => scheduler.time.nowMs, print);
  let failure: Failure | undefined;
  const fail: RunWorld['fail'] = (kind, name, text) => {
    failure ??= { kind, name, text, atMs: scheduler.time.nowMs };
  };
  const shared = {
    seed,
    scheduler,
    trace,
    fail,
    counts: new Counts(),
    get failure() {
      return failure;
    },
  };
  return withOwnNetwork(shared, streamsOf(seed.seed), networkOptions);
}

/** Returns a world for one more cluster, which runs at the same time but cannot reach the others. */
export function withOwnNetwork<Seed extends WorldSeed>(
  shared: Omit<RunWorld<Seed>, 'network' | 'random'>,
  random: RunWorld['random'],
  networkOptions: Omit<WorldOptions, 'print'>,
): RunWorld<Seed> {
  const { seed, scheduler, trace, fail } = shared;
  const network = new SimNetwork({
    ...networkOptions,
    time: scheduler.time,
    random: random('network'),
    conditions: seed.network,
    onPacket: (from, to, method, bytes) => trace.note(method.name, [from, to, bytes.length, nodeChecksum.crc32(bytes)]),
    onBug: (error) => fail('crash', 'a handler threw', describeError(error)),
  });
  return {
    ...shared,
    network,
    random,
    get failure() {
      return shared.failure;
    },
  };
}

/** Calls `run`, and treats any unhandled promise rejection during it as a failure of the run. */
export async function watchingRejections<Result>(world: RunWorld, run: () => Promise<Result>): Promise<Result> {
  const onRejection = (error: unknown): void => {
    world.fail('crash', 'unhandled promise rejection', describeError(error));
  };
  process.on('unhandledRejection', onRejection);
  using _ = watchJoinedSignals();
  try {
    return await run();
  } finally {
    process.off('unhandledRejection', onRejection);
    world.network.close();
  }
}

/** Builds the run's result. A seed fails if it had no fault or lacks a `needed` event, because it tested nothing. */
export function resultOf(world: RunWorld, needed: readonly string[]): RunResult {
  const { seed, scheduler, counts, network, trace } = world;
  for (const [name, count] of Object.entries(network.counters)) counts.add(`network: ${name}`, count);
  if (world.failure === undefined) requireActivity(world, needed);
  return {
    seed: seed.seed,
    traceHash: trace.hash,
    failure: world.failure,
    counts,
    virtualMs: scheduler.time.nowMs,
    events: scheduler.events,
  };
}

function requireActivity({ counts, fail }: RunWorld, needed: readonly string[]): void {
  const hasFault = counts.entries().some(([name, count]) => name.startsWith('fault: ') && count > 0);
  const missing = needed.filter((name) => counts.get(name) === 0);
  if (!hasFault) missing.push('any fault');
  if (missing.length > 0) fail('generator', 'a seed shows something', `without ${missing.join(', ')}`);
}
