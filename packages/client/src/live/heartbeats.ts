/** Decides when a tab writes its presence, and what. All times are monotonic. Pure. */

import { type Heartbeat, presenceHeartbeatMs, ttlMaxMs, visibleTtlMs } from '@fleetmq/shared';
import type { OwnState } from './presence-types.ts';

/** Changes that come faster than this share a write. */
const gapMs = 250;
const retryMs = 2_000;
/** A tab is also hidden as it closes, and must not extend its stay then. Browsers throttle its timers only later than this. */
const hiddenMs = 2_000;

export class Heartbeats {
  /** Undefined while the tab is visible. */
  hiddenAtMs: number | undefined;
  readonly #tab: string;
  #sequence = 0;
  #last: { readonly own: OwnState; readonly atMs: number; readonly ttlMs: number } | undefined;
  #notBeforeMs = 0;

  constructor(tab: string) {
    this.#tab = tab;
  }

  get hasEntered(): boolean {
    return this.#sequence > 0;
  }

  dueAtMs(own: OwnState): number {
    const last = this.#last;
    if (last === undefined || !isSameState(own, last.own)) return this.#notBeforeMs;
    const times = [last.atMs + presenceHeartbeatMs];
    if (own !== last.own && own.options.forMs !== undefined) times.push(last.own.atMs + own.options.forMs / 2);
    if (this.hiddenAtMs !== undefined && last.ttlMs < ttlMaxMs) times.push(this.hiddenAtMs + hiddenMs);
    if (this.hiddenAtMs === undefined && last.ttlMs === ttlMaxMs) times.push(0);
    return Math.max(this.#notBeforeMs, Math.min(...times));
  }

  next(own: OwnState, nowMs: number): Heartbeat {
    const { json, options, atMs } = own;
    const ttlMs = this.hiddenAtMs === undefined ? visibleTtlMs : ttlMaxMs;
    const ageMs = Math.round(nowMs - atMs);
    this.#last = { own, atMs: nowMs, ttlMs };
    this.#notBeforeMs = nowMs + gapMs;
    const forMs = options.forMs === undefined ? {} : { forMs: options.forMs - ageMs };
    return { tab: this.#tab, sequence: ++this.#sequence, ttlMs, ageMs, ...forMs, state: json && JSON.parse(json) };
  }

  leave(nowMs: number): Heartbeat {
    this.retry(nowMs);
    return { tab: this.#tab, sequence: ++this.#sequence, ttlMs: 0, ageMs: 0 };
  }

  /** Makes the next heartbeat due, although nothing has changed. */
  repeat(): void {
    this.#last = undefined;
  }

  /** Call this if the others may not have the last heartbeat. */
  retry(nowMs: number): void {
    this.#last = undefined;
    this.#notBeforeMs = nowMs + retryMs;
  }
}

function isSameState(left: OwnState, right: OwnState): boolean {
  return left.json === right.json && left.options.forMs === right.options.forMs;
}
