/**
 * Makes sure of the newest metadata before somebody is told that something does not exist: a topic that was made through
 * another server a moment ago may not have reached this one yet.
 *
 * Bounds: one question to the controllers at a time and one per `pauseMs`, however many callers wait, so that names that do
 * not exist cannot keep the controllers busy; and `patienceMs` for each. When no controller answers, what is known counts.
 */
import { ControllerBrokerService } from '@fleetmq/gen/controller/cluster';
import { apiVersion } from '@fleetmq/metadata';
import {
  type Clock,
  DomainError,
  isDomainError,
  type Logger,
  pause,
  silentLogger,
  type Timers,
  toSafeInteger,
} from '@fleetmq/shared';
import type { ControllerCalls } from './controller-calls.ts';
import type { MetadataWatch } from './metadata-watch.ts';

export interface LatestMetadataOptions {
  readonly watch: Pick<MetadataWatch, 'waitForVersion'>;
  readonly calls: Pick<ControllerCalls, 'unary'>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger?: Logger;
  /** Between the beginnings of two questions. Default 50 ms. */
  readonly pauseMs?: number;
  /** For a question and for the changes that it tells of. Default 2 s. */
  readonly patienceMs?: number;
}

export class LatestMetadata {
  readonly #options: LatestMetadataOptions;
  /** Not asked yet: whoever comes before it is may share the answer. */
  #next: Promise<boolean> | undefined;
  #last: Promise<unknown> = Promise.resolve();
  #askedAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: LatestMetadataOptions) {
    this.#options = options;
  }

  /** True when the metadata here has everything that was acknowledged before this call; false when no controller tells. */
  reach(): Promise<boolean> {
    this.#next ??= this.#askAfter(this.#last);
    return this.#next;
  }

  async #askAfter(last: Promise<unknown>): Promise<boolean> {
    const { clock, timers, pauseMs = 50, patienceMs = 2_000, logger = silentLogger } = this.#options;
    await last;
    const late = new AbortController();
    const waitMs = this.#askedAtMs + pauseMs - clock.monotonicMs();
    if (waitMs > 0) await pause(timers, waitMs, late.signal);
    this.#last = this.#next as Promise<boolean>;
    this.#next = undefined;
    this.#askedAtMs = clock.monotonicMs();
    const timer = timers.after(patienceMs, () => {
      late.abort(new DomainError('TIMEOUT', `the newest metadata was not here within ${patienceMs} ms`));
    });
    try {
      await this.#ask(late.signal, patienceMs);
      return true;
    } catch (error) {
      if (!isDomainError(error)) throw error;
      logger.debug({ code: error.code, reason: error.message }, 'nobody told the newest version of the metadata');
      return false;
    } finally {
      timer.cancel();
    }
  }

  /** The leader confirms with a quorum that it leads before it answers: its version is the newest. */
  async #ask(signal: AbortSignal, timeoutMs: number): Promise<void> {
    const { watch, calls } = this.#options;
    const { getClusterConfig } = ControllerBrokerService.method;
    const options = { signal, timeoutMs, idempotent: true };
    const { metadataVersion } = await calls.unary(getClusterConfig, { version: apiVersion }, options);
    await watch.waitForVersion(toSafeInteger<number>(metadataVersion, 'metadata version'), signal);
  }
}
