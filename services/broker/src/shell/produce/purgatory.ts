/**
 * Times out the produce requests that wait for acknowledgments in their partitions' queues. One timer for the whole
 * broker is set to the earliest deadline, so a request needs no timer of its own and an idle broker has none. Deadlines
 * that are close together may be handled up to one period late.
 */
import type { Clock, Timers } from '@fleetmq/shared';
import { Alarm } from '../alarm.ts';
import type { Partitions } from '../partitions/partitions.ts';

export interface PurgatoryOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly partitions: Partitions;
  /** Default 25 ms. */
  readonly periodMs?: number;
}

export class Purgatory implements Disposable {
  readonly #alarm: Alarm;

  constructor({ clock, timers, partitions, periodMs = 25 }: PurgatoryOptions) {
    const expire = (nowMs: number): number => {
      let nextMs = Number.POSITIVE_INFINITY;
      for (const replica of partitions.all()) {
        if (replica.acks.size > 0) nextMs = Math.min(nextMs, replica.acks.expire(nowMs));
      }
      return Math.max(nextMs, nowMs + periodMs);
    };
    this.#alarm = new Alarm({ clock, timers, onRing: expire });
  }

  /** Schedules a check for this deadline, which is a time on the monotonic clock. */
  watch(deadlineMs: number): void {
    this.#alarm.at(deadlineMs);
  }

  [Symbol.dispose](): void {
    this.#alarm[Symbol.dispose]();
  }
}
