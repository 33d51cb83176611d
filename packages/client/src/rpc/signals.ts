/**
 * Creates and combines AbortSignals.
 *
 * Node 20 and 22 print a MaxListenersExceededWarning when an AbortSignal has more than ten listeners. A consumer's
 * signals have one for each call in flight, retry and running handler, and many consumers may share the application's
 * signal.
 */
import { whenAborted } from '@fleetmq/shared';

interface NodeGlobals {
  readonly process?: {
    getBuiltinModule?(name: 'node:events'): { setMaxListeners(limit: number, target: AbortSignal): void };
  };
}

/** Lifts the signal's listener limit. The module is looked up at run time because this code also runs in browsers. */
export function allowManyListeners(signal: AbortSignal): void {
  try {
    (globalThis as NodeGlobals).process?.getBuiltinModule?.('node:events').setMaxListeners(0, signal);
  } catch {
    // The signal is not one of Node's (jsdom has its own), so it has no limit.
  }
}

/** A controller whose signal accepts any number of listeners without a warning. */
export function sharedAbortController(): AbortController {
  const controller = new AbortController();
  allowManyListeners(controller.signal);
  return controller;
}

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
      this.#controller = sharedAbortController();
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
 * `AbortSignal.any` would leak memory on a long-lived source in Node 20.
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
