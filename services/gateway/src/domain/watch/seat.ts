/**
 * A tab that a gateway keeps in a room for a page's Watch. It decides when the gateway writes for that tab, and what. The records
 * are the heartbeats that `Roster` reads. Times are the gateway's wall clock, except for
 * the grace period, which is in running time.
 *
 * A page's change of state can arrive at any gateway, and has the time in microseconds as its sequence number. A seat only adds 1
 * to the latest number that it knows, so it never undoes a change that it has not seen yet.
 */
import { assert, stateLengthMax } from '@fleetmq/shared';
import type { TabState } from './feeds.ts';
import { type Heartbeat, type RosterTab, seatTtlMs } from './roster.ts';

/** Covers a reload, and the gap between two streams or long polls. */
export const graceMs = 5_000;

export class Seat {
  readonly subject: string;
  readonly tab: string;
  /** Whether the room may lack this tab, so that its heartbeat should not wait for the others. */
  isUrgent = false;
  readonly #gateway: string;
  #streams = 0;
  #leavesAtMs = Number.POSITIVE_INFINITY;
  #sequence = 0;
  #state: unknown;
  #setAtMs: number;
  #stateUntilMs: number | undefined;

  /** `known` is what the room has of this tab. While that is present, its state is newer than the one in `wanted`. */
  constructor(gateway: string, wanted: TabState, known: RosterTab | undefined, nowMs: number) {
    this.subject = wanted.subject;
    this.tab = wanted.id;
    this.#gateway = gateway;
    this.#state = wanted.state;
    this.#setAtMs = nowMs;
    this.#stateUntilMs = wanted.forMs === undefined ? undefined : nowMs + wanted.forMs;
    this.#sequence = known?.heartbeat.sequence ?? 0;
    if (known !== undefined && known.untilMs > nowMs) this.#adopt(known);
  }

  get isHeld(): boolean {
    return this.#streams > 0;
  }

  hold(): void {
    this.#streams++;
    this.#leavesAtMs = Number.POSITIVE_INFINITY;
  }

  release(runningMs: number): void {
    assert(this.isHeld, 'a seat is released only by a stream that holds it');
    if (--this.#streams === 0) this.#leavesAtMs = runningMs + graceMs;
  }

  hasLeft(runningMs: number): boolean {
    return runningMs >= this.#leavesAtMs;
  }

  /** Takes a stored heartbeat of this tab. Returns false if the page has moved to another gateway, so that this one must not leave. */
  observe(stored: RosterTab): boolean {
    const { gateway = this.#gateway, sequence, ttlMs } = stored.heartbeat;
    if (sequence >= this.#sequence) {
      this.#sequence = sequence;
      if (ttlMs > 0) this.#adopt(stored);
      else this.isUrgent = true;
    }
    return this.isHeld || gateway === this.#gateway;
  }

  next(nowMs: number, hasLeft = false): Heartbeat {
    const head = { tab: this.tab, sequence: ++this.#sequence, gateway: this.#gateway };
    this.isUrgent = false;
    if (hasLeft) return { ...head, ttlMs: 0, ageMs: 0 };
    const lifetime = this.#stateUntilMs === undefined ? {} : { forMs: Math.round(this.#stateUntilMs - nowMs) };
    return { ...head, ttlMs: seatTtlMs, ageMs: Math.round(nowMs - this.#setAtMs), ...lifetime, state: this.#state };
  }

  #adopt({ heartbeat, setAtMs, stateUntilMs }: RosterTab): void {
    // A page can publish any heartbeat, and one that is too large would fail the write that all seats share.
    const fits = (JSON.stringify(heartbeat.state)?.length ?? 0) <= stateLengthMax;
    this.#state = fits ? heartbeat.state : undefined;
    this.#setAtMs = setAtMs;
    this.#stateUntilMs = heartbeat.forMs === undefined ? undefined : stateUntilMs;
  }
}

/** Returns the heartbeat for a change of state. */
export function changeOf({ id, state, forMs }: TabState, nowMs: number): Heartbeat {
  const lifetime = forMs === undefined ? {} : { forMs };
  return { tab: id, sequence: Math.round(nowMs * 1_000), ttlMs: seatTtlMs, ageMs: 0, ...lifetime, state };
}
