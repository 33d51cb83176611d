/** Repeats a view's or a presence's session after each failure that can pass, and reports that failure meanwhile. */
import { type ErrorName, isDomainError, pause } from '@fleetmq/shared';
import { SecretFunctionError, toDomainError } from '../rpc/errors.ts';
import { withSignal } from '../rpc/signals.ts';
import type { LiveStatus, Run } from './run.ts';

const permanentCodes: readonly ErrorName[] = [
  'UNAUTHENTICATED',
  'UNAUTHORIZED',
  'INVALID_REQUEST',
  'INVALID_CONFIG',
  'RECORD_TOO_LARGE',
  'SCHEMA_VIOLATION',
  'UNIMPLEMENTED',
  'CANCELLED',
];
const pauseMinMs = 500;
const pauseMaxMs = 10_000;

export function isPermanent(thrown: unknown): boolean {
  const error = toDomainError(thrown);
  return permanentCodes.includes(error.code) && !error.retriable && !isFromSecretFunction(error);
}

/** A call fails at once if the function has never succeeded, but nobody would repeat a view as they repeat a call. */
function isFromSecretFunction(error: unknown): boolean {
  return error instanceof SecretFunctionError || (isDomainError(error) && isFromSecretFunction(error.cause));
}

/** A session's signal also aborts when it has failed, which ends its other calls. Rejects with a permanent error. */
export async function repeatSessions(
  { ports, signal, publish }: Pick<Run<LiveStatus>, 'ports' | 'signal' | 'publish'>,
  session: (signal: AbortSignal) => Promise<unknown>,
): Promise<void> {
  const { clock, timers, random } = ports;
  let pauseMs = pauseMinMs;
  while (!signal.aborted) {
    const startedAtMs = clock.monotonicMs();
    try {
      await withSignal([signal], session);
    } catch (thrown) {
      if (isPermanent(thrown)) throw thrown;
      publish({ status: 'error', error: toDomainError(thrown) });
    }
    pauseMs = clock.monotonicMs() - startedAtMs > pauseMaxMs ? pauseMinMs : Math.min(2 * pauseMs, pauseMaxMs);
    await pause(timers, pauseMs * (0.5 + random.next() / 2), signal);
  }
}
