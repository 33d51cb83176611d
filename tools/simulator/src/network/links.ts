/**
 * The links between simulated processes. A link can be cut in one direction, and packets can be delayed, lost,
 * duplicated or reordered. A stream's packets stay in order, as in TCP, and the first one that meets a cut breaks the
 * stream.
 */
import type { Random } from '@fleetmq/shared';
import type { VirtualTime } from '../clock.ts';

/** The current network conditions. Rates are probabilities from 0 to 1. */
export interface NetworkConditions {
  delayMs: number;
  delaySpreadMs: number;
  lossRate: number;
  duplicateRate: number;
  /** The fraction of packets that are delayed by up to `straggleMs`, which may exceed their senders' timeouts. */
  straggleRate: number;
  straggleMs: number;
}

export interface NetworkCounters {
  packets: number;
  lost: number;
  cut: number;
  duplicated: number;
  straggled: number;
}

export interface LinksOptions {
  readonly time: VirtualTime;
  readonly random: Random;
  readonly conditions: NetworkConditions;
}

export class Links {
  readonly #options: LinksOptions;
  readonly #cuts = new Set<number>();
  readonly counters: NetworkCounters = { packets: 0, lost: 0, cut: 0, duplicated: 0, straggled: 0 };

  constructor(options: LinksOptions) {
    this.#options = options;
  }

  cut(from: number, to: number): void {
    this.#cuts.add(linkOf(from, to));
  }

  isCut(from: number, to: number): boolean {
    return this.#cuts.has(linkOf(from, to));
  }

  healAll(): void {
    this.#cuts.clear();
  }

  /** Sends one packet. `deliver` is called on arrival, twice if it is duplicated. Returns false if it is dropped. */
  send(from: number, to: number, deliver: () => void): boolean {
    const { time, random, conditions } = this.#options;
    const { counters } = this;
    counters.packets++;
    if (this.isCut(from, to)) {
      counters.cut++;
      return false;
    }
    if (conditions.lossRate > 0 && random.next() < conditions.lossRate) {
      counters.lost++;
      return false;
    }
    time.after(this.#delay(), deliver);
    if (conditions.duplicateRate > 0 && random.next() < conditions.duplicateRate) {
      counters.duplicated++;
      time.after(this.#delay(), deliver);
    }
    return true;
  }

  /** Returns a function that sends packets in order. `broken` is called once, when a packet hits a cut link. */
  ordered(from: number, to: number, broken: () => void): (deliver: () => void) => void {
    const { time } = this.#options;
    let lastMs = 0;
    let isBroken = false;
    return (deliver) => {
      if (isBroken) return;
      this.counters.packets++;
      if (this.isCut(from, to)) {
        this.counters.cut++;
        isBroken = true;
        broken();
        return;
      }
      lastMs = Math.max(lastMs, time.nowMs + this.#delay());
      time.at(lastMs, deliver);
    };
  }

  #delay(): number {
    const { random, conditions } = this.#options;
    if (conditions.straggleRate > 0 && random.next() < conditions.straggleRate) {
      this.counters.straggled++;
      return random.next() * conditions.straggleMs;
    }
    return conditions.delayMs + random.next() * conditions.delaySpreadMs;
  }
}

function linkOf(from: number, to: number): number {
  return from * 1_000 + to;
}
