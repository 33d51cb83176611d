/**
 * Tracks which broker sessions have expired. Callers pass in the leader's running time, so the wall
 * clock plays no part (P23). Nothing here proposes commands or waits.
 *
 * The table is meaningful only on the leader. A new leader calls `restart`, which gives every broker a full session
 * timeout, because it has not seen the heartbeats sent to its predecessor. Fenced and removed brokers are dropped from
 * the table, and heartbeats from an older registration are ignored.
 *
 * A broker whose connection to a peer has closed is fenced as soon as it misses one heartbeat. That only saves time: a wrong
 * suspicion costs a failover, whose safety rests on epochs.
 *
 * In a cluster of servers, a broker fails together with a controller, which may have been the leader. If peers have lost the
 * broker, and its controller does not respond to the new leader either, the silence before the election counts too.
 */

import type { BrokerImage } from '@fleetmq/metadata';
import type { BrokerEpoch, BrokerId } from '@fleetmq/shared';
import type { BrokerLife } from './commands.ts';
import type { LostPeer } from './heartbeat.ts';

interface Heard {
  readonly brokerEpoch: BrokerEpoch;
  readonly atMs: number;
}

interface Suspicion {
  readonly brokerEpoch: BrokerEpoch;
  /** Whether a connection has closed, or a peer has seen a whole session of silence. */
  readonly isStrong: boolean;
  /** When the peer last had a response, at the earliest. */
  readonly sinceMs: number;
}

interface LivenessOptions {
  readonly sessionTimeoutMs: number;
  readonly heartbeatMs?: number;
  /** Returns the time since the last message from the controller in this broker's process. Separate services have none. */
  readonly processSilenceMs?: ((brokerId: BrokerId) => number) | undefined;
}

export class Liveness {
  readonly #options: LivenessOptions;
  readonly #sessionTimeoutMs: number;
  readonly #heard = new Map<BrokerId, Heard>();
  /** How long a suspected broker may be silent. */
  readonly #graceMs: number;
  /** A broker's next heartbeat clears it. */
  readonly #suspects = new Map<BrokerId, Suspicion>();
  #startMs = 0;

  constructor(options: LivenessOptions) {
    this.#options = options;
    this.#graceMs = 1.3 * Math.max(options.heartbeatMs ?? 0, options.sessionTimeoutMs / 6);
    this.#sessionTimeoutMs = options.sessionTimeoutMs;
  }

  /** Call this when the node becomes the leader. */
  restart(nowMs: number): void {
    this.#heard.clear();
    this.#suspects.clear();
    this.#startMs = nowMs;
  }

  /** Records that the broker registered or sent a heartbeat. */
  heard(life: BrokerLife, nowMs: number): void {
    const known = this.#heard.get(life.brokerId);
    if (known !== undefined && known.brokerEpoch > life.brokerEpoch) return;
    this.#heard.set(life.brokerId, { brokerEpoch: life.brokerEpoch, atMs: nowMs });
    this.#suspects.delete(life.brokerId);
  }

  /**
   * Records a peer's report, unless the broker has been heard from since. Mere silence counts once it has lasted a whole
   * session, which spares a new leader from waiting for another. Returns the time after which to call `overdue`.
   */
  suspect(peer: LostPeer, nowMs: number): number | undefined {
    // The last heartbeat of a dead broker can arrive after its connections have closed.
    const isRefuted = this.isHeard(peer, peer.ageMs - this.#graceMs / 4, nowMs);
    if (isRefuted) return undefined;
    const { brokerId, brokerEpoch, closed, ageMs } = peer;
    const isStrong = closed || ageMs >= this.#sessionTimeoutMs || this.#suspicionOf(peer)?.isStrong === true;
    // Peers send one ping per heartbeat interval.
    const sinceMs = nowMs - ageMs - (this.#options.heartbeatMs ?? 0);
    this.#suspects.set(brokerId, { brokerEpoch, isStrong, sinceMs });
    return Math.max(0, this.#remainingMs(peer, nowMs));
  }

  /** Whether this leader has heard from this incarnation of the broker within the last `withinMs`. */
  isHeard({ brokerId, brokerEpoch }: BrokerLife, withinMs: number, nowMs: number): boolean {
    const heard = this.#heard.get(brokerId);
    return heard !== undefined && heard.brokerEpoch === brokerEpoch && nowMs - heard.atMs < withinMs;
  }

  /** Returns the time since this incarnation was last heard from or, if it never was, since this node became leader. */
  silenceMs(life: BrokerLife, nowMs: number): number {
    const heard = this.#heard.get(life.brokerId);
    const since = heard !== undefined && heard.brokerEpoch === life.brokerEpoch ? heard.atMs : this.#startMs;
    return nowMs - Math.max(since, this.#startMs);
  }

  /**
   * Whether this node may itself be isolated: at least two brokers are in service, and no broker, fenced or not, has
   * been heard from for half a session timeout.
   */
  isDeaf(brokers: readonly BrokerImage[], nowMs: number): boolean {
    // A broker that has announced its shutdown is expected to be silent.
    const served = brokers.filter(({ state, stopping }) => state !== 'fenced' && stopping !== true).length;
    return served > 1 && brokers.every((broker) => this.silenceMs(broker, nowMs) >= this.#sessionTimeoutMs / 2);
  }

  /**
   * Returns the brokers to fence now, in the order of `brokers`. It also drops brokers that are no longer registered,
   * which bounds the table.
   */
  overdue(brokers: readonly BrokerImage[], nowMs: number): readonly BrokerImage[] {
    const registered = new Set(brokers.map(({ brokerId }) => brokerId));
    for (const brokerId of this.#heard.keys()) if (!registered.has(brokerId)) this.#heard.delete(brokerId);
    return brokers.filter((broker) => broker.state !== 'fenced' && this.#remainingMs(broker, nowMs) <= 0);
  }

  #suspicionOf({ brokerId, brokerEpoch }: BrokerLife): Suspicion | undefined {
    const suspicion = this.#suspects.get(brokerId);
    return suspicion?.brokerEpoch === brokerEpoch ? suspicion : undefined;
  }

  /** Returns how much longer the broker may be silent. */
  #remainingMs(life: BrokerLife, nowMs: number): number {
    const suspicion = this.#suspicionOf(life);
    const silenceMs = this.silenceMs(life, nowMs);
    const allowedMs = Math.min(this.#sessionTimeoutMs, suspicion?.isStrong ? this.#graceMs : this.#sessionTimeoutMs);
    if (suspicion === undefined || this.#heard.has(life.brokerId)) return allowedMs - silenceMs;
    const processSilenceMs = this.#options.processSilenceMs?.(life.brokerId) ?? 0;
    // A broker also needs time to find a new leader.
    if (processSilenceMs <= silenceMs) return Math.min(this.#sessionTimeoutMs, 1.5 * allowedMs) - silenceMs;
    // Its controller needs less, because the leader calls it.
    const wholeSilenceMs = Math.max(silenceMs, Math.min(processSilenceMs, nowMs - suspicion.sinceMs));
    return Math.max(allowedMs - wholeSilenceMs, this.#graceMs / 2 - silenceMs);
  }
}
