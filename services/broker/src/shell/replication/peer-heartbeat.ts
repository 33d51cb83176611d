/**
 * Detects whether the broker at the other end of a stream is alive. While the stream is idle, it sends one heartbeat
 * per period, and a peer that does not respond in time is considered unresponsive. A silently broken link is therefore
 * detected within `heartbeatMs` + `heartbeatTimeoutMs`, even with nothing to replicate.
 *
 * There is one timer and at most one heartbeat in flight. Any message on the stream counts as a response, so a busy
 * link sends no heartbeats. On a slow network, the response can queue behind a large batch, so the timeout doubles each
 * time that it ends a stream, until the batch gets through.
 */
import {
  afterRunning,
  type Clock,
  DomainError,
  isDomainError,
  peerClock,
  type Timer,
  type Timers,
} from '@fleetmq/shared';

export interface HeartbeatLimits {
  /** A broker that has been silent for this long is sent a heartbeat. Default 1 s. */
  readonly heartbeatMs: number;
  /** How long the broker has to respond. Default 2 s. */
  readonly heartbeatTimeoutMs: number;
}

export interface PeerHeartbeatOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly limits: HeartbeatLimits;
  /** Sends a heartbeat. Rejects if there is no response, or if it comes from the wrong broker or incarnation. */
  readonly ask: (signal: AbortSignal) => Promise<void>;
  /** Called if nothing has arrived since the heartbeat was sent. Monitoring then stops. */
  readonly onSilent: (reason: DomainError) => void;
}

/** The largest factor by which `heartbeatTimeoutMs` is extended. */
const patienceMax = 8;
/** The timeout returns to normal once the peer has stayed responsive for this long. */
const patienceMs = 60_000;

export class PeerHeartbeat {
  readonly #options: PeerHeartbeatOptions;
  #heardAtMs = 0;
  #timer: Timer | undefined;
  #asking: AbortController | undefined;
  #patience = 1;
  #wasSilentAtMs = 0;

  constructor(options: PeerHeartbeatOptions) {
    this.#options = { ...options, clock: peerClock(options.clock) };
  }

  /**
   * When the broker was last heard from, by `peerClock`. It is never further back than the tolerated silence, so that a
   * partition which has just got this leader leaves the follower time to connect.
   */
  get heardAtMs(): number {
    const { clock, limits } = this.#options;
    return Math.max(this.#heardAtMs, clock.monotonicMs() - limits.heartbeatMs - limits.heartbeatTimeoutMs);
  }

  /** Call this when a stream to the broker is being opened. */
  start(): void {
    this.heard();
    this.#askIn(this.#options.limits.heartbeatMs);
  }

  /** Call this whenever something arrives from the broker. */
  heard(): void {
    this.#heardAtMs = this.#options.clock.monotonicMs();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#asking?.abort(new DomainError('CANCELLED', 'the stream to the follower has ended'));
    this.#asking = undefined;
  }

  #askIn(delayMs: number): void {
    this.#timer?.cancel();
    this.#timer = this.#options.timers.after(delayMs, () => this.#look());
  }

  #look(): void {
    const { clock, limits } = this.#options;
    const leftMs = this.#heardAtMs + limits.heartbeatMs - clock.monotonicMs();
    if (leftMs > 0) this.#askIn(leftMs);
    else void this.#ask();
  }

  async #ask(): Promise<void> {
    const { clock, limits, ask, onSilent } = this.#options;
    const askedAtMs = clock.monotonicMs();
    const asking = new AbortController();
    this.#asking = asking;
    if (askedAtMs - this.#wasSilentAtMs > patienceMs) this.#patience = 1;
    const timeoutMs = limits.heartbeatTimeoutMs * this.#patience;
    this.#timer = afterRunning(this.#options, timeoutMs, () => {
      asking.abort(new DomainError('TIMEOUT', `no heartbeat response within ${timeoutMs} ms`));
    });
    try {
      await ask(asking.signal);
      if (this.#asking === asking) this.heard();
    } catch (error) {
      if (!isDomainError(error)) throw error;
      if (this.#asking !== asking) return;
      if (this.#heardAtMs <= askedAtMs) {
        this.stop();
        if (error.code === 'TIMEOUT') this.#patience = Math.min(2 * this.#patience, patienceMax);
        this.#wasSilentAtMs = clock.monotonicMs();
        onSilent(error);
      }
    }
    if (this.#asking === asking) this.#askIn(limits.heartbeatMs);
  }
}
