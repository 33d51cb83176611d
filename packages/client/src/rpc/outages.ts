/** How long a consumer, a feed or a worker outlasts an outage. Only a default timeout leaves out the time offline. */
import { is, type Rule, timerMsMax } from '../options/check-options.ts';
import { toClientError } from './errors.ts';
import type { ClientPorts } from './ports.ts';
import { sleep } from './retry.ts';

export const unavailableMsDefault = 120_000;
export const unavailableRule: Rule = is.rule(
  `1 to ${timerMsMax}, or Infinity`,
  (value) => value === Number.POSITIVE_INFINITY || is.number(1).accepts(value),
);
const reopenPauseMs = 250;

/** Returns what is left of `unavailableTimeoutMs` for failures that began at the monotonic time `sinceMs`. */
export function outageLeftMs({ clock, network }: ClientPorts, sinceMs: number, timeoutMs: number | undefined): number {
  const startMs = timeoutMs === undefined ? Math.max(sinceMs, network?.onlineSinceMs() ?? sinceMs) : sinceMs;
  return startMs + (timeoutMs ?? unavailableMsDefault) - clock.monotonicMs();
}

/** Whether a feed that has been trying to open since `sinceMs` keeps trying, although the call's timeout has expired. */
export function waitsToOpen({ network }: ClientPorts, sinceMs: number, timeoutMs: number | undefined): boolean {
  if (timeoutMs !== undefined) return timeoutMs === Number.POSITIVE_INFINITY;
  return network?.hasOwnTimeout === false && network.onlineSinceMs() >= sinceMs;
}

/** Repeats a step that opens a feed for as long as `waitsToOpen`. */
export async function keepOpening<Result>(
  ports: ClientPorts,
  timeoutMs: number | undefined,
  signal: AbortSignal,
  open: () => Promise<Result>,
): Promise<Result> {
  for (;;) {
    const sinceMs = ports.clock.monotonicMs();
    try {
      return await open();
    } catch (error) {
      if (!toClientError(error).retriable || !waitsToOpen(ports, sinceMs, timeoutMs)) throw error;
      await sleep(reopenPauseMs, ports.timers, signal);
    }
  }
}
