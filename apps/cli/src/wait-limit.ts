/**
 * Applies `--timeout` to a command that polls the cluster, whose calls can all succeed while it waits forever. Only a timeout that
 * the user has given is a limit. Ending a wait never stops the cluster's work.
 */
import { formatDuration } from '@fleetmq/client/formats';
import { isDomainError } from '@fleetmq/shared';
import { Cancelled, CommandError, exitCode } from './failure.ts';
import type { ConnectionOptions } from './session.ts';
import type { Terminal } from './terminal.ts';

export type WaitOptions = Pick<ConnectionOptions, 'timeout' | 'isTimeoutExplicit'>;

export interface Wait {
  /** Its `interrupted` also aborts at the limit. */
  readonly terminal: Terminal;
  /** Restarts the timeout if `state` differs from the last one, so that long work is not cut short while it advances. */
  noteProgress(state: string): void;
}

/** At the limit, whatever `run` throws for an interruption becomes a TIMEOUT. `startMs` is a time of `performance.now()`. */
export async function limitWait<Result>(
  terminal: Terminal,
  { timeout, isTimeoutExplicit }: WaitOptions,
  run: (wait: Wait) => Promise<Result>,
  startMs: number = performance.now(),
): Promise<Result> {
  if (isTimeoutExplicit !== true) return await run({ terminal, noteProgress: () => undefined });
  const limit = new AbortController();
  const expireIn = (ms: number): NodeJS.Timeout => setTimeout(() => limit.abort(), Math.max(ms, 0));
  let timer = expireIn(startMs + timeout - performance.now());
  let lastState: string | undefined;
  const noteProgress = (state: string): void => {
    if (state === lastState) return;
    lastState = state;
    clearTimeout(timer);
    timer = expireIn(timeout);
  };
  try {
    const interrupted = AbortSignal.any([terminal.interrupted, limit.signal]);
    return await run({ terminal: { ...terminal, interrupted }, noteProgress });
  } catch (error) {
    if (!limit.signal.aborted || terminal.interrupted.aborted) throw error;
    const waited = lastState === undefined ? 'timed out after' : 'no progress for';
    throw asTimeout(error, `${waited} ${formatDuration(timeout)}`);
  } finally {
    clearTimeout(timer);
  }
}

function asTimeout(error: unknown, reason: string): unknown {
  const timeout = { exitCode: exitCode.unavailable, code: 'TIMEOUT' };
  if (error instanceof Cancelled)
    return new CommandError({ ...error.failure, ...timeout, message: `${reason}: ${error.message}` });
  if (!isDomainError(error) || error.code !== 'CANCELLED') return error;
  const advice = 'fleetmq cluster health, or a longer --timeout';
  return new CommandError({ ...timeout, message: `${reason}: stopped waiting for the cluster`, advice });
}
