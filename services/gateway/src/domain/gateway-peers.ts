/**
 * Decides which gateways are running, from the lists that several nodes return. A peer's silence counts only up to the last
 * response, so a stall of this gateway or an outage of those nodes makes no peer look dead.
 */
import { type BrokerAddress, brokerAt, type KafkaBroker, KafkaBrokers } from './kafka-brokers.ts';

/** See `GatewayEntry` in the contract. */
interface Presence {
  readonly presentSinceMs: number;
  readonly settled: boolean;
}

export interface Peer extends Presence {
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
/** Gateways that appear within this time have started together. */
const startupMs = 15_000;

interface KnownPeer {
  readonly peer: Peer;
  readonly heardAtMs: number;
}

export class GatewayPeers {
  readonly #ownId: string;
  readonly #peers = new Map<string, KnownPeer>();
  #presence: Presence = { presentSinceMs: 0, settled: false };
  #settlesAtMs = 0;
  #respondedAtMs = Number.NEGATIVE_INFINITY;

  constructor(ownIncarnationId: string) {
    this.#ownId = ownIncarnationId;
  }

  /** Returns what to announce now. After a break, the peers have left this gateway out of their lists, so it is new again. */
  announce(nowMs: number, wallMs: number): Presence {
    if (nowMs - this.#respondedAtMs >= silenceMs) {
      this.#presence = { presentSinceMs: wallMs, settled: false };
      this.#settlesAtMs = nowMs + settleMs;
    }
    this.#presence = { ...this.#presence, settled: nowMs >= this.#settlesAtMs };
    return this.#presence;
  }

  /** `sentAtMs` is when the request was sent, so a slow response does not pass for a recent one. */
  onResponse(listed: readonly (Peer & { readonly ageMs: number })[], sentAtMs: number): void {
    this.#respondedAtMs = Math.max(this.#respondedAtMs, sentAtMs);
    for (const peer of listed) {
      const [known, heardAtMs] = [this.#peers.get(peer.incarnationId), sentAtMs - peer.ageMs];
      const isNews = known === undefined || peer.stopping || (!known.peer.stopping && heardAtMs > known.heardAtMs);
      if (!isNews || peer.incarnationId === this.#ownId) continue;
      this.#peers.set(peer.incarnationId, { peer, heardAtMs });
    }
    for (const [id, known] of this.#peers) {
      if (sentAtMs - known.heardAtMs > keptMs) this.#peers.delete(id);
    }
  }

  /** A gateway that is stopping, or that reaches no node, sends its clients to the others. */
  brokers(listener: string, own: BrokerAddress, isStopping: boolean, nowMs: number): KafkaBrokers {
    const self = brokerAt(own);
    const running = [...this.#peers.values()].filter((known) => !known.peer.stopping && !this.#isSilent(known));
    const others = running.flatMap(({ peer }) =>
      peer.addresses
        .filter((each) => each.listener === listener)
        .map((each) => ({ broker: brokerAt(each), presence: peer })),
    );
    const isUnfit = isStopping || nowMs - this.#respondedAtMs >= silenceMs;
    const listers = listersAmong({ broker: self, presence: this.#presence }, others);
    return new KafkaBrokers([self, ...others.map(({ broker }) => broker)], self.nodeId, !isUnfit, listers);
  }

  #isSilent({ heardAtMs }: KnownPeer): boolean {
    return this.#respondedAtMs - heardAtMs >= silenceMs;
  }
}

interface Candidate {
  readonly broker: KafkaBroker;
  readonly presence: Presence;
}

/**
 * A client with outdated metadata does not ask a new gateway for its groups, so a new one leaves its share to the others. The
 * rule uses only what the gateways announce, so they all agree.
 */
function listersAmong(self: Candidate, others: readonly Candidate[]): KafkaBroker[] {
  const candidates = [self, ...others];
  const firstMs = Math.min(...candidates.map(({ presence }) => presence.presentSinceMs));
  const known = candidates.filter(({ presence }) => presence.settled || presence.presentSinceMs < firstMs + startupMs);
  return known.map(({ broker }) => broker);
}
