/**
 * The part of a view or a presence that a UI subscribes to. It does nothing until its first subscriber, and stops after its last, so it
 * can be created during a rendering that is discarded or runs on a server.
 */
import { DomainError } from '@fleetmq/shared';
import { toDomainError } from '../rpc/errors.ts';
import type { LiveStatus, Run } from './run.ts';
import type { LiveDeps, Runners } from './runners.ts';

/**
 * What a view and a presence have in common. Both work in the page's client and in the full one, through a gateway.
 * `snapshot`, `subscribe` and `reload` are bound, so you can pass them as callbacks.
 *
 * Creating a store makes no call, so it is safe in a rendering that is discarded or runs on a server. It starts with
 * its first subscriber, and stops after its last one, with `close()`, or when the client closes or logs out. A
 * subscriber that returns synchronously, as in React's strict mode, does not interrupt it.
 *
 * Errors appear in the snapshot, even those of invalid arguments, which never affect another view or presence. Only
 * `view.load()` rejects with them.
 *
 * @see docs/reference/views.md#errors
 */
export abstract class LiveStore<Snapshot extends LiveStatus> implements AsyncDisposable {
  readonly #deps: LiveDeps;
  readonly #listeners = new Set<() => void>();
  #snapshot: Snapshot;
  #running: AbortController | undefined;
  #ended: Promise<void> | undefined;
  /** The latest run's download of its code. The run starts before any other code that awaits this. */
  protected download: Promise<Runners> | undefined;

  constructor(deps: LiveDeps, snapshot: Snapshot) {
    this.#deps = deps;
    this.#snapshot = snapshot;
  }

  /** Returns the same object until something changes. Treat it as read-only. */
  readonly snapshot = (): Snapshot => this.#snapshot;

  /** Calls the listener with the snapshot, now and after each change. Returns the function that unsubscribes it. */
  readonly subscribe = (listener: (snapshot: Snapshot) => void): (() => void) => {
    // An async function makes one listener's error an unhandled rejection, instead of stopping the others.
    const notify = async (): Promise<void> => listener(this.#snapshot);
    this.start();
    this.#listeners.add(notify);
    void notify();
    return () => {
      this.#listeners.delete(notify);
      // React's strict mode subscribes again at once.
      queueMicrotask(() => this.#listeners.size > 0 || this.#stop({ status: 'loading', error: undefined }));
    };
  };

  /** Loads everything again, for example after an error or once a lost room has been granted again. */
  readonly reload = (): void => {
    if (this.#running === undefined) return;
    this.#stop({ status: 'loading', error: undefined });
    this.start();
  };

  /** Stops at once, even if there are subscribers. A new subscriber starts it again. */
  async close(): Promise<void> {
    this.#stop({ status: 'error', error: new DomainError('CANCELLED', 'closed') });
    await this.#ended;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Resolves once the run's signal has aborted and it has cleaned up. */
  protected abstract run(runners: Runners, run: Run<Snapshot>): Promise<void>;

  protected get hasStarted(): boolean {
    return this.#ended !== undefined;
  }

  protected start(): void {
    if (this.#running !== undefined) return;
    this.#running = new AbortController();
    const { signal } = this.#running;
    if (this.#snapshot.error) this.publish({ status: 'loading', error: undefined } as Snapshot);
    this.#ended = this.#run(signal);
  }

  protected publish(change: Partial<Snapshot>): void {
    this.#snapshot = { ...this.#snapshot, ...change };
    for (const notify of [...this.#listeners]) notify();
  }

  #stop(status: LiveStatus): void {
    const running = this.#running;
    this.#running = undefined;
    running?.abort();
    if (running !== undefined) this.publish(status as Snapshot);
  }

  async #run(signal: AbortSignal): Promise<void> {
    const publish = (change: Partial<Snapshot>): void => {
      if (!signal.aborted) this.publish(change);
    };
    const report = (thrown: unknown): void => publish({ status: 'error', error: toDomainError(thrown) } as Snapshot);
    let disown: (() => void) | undefined;
    try {
      disown = this.#deps.own(() => this.close());
      this.download = this.#deps.load(signal, report);
      const runners = await this.download;
      if (!signal.aborted)
        await this.run(runners, { ports: this.#deps.ports, signal, snapshot: this.snapshot, publish });
    } catch (thrown) {
      report(thrown);
    }
    disown?.();
  }
}
