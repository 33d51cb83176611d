/**
 * Limits a command that polls the cluster, whose calls can all succeed while it waits forever. `--stall-timeout` ends a wait that makes
 * no progress, and `--max-wait` ends any wait. Ending a wait never stops the cluster's work.
 *
 * `--timeout` must never end a wait, because released scripts combine a short one with a long wait. It only causes a notice.
 */
import { formatDuration } from '@fleetmq/client/formats';
import { isDomainError } from '@fleetmq/shared';
import { Cancelled, CommandError, exitCode } from './failure.ts';
import { say } from './output/notices.ts';
import type { ConnectionOptions } from './session.ts';
import type { Terminal } from './terminal.ts';

export interface WaitOptions extends Pick<ConnectionOptions, 'timeout' | 'isTimeoutExplicit' | 'quiet'> {
  readonly stallTimeout?: number;
}

export interface MaxWaitOption {
  readonly maxWait?: number;
}

export interface Wait {
  /** Its `interrupted` also aborts at the limit. */
  readonly terminal: Terminal;
  /** Restarts the timeout if `state` differs from the last one, so that long work is not cut short while it advances. */
  noteProgress(state: string): void;
}

/** Applies `--stall-timeout`. At the limit, whatever `run` throws for an interruption becomes a TIMEOUT. */
export async function limitWait<Result>(
  terminal: Terminal,
  options: WaitOptions,
  run: (wait: Wait) => Promise<Result>,
): Promise<Result> {
  const { stallTimeout, timeout, isTimeoutExplicit } = options;
  const limit = new AbortController();
  let timer: NodeJS.Timeout | undefined;
  if (stallTimeout !== undefined) timer = setTimeout(() => limit.abort(), stallTimeout);
  else if (isTimeoutExplicit === true) timer = setTimeout(notice, timeout);
  function notice(): void {
    timer = undefined;
    void say(
      terminal,
      options,
      'still waiting: --timeout limits only each request; use --stall-timeout to limit the wait',
    );
  }
  let lastState: string | undefined;
  const noteProgress = (state: string): void => {
    if (state === lastState) return;
    lastState = state;
    timer?.refresh();
  };
  try {
    const interrupted = AbortSignal.any([terminal.interrupted, limit.signal]);
    return await run({ terminal: { ...terminal, interrupted }, noteProgress });
  } catch (error) {
    if (stallTimeout === undefined || !limit.signal.aborted || terminal.interrupted.aborted) throw error;
    const waited = lastState === undefined ? 'timed out after' : 'no progress for';
    throw asTimeout(error, `${waited} ${formatDuration(stallTimeout)}`, '--stall-timeout');
  } finally {
    clearTimeout(timer);
  }
}

/** Applies `--max-wait`, which progress does not extend. It counts from `startMs`, a time of `performance.now()`. */
export async function limitTotalWait<Result>(
  terminal: Terminal,
  { maxWait }: MaxWaitOption,
  startMs: number,
  run: (limited: Terminal) => Promise<Result>,
): Promise<Result> {
  if (maxWait === undefined) return await run(terminal);
  const limit = new AbortController();
  const leftMs = Math.max(startMs + maxWait - performance.now(), 0);
  const timer = setTimeout(() => limit.abort(), leftMs);
  try {
    const interrupted = AbortSignal.any([terminal.interrupted, limit.signal]);
    return await run({ ...terminal, interrupted });
  } catch (error) {
    if (!limit.signal.aborted || terminal.interrupted.aborted) throw error;
    throw asTimeout(error, `timed out after ${formatDuration(maxWait)}`, '--max-wait');
  } finally {
    clearTimeout(timer);
  }
}

function asTimeout(error: unknown, reason: string, flag: string): unknown {
  const timeout = { exitCode: exitCode.unavailable, code: 'TIMEOUT' };
  if (error instanceof Cancelled)
    return new CommandError({ ...error.failure, ...timeout, message: `${reason}: ${error.message}` });
  if (!isDomainError(error) || error.code !== 'CANCELLED') return error;
  const advice = `fleetmq cluster health, or a longer ${flag}`;
  return new CommandError({ ...timeout, message: `${reason}: stopped waiting for the cluster`, advice });
}
