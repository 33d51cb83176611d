/**
 * Decides whether a handler may have noticed that its signal has aborted, and so may have returned without doing its job.
 *
 * It may have if anything followed the signal when that aborted, or has read it since. This must never miss such a handler, so
 * where the platform hides either of them, as browsers do, any use of the signal counts.
 *
 * Listeners, which `fetch` and `Request` also add, and reads are detected through documented APIs. Node documents no way to detect
 * `AbortSignal.any`, which uses neither. For that alone, this looks at the signal's own properties, but assumes nothing about their names,
 * number or layout. A self-test verifies the result.
 */
import { LazyAbortController } from '../rpc/signals.ts';

interface NodeGlobals {
  readonly process?: {
    readonly versions?: { readonly node?: string };
    emitWarning?(text: string, options: { readonly code: string }): void;
    getBuiltinModule?(name: 'node:events'): { getEventListeners(target: AbortSignal, name: string): unknown[] };
  };
}

/** What a handler does with its signal before the abort. It returns what the handler does afterward. */
type Use = (signal: AbortSignal) => () => unknown;

const noticingUses: readonly Use[] = [
  (signal) => readerOf(signal),
  (signal) => () => AbortSignal.any([signal]),
  (signal) => readerOf(AbortSignal.any([signal])),
  (signal) => readerOf(new Request('http://localhost', { signal }).signal),
];

/** The result of the self-test, which runs when it is first needed. */
let detectsUses: boolean | undefined;

export class JobAbortController extends LazyAbortController {
  #signal: AbortSignal | undefined;
  #isNoticed = false;
  #verdict: boolean | undefined;

  /** Whether it is aborted and the handler may have noticed. */
  override get isSeenAborted(): boolean {
    if (this.#verdict !== undefined) return this.#verdict;
    if (!this.isAborted || this.#signal === undefined) return false;
    detectsUses ??= testPlatform();
    return this.#isNoticed || !detectsUses;
  }

  override get signal(): AbortSignal {
    if (this.#signal !== undefined) return this.#signal;
    this.#signal = super.signal;
    this.#isNoticed = this.isAborted;
    return this.#signal;
  }

  override abort(reason?: unknown): void {
    if (this.isAborted) return;
    const abort = (): void => super.abort(reason);
    if (this.#signal === undefined) abort();
    else abortAndWatch(this.#signal, abort, () => this.notice());
  }

  /** Call this when the handler gets the signal's reason in another way. */
  notice(): void {
    this.#isNoticed = true;
  }

  /** Call this when the handler has returned, after which nothing can cut it short. */
  onReturned(): void {
    this.#verdict = this.isSeenAborted;
  }
}

/** Calls `abort`, which must abort the signal. `onNoticed` is called if anything follows the signal now, or reads it later. */
function abortAndWatch(signal: AbortSignal, abort: () => void, onNoticed: () => void): void {
  const isFollowed = mayBeFollowed(signal);
  if (isFollowed) onNoticed();
  abort();
  if (!isFollowed) onRead(signal, onNoticed);
}

function mayBeFollowed(signal: AbortSignal): boolean {
  try {
    const events = (globalThis as NodeGlobals).process?.getBuiltinModule?.('node:events');
    if (events?.getEventListeners(signal, 'abort').length !== 0) return true;
    // To abort the result of `AbortSignal.any`, a source must refer to something that a new signal does not.
    return referenceCountOf(signal) > referenceCountOf(new AbortController().signal);
  } catch {
    // The signal is not one of Node's, as under jsdom.
    return true;
  }
}

function referenceCountOf(signal: AbortSignal): number {
  // A listener may leave objects behind, so every signal that is compared has had one.
  addAndRemoveListener(signal);
  const values: unknown[] = Reflect.ownKeys(signal).map((key) => Reflect.get(signal, key));
  return values.filter((value) => typeof value === 'object' && value !== null).length;
}

function addAndRemoveListener(signal: AbortSignal): void {
  signal.addEventListener('abort', doNothing);
  signal.removeEventListener('abort', doNothing);
}

/** The signal must have aborted. Its own properties are watched too, because `AbortSignal.any` calls no public getter. */
function onRead(signal: AbortSignal, listener: () => void): void {
  for (const key of ['aborted', 'reason', 'throwIfAborted', ...Reflect.ownKeys(signal)]) {
    let value: unknown = Reflect.get(signal, key);
    Reflect.defineProperty(signal, key, {
      configurable: true,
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

/** Returns whether this platform tells the handlers that may have noticed an abort from the others. In Node, it warns if not. */
function testPlatform(): boolean {
  if (passesSelfTest()) return true;
  const { process } = globalThis as NodeGlobals;
  const version = process?.versions?.node;
  if (version === undefined) return false;
  const problem = `FleetMQ cannot tell on this runtime (Node ${version}) whether a handler has noticed that job.signal aborted`;
  const effect = 'a job that has used job.signal runs again if an outage outlasts its lease';
  process?.emitWarning?.(`${problem}, so ${effect}`, { code: 'FLEETMQ_JOB_SIGNAL' });
  return false;
}

function passesSelfTest(): boolean {
  const finishedCall: Use = (signal) => {
    addAndRemoveListener(signal);
    return doNothing;
  };
  try {
    return !isNoticed(finishedCall) && noticingUses.every(isNoticed);
  } catch {
    return false;
  }
}

function isNoticed(use: Use): boolean {
  const controller = new AbortController();
  const afterAbort = use(controller.signal);
  let hasNoticed = false;
  const onNoticed = (): void => {
    hasNoticed = true;
  };
  abortAndWatch(controller.signal, () => controller.abort(), onNoticed);
  afterAbort();
  return hasNoticed;
}

function readerOf(signal: AbortSignal): () => boolean {
  return () => signal.aborted;
}

function doNothing(): void {}
