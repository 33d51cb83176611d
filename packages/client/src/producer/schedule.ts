/**
 * Decides which queues the sender visits. A queue is due after an event of its own, at the time that it asked for, or
 * after a response from a server that it waits for. A record or a response therefore costs the same however many other
 * partitions have work pending.
 *
 * Visits happen in a microtask, so records that are sent together share a batch. An extra visit is harmless. All queues
 * share one timer, which compares one number per queue when it fires.
 */

import type { Timer } from '@fleetmq/shared';
import { BusyMap } from '@fleetmq/shared';
import type { ClientPorts } from '../rpc/ports.ts';

export class SendSchedule<Queue, Server> {
  readonly #ports: Pick<ClientPorts, 'clock' | 'timers'>;
  readonly #visit: (queues: Iterable<Queue>) => void;
  /** The time of each pending queue's next visit, on the monotonic clock. It is infinite if only an event can help. */
  readonly #times = new BusyMap<Queue, number>();
  readonly #waiting = new BusyMap<Server, Set<Queue>>();
  /** Queues that waited for a response. They go first, so that a busy partition cannot take every free request. */
  #released: Queue[] = [];
  #due = new Set<Queue>();
  #areAllDue = false;
  #isScheduled = false;
  #isClosed = false;
  #timer: Timer | undefined;
  #timerAtMs = Number.POSITIVE_INFINITY;

  constructor(ports: Pick<ClientPorts, 'clock' | 'timers'>, visit: (queues: Iterable<Queue>) => void) {
    this.#ports = ports;
    this.#visit = visit;
  }

  now(queue: Queue): void {
    this.#due.add(queue);
    this.#visitSoon();
  }

  allNow(): void {
    this.#areAllDue = true;
    this.#visitSoon();
  }

  /** Replaces the queue's previous time. */
  at(queue: Queue, atMs: number): void {
    this.#times.set(queue, atMs);
    this.#setTimer(atMs);
  }

  afterResponse(queue: Queue, server: Server): void {
    this.#waiting.set(server, (this.#waiting.get(server) ?? new Set<Queue>()).add(queue));
  }

  onResponse(server: Server): void {
    const waiting = this.#waiting.get(server);
    if (waiting === undefined) return;
    this.#waiting.delete(server);
    for (const queue of waiting) this.#released.push(queue);
    this.#visitSoon();
  }

  /** The queue has no work left. */
  forget(queue: Queue): void {
    this.#times.delete(queue);
    if (this.#times.size === 0) this.#clearTimer();
  }

  close(): void {
    this.#isClosed = true;
    this.#clearTimer();
  }

  #visitSoon(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    queueMicrotask(() => {
      const queues = new Set([...this.#released, ...this.#due, ...(this.#areAllDue ? this.#times.keys() : [])]);
      this.#released = [];
      this.#due = new Set();
      this.#areAllDue = false;
      this.#isScheduled = false;
      if (!this.#isClosed) this.#visit(queues);
    });
  }

  #setTimer(atMs: number): void {
    if (atMs >= this.#timerAtMs || this.#isClosed) return;
    const { clock, timers } = this.#ports;
    this.#timer?.cancel();
    this.#timerAtMs = atMs;
    this.#timer = timers.after(Math.max(0, atMs - clock.monotonicMs()), () => this.#onTimer());
  }

  #onTimer(): void {
    const nowMs = this.#ports.clock.monotonicMs();
    let nextMs = Number.POSITIVE_INFINITY;
    for (const [queue, atMs] of this.#times) {
      if (atMs <= nowMs) this.now(queue);
      else nextMs = Math.min(nextMs, atMs);
    }
    this.#clearTimer();
    this.#setTimer(nextMs);
  }

  #clearTimer(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#timerAtMs = Number.POSITIVE_INFINITY;
  }
}
