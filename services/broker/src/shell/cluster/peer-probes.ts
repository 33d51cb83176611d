/**
 * Pings the next few brokers by ID, to measure this broker's network and to notice a dead peer before its session ends. It
 * only reports: the controllers decide, and a broker that they still hear from is never fenced.
 *
 * It also pings the other replicas of a partition that cannot commit, because the controllers then look for a leader that
 * reaches them, and one further broker in turn, so that every cut link becomes a condition. A peer that has not responded is
 * pinged until it does or is fenced.
 */
import type { BrokerImage, MetadataImage } from '@fleetmq/metadata';
import { type BrokerId, type Clock, isDomainError, peerClock } from '@fleetmq/shared';

export interface PeerProbesOptions {
  readonly localId: number;
  readonly image: MetadataImage;
  readonly clock: Clock;
  /** Rejects at once if the connection is closed or refused, and after several seconds of silence. */
  readonly ping: (peer: BrokerImage) => Promise<unknown>;
  readonly onClosed: () => void;
  /** A broker that is stopping closes its connections itself. */
  readonly stopping: AbortSignal;
}

export interface LostPeer {
  readonly brokerId: number;
  readonly brokerEpoch: bigint;
  readonly ageMs: number;
  readonly closed: boolean;
}

interface Probe {
  readonly peer: BrokerImage;
  isInFlight: boolean;
  /** Undefined until the peer has responded. */
  roundTripMs?: number;
  /** When the first ping that has no response yet was sent. */
  waitingSinceMs?: number | undefined;
  /** The same moment by `peerClock`, because a pause of this broker is not the peer's silence. */
  silentSinceMs?: number | undefined;
  closedAtMs?: number | undefined;
}

const peersMax = 3;
/** After this much silence, it may be this broker's own keepalive that closes the connection. */
const silentMs = 1_500;

export class PeerProbes {
  readonly #options: PeerProbesOptions;
  #probes: Probe[] = [];
  #turn = 0;
  #stalled = { version: 0, replicas: new Set<BrokerId>() };

  constructor(options: PeerProbesOptions) {
    this.#options = options;
  }

  /**
   * The shortest round trip. One slow peer does not lengthen it, but a slow link of this broker's own does. A single peer gives
   * no result, because it may be the slow one.
   */
  get roundTripMs(): number | undefined {
    const nowMs = this.#options.clock.monotonicMs();
    const times = this.#probes
      .slice(0, peersMax)
      .flatMap(({ roundTripMs, waitingSinceMs = nowMs, closedAtMs }) =>
        closedAtMs === undefined ? Math.max(roundTripMs ?? 0, nowMs - waitingSinceMs) : [],
      );
    return times.length > 1 ? Math.min(...times) : undefined;
  }

  lost(): LostPeer[] {
    if (this.#options.stopping.aborted) return [];
    const nowMs = this.#options.clock.monotonicMs();
    const peerNowMs = peerClock(this.#options.clock).monotonicMs();
    return this.#probes.flatMap(({ peer, roundTripMs, silentSinceMs = peerNowMs, closedAtMs }) => {
      const ageMs = Math.min(
        Math.floor(closedAtMs === undefined ? peerNowMs - silentSinceMs : nowMs - closedAtMs),
        2 ** 31,
      );
      // A refusal from a peer that has never responded is no sign that it has died.
      const closed = closedAtMs !== undefined && roundTripMs !== undefined;
      const { brokerId, brokerEpoch } = peer;
      return closed || ageMs >= silentMs ? { brokerId, brokerEpoch: BigInt(brokerEpoch), ageMs, closed } : [];
    });
  }

  pingAll(): void {
    const { image, localId } = this.#options;
    const others = image.brokers().filter(({ state }) => state !== 'fenced');
    const ring = [
      ...others.filter(({ brokerId }) => brokerId > localId),
      ...others.filter(({ brokerId }) => brokerId < localId),
    ];
    const stalled = this.#replicasOfStalled();
    const doubtful = this.#probes.filter(
      ({ waitingSinceMs, closedAtMs }) => (waitingSinceMs ?? closedAtMs) !== undefined,
    );
    const kept = new Set([...doubtful.map(({ peer }) => peer.brokerId), ring[this.#turn++ % ring.length]?.brokerId]);
    this.#probes = ring
      .filter(({ brokerId }, position) => position < peersMax || stalled.has(brokerId) || kept.has(brokerId))
      .map(
        (peer) =>
          this.#probes.find((probe) => probe.peer.brokerEpoch === peer.brokerEpoch) ?? { peer, isInFlight: false },
      );
    for (const probe of this.#probes) void this.#ping(probe);
  }

  /** Call this when a connection to the broker has closed. Its address may have vanished, and would then refuse nothing. */
  noteClosed(brokerId: BrokerId): void {
    const probe = this.#probes.find(({ peer }) => peer.brokerId === brokerId);
    const nowMs = this.#options.clock.monotonicMs();
    if (probe === undefined || probe.closedAtMs !== undefined || nowMs - (probe.waitingSinceMs ?? nowMs) >= silentMs)
      return;
    probe.closedAtMs = nowMs;
    this.#options.onClosed();
  }

  /** Only a partition that cannot commit has eligible replicas. */
  #replicasOfStalled(): ReadonlySet<BrokerId> {
    const { image, localId } = this.#options;
    if (this.#stalled.version !== image.version) {
      const stalled = image.partitionsOfBroker(localId as BrokerId).filter((each) => each.eligibleReplicas);
      this.#stalled = { version: image.version, replicas: new Set(stalled.flatMap(({ replicas }) => replicas)) };
    }
    return this.#stalled.replicas;
  }

  async #ping(probe: Probe): Promise<void> {
    const { clock, ping } = this.#options;
    if (probe.isInFlight) return;
    const sentAtMs = clock.monotonicMs();
    probe.isInFlight = true;
    probe.waitingSinceMs ??= sentAtMs;
    probe.silentSinceMs ??= peerClock(clock).monotonicMs();
    try {
      await ping(probe.peer);
      probe.roundTripMs = clock.monotonicMs() - sentAtMs;
      probe.waitingSinceMs = undefined;
      probe.silentSinceMs = undefined;
      probe.closedAtMs = undefined;
    } catch (error) {
      if (!isDomainError(error)) throw error;
      this.noteClosed(probe.peer.brokerId);
    } finally {
      probe.isInFlight = false;
    }
  }
}
