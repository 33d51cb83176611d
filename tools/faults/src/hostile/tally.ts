/**
 * Counts the responses that abusive clients receive, and lists the unexpected ones. Load is paced by the clock instead
 * of by the responses, with a limit on calls in flight so that a run measures the server and not the client.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { hangMs } from '../hang-limit.ts';

/** A request to the process that runs all abusive clients. It responds with a `HostileReport`. */
export interface HostileOrder {
  readonly kind: string;
  readonly doors: Readonly<Record<DoorName, string>>;
  readonly topic: string;
  readonly seconds: number;
}

export type DoorName = 'gateway' | 'broker';

export interface HostileReport {
  readonly operations: number;
  readonly answers: Readonly<Record<string, number>>;
  /** The first few unexpected responses. */
  readonly unexpected: readonly string[];
}

const unexpectedMax = 5;
const tickMs = 100;

export class Tally {
  #operations = 0;
  readonly #answers: Record<string, number> = {};
  readonly #unexpected: string[] = [];

  /** Counts operations, whether or not they get a response. */
  act(count = 1): void {
    this.#operations += count;
  }

  /** Counts a response without checking it. */
  note(answer: string): void {
    this.#answers[answer] = (this.#answers[answer] ?? 0) + 1;
  }

  /** Counts a response, and complains unless it is in `allowed`. */
  expect(what: string, answer: string, allowed: readonly string[]): void {
    this.note(answer);
    if (!allowed.includes(answer)) this.complain(`${what}: ${answer}, not ${allowed.join(' or ')}`);
  }

  complain(text: string): void {
    if (this.#unexpected.length < unexpectedMax) this.#unexpected.push(text);
  }

  count(answer: string): number {
    return this.#answers[answer] ?? 0;
  }

  report(): HostileReport {
    return { operations: this.#operations, answers: this.#answers, unexpected: this.#unexpected };
  }
}

export interface Pace {
  readonly perSecond: number;
  readonly seconds: number;
  /** The maximum number of operations in flight. Further ones are skipped. Default 256. */
  readonly underWayMax?: number;
}

/**
 * Calls `act` at a steady rate, and then waits for the calls in flight, which are those that returned a promise.
 * Synchronous calls never count as in flight, so they all run even after the process stalls.
 */
export async function paced(pace: Pace, act: (index: number) => Promise<void> | void): Promise<void> {
  const { perSecond, seconds, underWayMax = 256 } = pace;
  const underWay = new Set<Promise<void>>();
  const startMs = performance.now();
  const total = Math.round(perSecond * seconds);
  for (let index = 0; index < total;) {
    const due = Math.min(total, Math.ceil(((performance.now() - startMs) / 1000) * perSecond));
    for (; index < due; index++) {
      if (underWay.size >= underWayMax) continue;
      const acting = act(index);
      if (!(acting instanceof Promise)) continue;
      const running = acting.finally(() => underWay.delete(running));
      underWay.add(running);
    }
    await delay(5);
  }
  await Promise.all(underWay);
}

/** Calls `act` ten times a second until `isDone` returns true, or until it gives up. */
export async function repeatUntil(
  isDone: () => boolean,
  act: (tick: number) => void,
  giveUpMs: number = hangMs,
): Promise<void> {
  for (let tick = 0; !isDone() && tick * tickMs < giveUpMs; tick++) {
    act(tick);
    await delay(tickMs);
  }
}

/** Resolves with the promise's value, or with `undefined` after `ms`. */
export async function within<Value>(promise: Promise<Value>, ms: number): Promise<Value | undefined> {
  const abort = new AbortController();
  const late = delay(ms, undefined, { signal: abort.signal }).catch(() => undefined);
  try {
    return await Promise.race([promise, late]);
  } finally {
    abort.abort();
  }
}
