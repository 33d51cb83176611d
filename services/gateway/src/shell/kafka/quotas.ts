/**
 * Applies quotas to one request as Kafka does (KIP-219): the response reports how long the client is over its quota, and
 * its next request waits for whatever part of that time the client has not waited itself.
 */
import type { Api } from '@fleetmq/kafka';
import {
  ApiVersions,
  ConsumerGroupHeartbeat,
  Fetch,
  type FetchResponse,
  Heartbeat,
  JoinGroup,
  Produce,
  SaslAuthenticate,
  SaslHandshake,
  SyncGroup,
} from '@fleetmq/kafka/messages';
import type { QuotaLimit } from '@fleetmq/security';
import { userOf } from '@fleetmq/security/gate';
import type { KafkaCall } from './session.ts';

/** A quota must not cost a client its login or its group membership. */
const exemptApis: ReadonlySet<Api> = new Set<Api>([
  ApiVersions,
  SaslHandshake,
  SaslAuthenticate,
  Heartbeat,
  JoinGroup,
  SyncGroup,
  ConsumerGroupHeartbeat,
]);
const byteLimits: ReadonlyMap<Api, QuotaLimit> = new Map<Api, QuotaLimit>([
  [Produce, 'produceBytesPerSecond'],
  [Fetch, 'consumeBytesPerSecond'],
]);
/** A waiting request notices a changed quota after this long. */
const recheckMs = 1_000;

export class QuotaMeter {
  readonly #api: Api;
  readonly #call: Pick<KafkaCall, 'session' | 'clientId'>;

  constructor(api: Api, call: Pick<KafkaCall, 'session' | 'clientId'>) {
    this.#api = api;
    this.#call = call;
  }

  get isOver(): boolean {
    return this.#debtMs() > 0;
  }

  /** Throws if the connection closes first. */
  async waitUntilWithin(): Promise<void> {
    const { node, socket } = this.#call.session;
    for (let debtMs = this.#debtMs(); debtMs > 0 && !socket.draining.aborted; debtMs = this.#debtMs()) {
      const waitMs = Math.min(debtMs, recheckMs);
      await node.upstreams.pause(waitMs, socket.closed);
      socket.closed.throwIfAborted();
      node.gate.counts.throttledMs += waitMs;
    }
  }

  chargeProduced(bytes: number): void {
    this.#charge('produceBytesPerSecond', bytes);
  }

  /** Charges for a response and the time that it took, and returns its `throttle_time_ms`. */
  charge(response: object | undefined, busyMs: number): number {
    // A fetch spends its time waiting for records, which costs the gateway nothing.
    if (this.#api === Fetch) this.#charge('consumeBytesPerSecond', recordBytesOf(response as FetchResponse));
    else this.#charge('requestMsPerSecond', busyMs);
    return Math.min(2 ** 31 - 1, Math.ceil(this.#debtMs()));
  }

  #debtMs(): number {
    const bytes = byteLimits.get(this.#api);
    return Math.max(bytes === undefined ? 0 : this.#charge(bytes, 0), this.#charge('requestMsPerSecond', 0));
  }

  #charge(limit: QuotaLimit, amount: number): number {
    const { session, clientId } = this.#call;
    const { quotas } = session.node.gate;
    if (quotas.isEmpty || exemptApis.has(this.#api)) return 0;
    return quotas.charge(
      { user: userOf(session.login.caller ?? { principal: 'User:ANONYMOUS' }), clientId },
      limit,
      amount,
    );
  }
}

function recordBytesOf({ responses = [] }: Partial<FetchResponse>): number {
  return responses
    .flatMap(({ partitions }) => partitions)
    .reduce((sum, { records }) => sum + (records?.length ?? 0), 0);
}
