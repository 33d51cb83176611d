/**
 * Decides whether a node's wall clock has jumped, by comparing it with the monotonic clock and with the latest time that the
 * node has reached, also in earlier runs. A pause of the process advances both clocks alike, so it is never reported.
 */
import type { Clock } from '../ports/ports.ts';
import type { Finding, Subject } from './condition.ts';

const jumpMinMs = 5_000;
/** A jump forward may well be a correction, so it is reported only briefly. */
const jumpReportedMs = 30_000;
/** The earlier time may have been the wrong one, and years ahead, so it is eventually forgotten. */
const behindReportedMs = 3_600_000;
/** A reading that took longer was interrupted, and its two times do not belong together. */
const readingMaxMs = 500;

export class ClockWatch {
  readonly #clock: Clock;
  #latestMs: number;
  /** The wall time less the monotonic time, which only a jump changes quickly. */
  #offsetMs: number | undefined;
  #beforeJump: { readonly offsetMs: number; readonly latestMs: number } | undefined;
  #jump: { readonly byMs: number; readonly atMs: number } | undefined;
  #behind: { readonly byMs: number; readonly sinceMs: number } | undefined;

  /** `storedMs` is the latest time of an earlier run. */
  constructor(clock: Clock, storedMs = 0) {
    this.#clock = clock;
    this.#latestMs = storedMs;
    this.#read();
  }

  /** The latest wall time that the node has reached. */
  latestMs(): number {
    this.#read();
    return this.#latestMs;
  }

  findings(node: Subject): Finding[] {
    this.#read();
    const code = 'CLOCK_JUMPED';
    if (this.#behind !== undefined) {
      const distance = `${roughDuration(this.#behind.byMs)} behind a time that it had already reached`;
      const message = `the clock of ${node} went back to ${distance}: it is wrong now, or was ahead then`;
      return [{ code, message }];
    }
    if (this.#jump === undefined || this.#clock.monotonicMs() - this.#jump.atMs >= jumpReportedMs) return [];
    const { byMs } = this.#jump;
    const why = byMs > 0 ? 'it was set, or the machine was suspended' : 'it was set';
    return [
      {
        code,
        message: `the clock of ${node} jumped ${byMs > 0 ? 'forward' : 'back'} by ${roughDuration(byMs)}: ${why}`,
      },
    ];
  }

  #read(): void {
    const nowMs = this.#clock.monotonicMs();
    const wallMs = this.#clock.wallMs();
    if (this.#clock.monotonicMs() - nowMs > readingMaxMs) return;
    const offsetMs = wallMs - nowMs;
    const previousMs = this.#offsetMs ?? offsetMs;
    this.#offsetMs = offsetMs;
    if (Math.abs(offsetMs - previousMs) >= jumpMinMs) this.#onJump(previousMs, offsetMs, nowMs);
    const byMs = this.#latestMs - wallMs;
    if (byMs >= jumpMinMs && nowMs - (this.#behind?.sinceMs ?? nowMs) < behindReportedMs) {
      this.#behind ??= { byMs, sinceMs: nowMs };
      return;
    }
    this.#behind = undefined;
    this.#latestMs = wallMs;
  }

  /** A jump that undoes the previous one, or that moves a clock that is behind forward, is a correction. */
  #onJump(fromMs: number, toMs: number, nowMs: number): void {
    const before = this.#beforeJump;
    const wasBehind = this.#behind !== undefined;
    this.#behind = undefined;
    this.#jump = undefined;
    if (before !== undefined && Math.abs(toMs - before.offsetMs) < jumpMinMs) {
      this.#latestMs = before.latestMs;
      this.#beforeJump = undefined;
      return;
    }
    this.#beforeJump = { offsetMs: fromMs, latestMs: this.#latestMs };
    if (!wasBehind || toMs < fromMs) this.#jump = { byMs: toMs - fromMs, atMs: nowMs };
  }
}

/** `offsetMs` is the clients' time less the broker's. */
export function clientSkew(broker: Subject, offsetMs: number): Finding {
  const distance = `${describeOffset(-offsetMs)} the timestamps of its clients`;
  const message = `the clock of ${broker} is ${distance}: either its clock or theirs is wrong`;
  return { code: 'CLOCK_SKEW', subject: broker, key: 'clients', message };
}

/** Returns a text such as "about 2 h behind". */
export function describeOffset(offsetMs: number): string {
  return `about ${roughDuration(offsetMs)} ${offsetMs > 0 ? 'ahead of' : 'behind'}`;
}

const units = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['min', 60_000],
] as const;

/** Rounds to a whole unit, so that a message does not change with every reading. */
function roughDuration(signedMs: number): string {
  const ms = Math.abs(signedMs);
  const [unit, unitMs] = units.find(([, each]) => ms >= 1.5 * each) ?? ['s', 1_000];
  return `${Math.round(ms / unitMs)} ${unit}`;
}
