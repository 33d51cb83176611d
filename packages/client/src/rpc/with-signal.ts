/** Combines AbortSignals for one operation. `AbortSignal.any` would leak memory on a long-lived source in Node 20. */
import { whenAborted } from '@fleetmq/shared';
import { sharedAbortController } from './signals.ts';

/**
 * Runs `work` with a signal that aborts as soon as one of `sources` does, and at the latest when `work` has settled.
 */
export async function withSignal<Result>(
  sources: readonly (AbortSignal | undefined)[],
  work: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const controller = sharedAbortController();
  const unlinks = sources.map((source) => {
    if (source?.aborted) controller.abort(source.reason);
    return source && whenAborted(source, () => controller.abort(source.reason));
  });
  try {
    return await work(controller.signal);
  } finally {
    for (const unlink of unlinks) unlink?.();
    controller.abort('finished');
  }
}
