/**
 * A script replaces a run's random faults with a sequence of its own. This file has what the scripts of all scenarios share:
 * waiting in virtual time, and playing a script to its end.
 */
import { describeError } from './failure.ts';
import type { RunWorld } from './run-world.ts';

const lookEveryMs = 20;
/** The timeout of a script, in virtual time. */
const scriptMaxMs = 3_600_000;

/** Each scenario adds its own faults. */
export class BaseStage<World extends RunWorld> {
  readonly world: World;

  constructor(world: World) {
    this.world = world;
  }

  pass(ms: number): Promise<void> {
    return this.world.scheduler.time.pass(ms);
  }

  /** Rejects if the condition does not hold within `withinMs` of virtual time. */
  async until(what: string, holds: () => boolean, withinMs = 30_000): Promise<void> {
    const { time } = this.world.scheduler;
    for (const endMs = time.nowMs + withinMs; !holds(); await this.pass(lookEveryMs)) {
      if (time.nowMs > endMs) throw new Error(`not within ${withinMs} ms: ${what}`);
    }
  }

  /** Like `until`, but it looks after every event, so that the next fault hits a state that lasts only an instant. */
  async when(what: string, holds: () => boolean, withinMs = 30_000): Promise<void> {
    const { scheduler } = this.world;
    const endMs = scheduler.time.nowMs + withinMs;
    await scheduler.when(() => holds() || scheduler.time.nowMs > endMs);
    if (scheduler.time.nowMs > endMs) throw new Error(`not within ${withinMs} ms: ${what}`);
  }

  /** Restores all links. */
  reconnect(): void {
    this.world.network.healAll();
  }

  /** Cuts the links from each of `sources` to each of `targets`, in that direction only. */
  cut(sources: readonly number[], targets: readonly number[]): void {
    this.count('cut');
    for (const source of sources) {
      for (const target of targets) this.world.network.cut(source, target);
    }
  }

  cutBoth(left: readonly number[], right: readonly number[]): void {
    this.cut(left, right);
    this.cut(right, left);
  }

  /** A run must count a fault to pass. */
  count(fault: string): void {
    this.world.counts.add(`fault: ${fault}, by script`);
  }
}

/** `runUntil` must continue the run, with all its checks, until that time or condition or a failure. */
export async function playScript(
  world: RunWorld,
  playing: Promise<void>,
  runUntil: (untilMs: number, isDone: () => boolean) => Promise<unknown>,
): Promise<void> {
  let isOver = false;
  playing.then(
    () => {
      isOver = true;
    },
    (error: unknown) => world.fail('safety', 'a case goes as its script says', describeError(error)),
  );
  await runUntil(world.scheduler.time.nowMs + scriptMaxMs, () => isOver);
  if (!isOver) world.fail('liveness', 'a script ends', `not within ${scriptMaxMs} ms`);
}
