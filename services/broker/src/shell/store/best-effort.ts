/** Helpers for work that is allowed to time out or fail without stopping the backup. */
import { DomainError, isDomainError, type Timers } from '@fleetmq/shared';

/** Runs `work` with a signal that aborts with a TIMEOUT error after `timeoutMs`. */
export async function withDeadline<Result>(
  timers: Timers,
  timeoutMs: number,
  work: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const late = new AbortController();
  const timer = timers.after(timeoutMs, () => late.abort(new DomainError('TIMEOUT', `it took over ${timeoutMs} ms`)));
  try {
    return await work(late.signal);
  } finally {
    timer.cancel();
  }
}

/** Ignores a DomainError. Any other error is a bug, and is thrown again. */
export function ignoreDomainError(error: unknown): void {
  if (!isDomainError(error)) throw error;
}
