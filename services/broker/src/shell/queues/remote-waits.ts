/** Lets all of a broker's idle readers wait at another broker in one call. */
import { QueuePeerService } from '@fleetmq/gen/broker/queue';
import { apiVersion } from '@fleetmq/metadata';
import { durationToProto } from '@fleetmq/metadata/wire';
import type { EndedWait, WaitCall } from '@fleetmq/shared';
import { type BrokerId, type Clock, isDomainError, type Random, randomId, type Timers } from '@fleetmq/shared';
import { WaitSession } from '@fleetmq/shared/wait-session';
import type { BrokerCalls } from '../cluster/broker-calls.ts';

export interface RemoteWaitsOptions {
  readonly brokers: BrokerCalls;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
}

const waitMs = 5_000;
const callTimeoutMs = 10_000;
/** A broker that is full is not asked again for this long. */
const refusedMs = 60_000;

export class RemoteWaits {
  readonly #options: RemoteWaitsOptions;
  readonly #leaderId: BrokerId;
  /** For each wait: whether this broker's metadata still names that leader. */
  readonly #leaderChecks = new Set<() => boolean>();
  #session: WaitSession<Uint8Array> | undefined;
  #checkedAtMs = 0;
  #refusedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(leaderId: BrokerId, options: RemoteWaitsOptions) {
    this.#leaderId = leaderId;
    this.#options = options;
  }

  get isAvailable(): boolean {
    return this.#options.clock.monotonicMs() >= this.#refusedUntilMs;
  }

  /** Takes an encoded ReadJobsRequest, and resolves with its response, or with undefined after any failure. */
  async wait(request: Uint8Array, isLeader: () => boolean, signal: AbortSignal): Promise<Uint8Array | undefined> {
    const { clock, timers, random } = this.#options;
    if (!this.#session?.isOpen) {
      const later = (step: () => void): void => void timers.after(0, step);
      this.#session = new WaitSession({ sessionId: randomId(random), clock, later, send: (call) => this.#send(call) });
    }
    this.#leaderChecks.add(isLeader);
    const result = await this.#session.wait(request, signal);
    this.#leaderChecks.delete(isLeader);
    return result?.response;
  }

  async #send(call: WaitCall<Uint8Array>): Promise<readonly EndedWait[]> {
    const { brokers, clock } = this.#options;
    const waits = call.waits.map(({ id, request: value }) => ({ id, request: { case: 'readJobs' as const, value } }));
    const request = { version: apiVersion, call: { ...call, waits }, maxWait: durationToProto(waitMs) };
    try {
      const { ended } = await brokers.call(this.#leaderId, QueuePeerService.method.shareReads, request, callTimeoutMs);
      this.#checkLeaders();
      return ended;
    } catch (error) {
      if (isDomainError(error) && error.code === 'LIMIT_EXCEEDED')
        this.#refusedUntilMs = clock.monotonicMs() + refusedMs;
      throw error;
    }
  }

  /** A leader that is cut off from the controllers does not learn that it has been replaced. */
  #checkLeaders(): void {
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs < this.#checkedAtMs + waitMs / 2) return;
    this.#checkedAtMs = nowMs;
    if ([...this.#leaderChecks].some((isLeader) => !isLeader())) this.#session?.end();
  }
}
