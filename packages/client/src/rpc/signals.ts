/** Creates and combines AbortSignals, and ties listeners to them. */
import { whenAborted } from '@fleetmq/shared';

/**
 * Creates its signal on first use. Creating and aborting a signal costs more than reading a small partition, and only
 * `run` uses the signals of a partition.
 */
export class LazyAbortController {
  #controller: AbortController | undefined;
  #isAborted = false;
  #reason: unknown;

  get isAborted(): boolean {
    return this.#isAborted;
  }

  /** Whether it is aborted and anyone may have noticed. */
  get isSeenAborted(): boolean {
    return this.#isAborted && this.#controller !== undefined;
  }

  get signal(): AbortSignal {
    if (this.#controller === undefined) {
      this.#controller = new AbortController();
      if (this.#isAborted) this.#controller.abort(this.#reason);
    }
    return this.#controller.signal;
  }

  abort(reason?: unknown): void {
    if (this.#isAborted) return;
    this.#isAborted = true;
    this.#reason = reason;
    this.#controller?.abort(reason);
  }
}

/**
 * Runs `work` with a signal that aborts as soon as one of `sources` does, and at the latest when `work` has settled.
 * Safari 16 lacks `AbortSignal.any`.
 */
export async function withSignal<Result>(
  sources: readonly (AbortSignal | undefined)[],
  work: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const controller = new AbortController();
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

/** Listens to an event of the window. Returns the function that removes the listener. The signal removes it too. */
export function onEvent(type: string, listener: () => void, signal?: AbortSignal): () => void {
  globalThis.addEventListener?.(type, listener, { ...(signal && { signal }) });
  return () => globalThis.removeEventListener?.(type, listener);
}
