/** The two ways in which a trial states a rule. */
import type { Stage } from '../stage.ts';

const lookEveryMs = 20;

export async function always(stage: Stage, rule: string, forMs: number, holds: () => boolean): Promise<void> {
  for (let elapsedMs = 0; elapsedMs < forMs; elapsedMs += lookEveryMs) {
    if (!holds()) return stage.world.fail('safety', rule, `broken after ${elapsedMs} ms`);
    await stage.pass(lookEveryMs);
  }
}

export function eventually(stage: Stage, rule: string, withinMs: number, holds: () => boolean): Promise<void> {
  return stage.until(rule, holds, withinMs).catch((error: Error) => stage.world.fail('liveness', rule, error.message));
}
