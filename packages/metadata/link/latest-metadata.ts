/**
 * Catches up with the latest metadata before a server reports that something does not exist. A topic that was just
 * created through another server may not have reached this one yet.
 *
 * However many callers wait, only one request to the controllers is in flight, and at most one is sent per `pauseMs`,
 * so lookups of nonexistent names cannot overload them. Each request times out after `patienceMs`. If no controller
 * responds, the local metadata is used.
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
  /** The minimum interval between the starts of two requests. Default 50 ms. */
  readonly pauseMs?: number;
  /** The timeout for a request plus the wait for the version that it returns. Default 2 s. */
  readonly patienceMs?: number;
}

/** How long the controllers count as down after a request has failed. */
const downMs = 10_000;

export class LatestMetadata {
  readonly #options: LatestMetadataOptions;
  /** The request that has not been sent yet. Callers that arrive before it is sent share its result. */
  #next: Promise<boolean> | undefined;
  #last: Promise<unknown> = Promise.resolve();
  #askedAtMs = Number.NEGATIVE_INFINITY;
  #downUntilMs = Number.NEGATIVE_INFINITY;

  constructor(options: LatestMetadataOptions) {
    this.#options = options;
  }

  /**
   * Resolves with true once the local metadata includes every change that was acknowledged before this call, or with
   * false if that cannot be confirmed in time.
   */
  reach(): Promise<boolean> {
    this.#next ??= this.#askAfter(this.#last);
    return this.#next;
  }

  /** Like `reach`, but does not wait if the last request has recently failed. The next one is still sent. */
  reachUnlessDown(): Promise<boolean> {
    const reached = this.reach();
    return this.#options.clock.monotonicMs() < this.#downUntilMs ? Promise.resolve(false) : reached;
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
      late.abort(new DomainError('TIMEOUT', `the latest metadata did not arrive within ${patienceMs} ms`));
    });
    try {
      await this.#ask(late.signal, patienceMs);
      this.#downUntilMs = Number.NEGATIVE_INFINITY;
      return true;
    } catch (error) {
      if (!isDomainError(error)) throw error;
      logger.debug({ code: error.code, reason: error.message }, 'could not get the latest metadata version');
      this.#downUntilMs = clock.monotonicMs() + downMs;
      return false;
    } finally {
      timer.cancel();
    }
  }

  /** The leader confirms its leadership with a quorum before it responds, so the version it returns is the latest. */
  async #ask(signal: AbortSignal, timeoutMs: number): Promise<void> {
    const { watch, calls } = this.#options;
    const { getClusterConfig } = ControllerBrokerService.method;
    const options = { signal, timeoutMs, idempotent: true };
    const { metadataVersion } = await calls.unary(getClusterConfig, { version: apiVersion }, options);
    await watch.waitForVersion(toSafeInteger<number>(metadataVersion, 'metadata version'), signal);
  }
}
