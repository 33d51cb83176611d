/** Repeats a view's or a presence's session after each failure that can pass, and reports that failure meanwhile. */
import type { ErrorName } from '@fleetmq/shared';
import { toClientError } from '../rpc/errors.ts';
import { sleep } from '../rpc/retry.ts';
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
  return permanentCodes.includes(toClientError(thrown).code);
}

/** A session's signal also aborts when it has failed, which ends its other calls. Rejects with a permanent error. */
export async function repeatSessions(
  { metadata, signal, publish }: Pick<Run<LiveStatus>, 'metadata' | 'signal' | 'publish'>,
  session: (signal: AbortSignal) => Promise<unknown>,
): Promise<void> {
  const { clock, timers, random } = metadata.ports;
  let pauseMs = pauseMinMs;
  while (!signal.aborted) {
    const startedAtMs = clock.monotonicMs();
    try {
      await withSignal([signal], session);
    } catch (thrown) {
      if (isPermanent(thrown)) throw thrown;
      publish({ status: 'error', error: toClientError(thrown) });
    }
    pauseMs = clock.monotonicMs() - startedAtMs > pauseMaxMs ? pauseMinMs : Math.min(2 * pauseMs, pauseMaxMs);
    await sleep(pauseMs * (0.5 + random.next() / 2), timers, signal);
  }
}
