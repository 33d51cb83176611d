/**
 * Keeps a table following its topic. It loads a scan, refreshes it periodically, and replaces it when it is outdated.
 * The old entries stay visible until the new scan is loaded, and listeners then get the difference.
 *
 * Once loaded, a table outlasts any outage. It stops only when it is closed, or for an error that a retry cannot cure.
 */

import { DomainError, isGone, Waiters, whenAborted } from '@fleetmq/shared';
import type { ConsumerDeps } from '../consumer/options.ts';
import { toClientError } from '../rpc/errors.ts';
import { retryDelayMs, sleep } from '../rpc/retry.ts';
import { withSignal } from '../rpc/signals.ts';
import type { TableChange } from './entries.ts';
import type { TableSettings } from './options.ts';
import { isOutdated, Scan } from './scan.ts';
import { waitUntil } from './waiters.ts';

/** If this many consecutive loads become outdated, the next one would too. */
const outdatedLoadsMax = 3;
/** How long a deleted topic may take to be recreated. */
const recreationMs = 10_000;

export class Follower<Key, Value> {
  /** The latest scan that was loaded. It has ended while its successor is loading. */
  current: Scan<Key, Value> | undefined;
  readonly #settings: TableSettings<Key, Value>;
  readonly #deps: ConsumerDeps;
  readonly #onChanges: (changes: readonly TableChange<Key, Value>[]) => void;
  readonly #waiters = new Waiters();
  readonly #stopping = new AbortController();

  constructor(
    settings: TableSettings<Key, Value>,
    deps: ConsumerDeps,
    onChanges: (changes: readonly TableChange<Key, Value>[]) => void,
  ) {
    this.#settings = settings;
    this.#deps = deps;
    this.#onChanges = onChanges;
  }

  /** Aborts with the DomainError that stopped the table. */
  get stopped(): AbortSignal {
    return this.#stopping.signal;
  }

  start(): void {
    this.#follow().catch((thrown: unknown) => this.stop(toClientError(thrown)));
  }

  stop(reason: DomainError): void {
    this.#stopping.abort(reason);
  }

  /** Runs `work` on the current scan, and again on its successor if the scan ends first. */
  use<Result>(
    signal: AbortSignal | undefined,
    work: (scan: Scan<Key, Value>, signal: AbortSignal) => Result | Promise<Result>,
  ): Promise<Result> {
    return withSignal([this.stopped, signal], async (wanted) => {
      for (;;) {
        await waitUntil(this.#waiters, () => this.current?.ended.aborted === false, wanted);
        const scan = this.current as Scan<Key, Value>;
        try {
          return await withSignal([wanted, scan.ended], async (valid) => await work(scan, valid));
        } catch (error) {
          if (!scan.ended.aborted) throw error;
        }
      }
    });
  }

  async #follow(): Promise<never> {
    for (;;) {
      const scan = await this.#loadWithRetries();
      const old = this.current;
      this.current = scan;
      scan.onChanges = this.#onChanges;
      if (old !== undefined) {
        this.#onChanges(scan.entries.changesSince(old.entries, old.view.topicId === scan.view.topicId));
      }
      this.#waiters.check();
      const error = await this.#keepFresh(scan);
      scan.end(error);
      if (!isOutdated(error) && !error.retriable) throw error;
    }
  }

  async #loadWithRetries(): Promise<Scan<Key, Value>> {
    const { clock, timers, random } = this.#deps.ports;
    const goneAfterMs = clock.monotonicMs() + recreationMs;
    let outdatedLoads = 0;
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#load();
      } catch (thrown) {
        const error = toClientError(thrown);
        const mayPass = isGone(error) ? clock.monotonicMs() < goneAfterMs : error.retriable;
        const isWorthRetrying =
          error.code === 'OFFSET_OUT_OF_RANGE'
            ? ++outdatedLoads < outdatedLoadsMax
            : mayPass && this.current !== undefined;
        if (!isWorthRetrying) throw error;
        await sleep(retryDelayMs(attempt, error, random), timers, this.stopped);
      }
    }
  }

  async #load(): Promise<Scan<Key, Value>> {
    const { topic } = this.#settings;
    const view = await this.#deps.metadata.refresh(topic, { signal: this.stopped });
    this.stopped.throwIfAborted();
    if (!view.cleanupPolicy.includes('compact')) {
      const text = `a table needs a compacted topic, but ${topic} has cleanup.policy=${view.cleanupPolicy}: use a topic with cleanup.policy=compact`;
      throw new DomainError('INVALID_CONFIG', text);
    }
    const scan = new Scan(view, this.#settings, this.#deps);
    const unlink = whenAborted(this.stopped, () => scan.end(this.stopped.reason));
    whenAborted(scan.ended, unlink);
    try {
      await scan.load();
      return scan;
    } catch (thrown) {
      scan.end(toClientError(thrown));
      throw scan.ended.reason;
    }
  }

  /** Resolves with the error that ends the scan. */
  async #keepFresh(scan: Scan<Key, Value>): Promise<DomainError> {
    for (;;) {
      try {
        await sleep(scan.refreshEveryMs, this.#deps.ports.timers, scan.ended);
        await scan.refresh('committed', scan.ended);
      } catch (thrown) {
        if (scan.ended.aborted) return scan.ended.reason;
        const error = toClientError(thrown);
        if (!error.retriable) return error;
      }
    }
  }
}
