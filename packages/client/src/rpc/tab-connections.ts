/**
 * Shares a browser's six HTTP/1.1 connections to one gateway among its tabs. Each tab announces how many calls it wants to
 * keep open. While those would leave no connection for other calls, streams take turns (`stream-slots.ts`), and
 * queue calls poll instead of waiting.
 *
 * Web Locks would need a secure context, which an `http://` page on another machine is not, and a frozen tab would keep its
 * locks. Here no tab ever waits for another's permission.
 */
import { randomId, type Timer } from '@fleetmq/shared';
import type { ClientPorts } from './ports.ts';

const openCallsMax = 5;
const announceEveryMs = 20_000;
/** A hidden tab's timers may fire only once a minute. */
const forgetAfterMs = 90_000;

type Announcement = readonly [tabId: string, calls: number, turns: number[]];

export interface HeldCall {
  /** When its turn began, on the wall clock, which the tabs share. */
  turnAtMs?: number | undefined;
  /** Runs for each announcement, because browsers delay a hidden tab's timers, but not its messages. */
  readonly check?: () => void;
}

export class TabConnections {
  readonly #ports: ClientPorts;
  readonly #channel: Pick<BroadcastChannel, 'postMessage' | 'onmessage'>;
  readonly #id: string;
  readonly #others = new Map<string, { readonly calls: number; readonly turns: number[]; readonly atMs: number }>();
  readonly #calls = new Set<HeldCall>();
  #announcing: Timer | undefined;
  #hasWarned = false;

  constructor(channel: Pick<BroadcastChannel, 'postMessage' | 'onmessage'>, ports: ClientPorts) {
    this.#ports = ports;
    this.#channel = channel;
    this.#id = randomId(ports.random);
    channel.onmessage = ({ data: [id, calls, turns] }: MessageEvent<Announcement>) => {
      if (!this.#others.has(id)) this.announce();
      this.#others.set(id, { calls, turns, atMs: ports.clock.monotonicMs() });
      for (const { check } of this.#calls) check?.();
    };
    ports.onExit?.(() => channel.postMessage([this.#id, 0]));
    this.announce();
  }

  /** Whether calls must take turns, once `more` have been added. */
  isCrowded(more = 0): boolean {
    if (this.excess() + more <= 0) return false;
    if (!this.#hasWarned) {
      console.warn(
        "fleetmq: this browser's tabs take turns with six connections, which delays records: use HTTP/2 over https://",
      );
    }
    this.#hasWarned = true;
    return true;
  }

  announce(): void {
    this.#channel.postMessage([this.#id, this.#calls.size, this.#turns()]);
  }

  /** Counts a call that wants to stay open, until the returned function is called. */
  hold(call: HeldCall = {}): () => void {
    this.#calls.add(call);
    if (this.#calls.size === 1) this.#announcing = this.#ports.timers.every(announceEveryMs, () => this.announce());
    this.announce();
    return () => {
      this.#calls.delete(call);
      if (this.#calls.size === 0) this.#announcing?.cancel();
      this.announce();
    };
  }

  setTurn(call: HeldCall, atMs: number | undefined): void {
    call.turnAtMs = atMs;
    this.announce();
  }

  /** The number of other turns, in any tab, that began no later than this one. */
  olderTurns({ turnAtMs = Infinity }: HeldCall): number {
    const others = [...this.#others.values()].flatMap(({ turns }) => turns);
    return [...this.#turns(), ...others].filter((atMs) => atMs <= turnAtMs).length - 1;
  }

  #turns(): number[] {
    return [...this.#calls].flatMap(({ turnAtMs }) => turnAtMs ?? []);
  }

  /** How many more calls want to stay open than can. */
  excess(): number {
    let total = this.#calls.size;
    for (const [id, { calls, atMs }] of this.#others) {
      if (this.#ports.clock.monotonicMs() - atMs > forgetAfterMs) this.#others.delete(id);
      else total += calls;
    }
    return total - openCallsMax;
  }
}
