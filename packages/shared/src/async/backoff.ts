/** Exponential backoff with equal jitter (AWS Architecture Blog, "Exponential Backoff And Jitter", 2015). */
import type { Random } from '../ports/ports.ts';

export interface BackoffOptions {
  /** Upper bound of the first delay. */
  readonly baseMs: number;
  /** Upper bound of every delay. */
  readonly maxMs: number;
}

/** Returns the delay before retry number `attempt` (from 1), which is 50% to 100% of that retry's upper bound. */
export function backoffMs(attempt: number, options: BackoffOptions, random: Pick<Random, 'next'>): number {
  const bound = Math.min(options.maxMs, options.baseMs * 2 ** Math.min(30, attempt - 1));
  return bound / 2 + random.next() * (bound / 2);
}
