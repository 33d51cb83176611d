/**
 * Decides which gateways are running, from the lists that several nodes return. A peer's silence counts only up to the last
 * response, so a stall of this gateway or an outage of those nodes makes no peer look dead.
 */
import { type BrokerAddress, brokerAt, KafkaBrokers } from './kafka-brokers.ts';

export interface Peer {
  readonly incarnationId: string;
  readonly addresses: readonly (BrokerAddress & { readonly listener: string })[];
  readonly stopping: boolean;
}

/** Three announcements. */
const silenceMs = 3_500;
/** Longer than the nodes list a gateway. */
const keptMs = 60_000;

export class GatewayPeers {
  readonly #ownId: string;
  readonly #peers = new Map<string, { readonly peer: Peer; readonly heardAtMs: number }>();
  #respondedAtMs = Number.NEGATIVE_INFINITY;

  constructor(ownIncarnationId: string) {
    this.#ownId = ownIncarnationId;
  }

  /** `sentAtMs` is when the request was sent, so a slow response does not pass for a recent one. */
  onResponse(listed: readonly (Peer & { readonly ageMs: number })[], sentAtMs: number): void {
    this.#respondedAtMs = Math.max(this.#respondedAtMs, sentAtMs);
    for (const peer of listed) {
      const [known, heardAtMs] = [this.#peers.get(peer.incarnationId), sentAtMs - peer.ageMs];
      const isNews = known === undefined || peer.stopping || (!known.peer.stopping && heardAtMs > known.heardAtMs);
      if (isNews && peer.incarnationId !== this.#ownId) this.#peers.set(peer.incarnationId, { peer, heardAtMs });
    }
    for (const [id, { heardAtMs }] of this.#peers) if (sentAtMs - heardAtMs > keptMs) this.#peers.delete(id);
  }

  /** A gateway that is stopping, or that reaches no node, sends its clients to the others. */
  brokers(listener: string, own: BrokerAddress, isStopping: boolean, nowMs: number): KafkaBrokers {
    const others = [...this.#peers.values()]
      .filter(({ peer, heardAtMs }) => !peer.stopping && this.#respondedAtMs - heardAtMs < silenceMs)
      .flatMap(({ peer }) => peer.addresses.filter((each) => each.listener === listener).map(brokerAt));
    const isUnfit = isStopping || nowMs - this.#respondedAtMs >= silenceMs;
    const self = brokerAt(own);
    return new KafkaBrokers([self, ...others], self.nodeId, !isUnfit);
  }
}
