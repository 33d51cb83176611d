/**
 * Decides whether a handler may have noticed that its signal has aborted, and so may have returned without doing its job.
 *
 * It may have if anything followed the signal when that aborted, or has read it since. This must never miss such a handler, so
 * where the platform hides either of them, as browsers do, any use of the signal counts.
 */
import { LazyAbortController } from '../rpc/signals.ts';

interface NodeGlobals {
  readonly process?: {
    getBuiltinModule?(name: 'node:events'): { getEventListeners(target: AbortSignal, name: string): unknown[] };
  };
}

export class JobAbortController extends LazyAbortController {
  static #showsEveryUse: boolean | undefined;
  #signal: AbortSignal | undefined;
  #propertyCount = 0;
  #isNoticed = false;
  #verdict: boolean | undefined;

  /** Whether it is aborted and the handler may have noticed. */
  override get isSeenAborted(): boolean {
    if (this.#verdict !== undefined) return this.#verdict;
    if (!this.isAborted || this.#signal === undefined) return false;
    if (this.#isNoticed) return true;
    JobAbortController.#showsEveryUse ??= JobAbortController.#probe();
    return !JobAbortController.#showsEveryUse;
  }

  override get signal(): AbortSignal {
    if (this.#signal !== undefined) return this.#signal;
    this.#signal = super.signal;
    this.#propertyCount = Reflect.ownKeys(this.#signal).length;
    this.#isNoticed = this.isAborted;
    return this.#signal;
  }

  override abort(reason?: unknown): void {
    if (this.isAborted) return;
    const signal = this.#signal;
    // `AbortSignal.any` adds a property to its sources, instead of a listener.
    if (signal && (mayHaveListeners(signal) || Reflect.ownKeys(signal).length > this.#propertyCount)) this.notice();
    super.abort(reason);
    if (signal && !this.#isNoticed) onRead(signal, () => this.notice());
  }

  /** Call this when the handler gets the signal's reason in another way. */
  notice(): void {
    this.#isNoticed = true;
  }

  /** Call this when the handler has returned, after which nothing can cut it short. */
  onReturned(): void {
    this.#verdict = this.isSeenAborted;
  }

  /** Tries each way of learning about an abort. A use begins before the abort, and returns what follows it. */
  static #probe(): boolean {
    const uses: ((signal: AbortSignal) => () => unknown)[] = [
      (signal) => () => signal.aborted,
      (signal) => () => signal.reason,
      (signal) => () => AbortSignal.any([signal]),
      (signal) => readerOf(AbortSignal.any([signal])),
      (signal) => readerOf(new Request('http://localhost', { signal }).signal),
    ];
    try {
      return uses.every((use) => {
        const controller = new JobAbortController();
        const afterAbort = use(controller.signal);
        controller.abort();
        afterAbort();
        return controller.#isNoticed;
      });
    } catch {
      return false;
    }
  }
}

function readerOf(signal: AbortSignal): () => boolean {
  return () => signal.aborted;
}

function mayHaveListeners(signal: AbortSignal): boolean {
  try {
    const events = (globalThis as NodeGlobals).process?.getBuiltinModule?.('node:events');
    return events?.getEventListeners(signal, 'abort').length !== 0;
  } catch {
    // The signal is not one of Node's, as under jsdom.
    return true;
  }
}

/** Node keeps a signal's state in its own properties, which `AbortSignal.any` reads without calling a public getter. */
function onRead(signal: AbortSignal, listener: () => void): void {
  for (const key of Reflect.ownKeys(signal)) {
    let value: unknown = Reflect.get(signal, key);
    Reflect.defineProperty(signal, key, {
      get(): unknown {
        listener();
        return value;
      },
      set(newValue: unknown): void {
        value = newValue;
      },
    });
  }
}
