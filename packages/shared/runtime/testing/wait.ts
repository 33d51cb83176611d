/** The polling helper of all tests, benchmarks and the test kit: they wait for a condition, never for a fixed time. */
import { setTimeout as sleep } from 'node:timers/promises';
import { DomainError } from '@fleetmq/shared';

export interface WaitOptions {
  /** Bounds a hang; it is not a way to assert speed. Default: FLEET_TEST_WAIT_MS, or else 20 s. */
  readonly timeoutMs?: number;
  /** The pause between attempts. Default: a tenth of the time so far, from 5 to 200 ms, so that a long wait costs little CPU time. */
  readonly intervalMs?: number;
  /** Retries a probe that throws, as calls do during a failover. By default its error ends the wait. */
  readonly retryErrors?: boolean;
}

const defaultTimeoutMs = Number(process.env['FLEET_TEST_WAIT_MS']) || 20_000;

type Falsy = false | 0 | 0n | '' | null | undefined;

/**
 * Calls `probe` until it returns a truthy value, and resolves with that value.
 * @param what Names the condition in the error. A function is called at the timeout, so it can report the last state.
 * @throws DomainError TIMEOUT, with the probe's last error as its cause.
 */
export async function waitFor<Value>(
  what: string | (() => string),
  probe: () => Value | Falsy | Promise<Value | Falsy>,
  { timeoutMs = defaultTimeoutMs, intervalMs, retryErrors = false }: WaitOptions = {},
): Promise<Value> {
  const startedMs = performance.now();
  let cause: unknown;
  for (;;) {
    try {
      const value = await probe();
      if (value) return value;
    } catch (error) {
      if (!retryErrors) throw error;
      cause = error;
    }
    const elapsedMs = performance.now() - startedMs;
    if (elapsedMs >= timeoutMs) {
      const condition = typeof what === 'string' ? what : what();
      throw new DomainError('TIMEOUT', `timed out after ${timeoutMs} ms: ${condition}`, { cause });
    }
    await sleep(intervalMs ?? Math.min(Math.max(elapsedMs / 10, 5), 200));
  }
}
