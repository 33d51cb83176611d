/**
 * Limits the calls that end users have in flight at each broker, so that backends always find room in
 * `limits.calls-per-broker`. Further calls wait here, and one end user can take only a few of the permits.
 */

import type { Subject } from '@fleetmq/security';
import { ownerOf } from '@fleetmq/security';
import type { LimitLog } from '@fleetmq/shared';
import { type DomainError, Semaphore } from '@fleetmq/shared';
import type { Location } from '../../domain/locate.ts';
import type { MessageContext } from '../messages/calls.ts';
import type { Upstreams } from '../routing/upstreams.ts';

const ownerPermits = 4;
const ownerCallsMax = 256;

export class CallShare {
  readonly #upstreams: Upstreams;
  readonly #limitLog: LimitLog;
  readonly #permits: number;
  /** The calls that wait for a leader have permits of their own. */
  readonly #brokers = new Map<number | undefined, Semaphore>();
  readonly #owners = new Map<string, { readonly permits: Semaphore; calls: number }>();

  constructor(upstreams: Upstreams, limitLog: LimitLog, permits: number) {
    this.#upstreams = upstreams;
    this.#limitLog = limitLog;
    this.#permits = permits;
  }

  /** Gives `work` a context with what is left of the deadline. Throws LIMIT_EXCEEDED. */
  async run<Result>(
    caller: Subject,
    location: Location | undefined,
    context: MessageContext,
    work: (context: MessageContext) => Promise<Result>,
  ): Promise<Result> {
    const { clock } = this.#upstreams;
    const { signal, draining, values, deadlineMs } = context;
    const brokerId = location?.kind === 'leader' ? location.leader.brokerId : undefined;
    const name = `${brokerId} ${ownerOf(caller)}`;
    const broker = this.#brokers.get(brokerId) ?? new Semaphore(this.#permits);
    const owner = this.#owners.get(name) ?? { permits: new Semaphore(ownerPermits), calls: 0 };
    if (owner.calls >= ownerCallsMax) throw this.#refusal(caller);
    this.#brokers.set(brokerId, broker);
    this.#owners.set(name, owner);
    const queuedAtMs = clock.monotonicMs();
    const start = (): Promise<Result> => {
      signal.throwIfAborted();
      const leftMs = deadlineMs && Math.max(1, deadlineMs - (clock.monotonicMs() - queuedAtMs));
      return work({ signal, draining, values, deadlineMs: leftMs, header: (header) => context.header(header) });
    };
    owner.calls++;
    try {
      return await owner.permits.run(() => broker.run(start));
    } finally {
      if (--owner.calls === 0) this.#owners.delete(name);
    }
  }

  #refusal({ principal, endUser }: Subject): DomainError {
    const text = `this end user already has ${ownerCallsMax} calls in flight`;
    return this.#limitLog.refusal(text, { retryAfterMs: 500 }, { principal, subject: endUser?.subject });
  }
}
