/**
 * Decides which gateways are running, from the lists that several nodes return. A peer's silence counts only up to the last
 * response, so a stall of this gateway or an outage of those nodes makes no peer look dead.
 */
import { type BrokerAddress, brokerAt, type KafkaBroker, KafkaBrokers } from './kafka-brokers.ts';

export interface Peer {
  readonly incarnationId: string;
  readonly addresses: readonly (BrokerAddress & { readonly listener: string })[];
  readonly stopping: boolean;
}

/** Three announcements. */
const silenceMs = 3_500;
/** Longer than the nodes list a gateway. */
const keptMs = 60_000;
/** Kafka's clients refresh their list of brokers every five minutes. */
const settleMs = 360_000;
/** Peers that appear this soon after the first response were there before this gateway, or started with it. */
const startupMs = 15_000;

interface KnownPeer {
  readonly peer: Peer;
  readonly heardAtMs: number;
  settledAtMs: number;
}

export class GatewayPeers {
  readonly #ownId: string;
  readonly #peers = new Map<string, KnownPeer>();
  #startedAtMs: number | undefined;
  #respondedAtMs = Number.NEGATIVE_INFINITY;

  constructor(ownIncarnationId: string) {
    this.#ownId = ownIncarnationId;
  }

  /** `sentAtMs` is when the request was sent, so a slow response does not pass for a recent one. */
  onResponse(listed: readonly (Peer & { readonly ageMs: number })[], sentAtMs: number): void {
    this.#respondedAtMs = Math.max(this.#respondedAtMs, sentAtMs);
    this.#startedAtMs ??= sentAtMs;
    const waitMs = sentAtMs - this.#startedAtMs < startupMs ? 0 : settleMs;
    for (const peer of listed) {
      const [known, heardAtMs] = [this.#peers.get(peer.incarnationId), sentAtMs - peer.ageMs];
      const isNews = known === undefined || peer.stopping || (!known.peer.stopping && heardAtMs > known.heardAtMs);
      if (!isNews || peer.incarnationId === this.#ownId) continue;
      this.#peers.set(peer.incarnationId, { peer, heardAtMs, settledAtMs: known?.settledAtMs ?? sentAtMs + waitMs });
    }
    for (const [id, known] of this.#peers) {
      if (sentAtMs - known.heardAtMs > keptMs) this.#peers.delete(id);
      else if (this.#isSilent(known)) known.settledAtMs = sentAtMs + settleMs;
    }
  }

  /** A gateway that is stopping, or that reaches no node, sends its clients to the others. */
  brokers(listener: string, own: BrokerAddress, isStopping: boolean, nowMs: number): KafkaBrokers {
    const self = brokerAt(own);
    const brokersOf = (peers: readonly KnownPeer[]): KafkaBroker[] => [
      self,
      ...peers.flatMap(({ peer }) => peer.addresses.filter((each) => each.listener === listener).map(brokerAt)),
    ];
    const running = [...this.#peers.values()].filter((known) => !known.peer.stopping && !this.#isSilent(known));
    const settled = running.filter(({ settledAtMs }) => settledAtMs <= nowMs);
    const isUnfit = isStopping || nowMs - this.#respondedAtMs >= silenceMs;
    return new KafkaBrokers(brokersOf(running), self.nodeId, !isUnfit, brokersOf(settled));
  }

  #isSilent({ heardAtMs }: KnownPeer): boolean {
    return this.#respondedAtMs - heardAtMs >= silenceMs;
  }
}
