/**
 * Holds one partition's produce requests while they wait for acknowledgments, in one queue per ack rule. Requests
 * complete in offset order, so one offset per rule, the ack point, identifies the completed ones without a search or a
 * promise per batch. One timer for the whole broker checks the deadlines (purgatory.ts).
 *
 * Each waiter is notified exactly once: acknowledged, failed or timed out.
 */
import type { DomainError } from '@fleetmq/shared';
import { Ring } from '@fleetmq/shared';
import type { AckRule } from '../../domain/custom-acks.ts';

export interface AckWaiter {
  /** The offset after the request's last record. */
  readonly endOffset: number;
  /** A time on the monotonic clock. */
  readonly deadlineMs: number;
  /** Receives undefined if the request was acknowledged. */
  readonly done: (error: DomainError | undefined) => void;
}

interface RuleQueue {
  readonly rule: AckRule;
  readonly entries: Ring<AckWaiter>;
}

export class AckQueue {
  readonly #waitersMax: number;
  readonly #queues: RuleQueue[] = [];
  #size = 0;

  /** `waitersMax` is the maximum number of waiting requests per ack rule. */
  constructor(waitersMax: number) {
    this.#waitersMax = waitersMax;
  }

  /** The number of waiters that have not been notified yet. */
  get size(): number {
    return this.#size;
  }

  /** Whether `add` would accept another waiter. Check before the append, because afterwards `add` must succeed. */
  hasRoom(rule: AckRule): boolean {
    return this.#queueOf(rule).entries.size < this.#waitersMax;
  }

  /** Returns false if the queue is full. */
  add(rule: AckRule, waiter: AckWaiter): boolean {
    if (!this.#queueOf(rule).entries.push(waiter)) return false;
    this.#size++;
    return true;
  }

  /** Acknowledges every waiter whose records are below the ack point of its rule. */
  advance(ackPoint: (rule: AckRule) => number): void {
    if (this.#size === 0) return;
    for (const { rule, entries } of this.#queues) {
      if (entries.size === 0) continue;
      const point = ackPoint(rule);
      for (let head = entries.peek(); head !== undefined && head.endOffset <= point; head = entries.peek()) {
        entries.shift();
        this.#tell(head, undefined);
      }
    }
  }

  /** Fails the waiters whose deadline has passed. Returns the earliest remaining deadline, or infinity if none. */
  expire(nowMs: number, error: (waiter: AckWaiter) => DomainError): number {
    let nextMs = Number.POSITIVE_INFINITY;
    if (this.#size === 0) return nextMs;
    for (const { entries } of this.#queues) {
      for (let i = 0, count = entries.size; i < count; i++) {
        const waiter = entries.shift() as AckWaiter;
        if (nowMs >= waiter.deadlineMs) {
          this.#tell(waiter, error(waiter));
          continue;
        }
        entries.push(waiter);
        nextMs = Math.min(nextMs, waiter.deadlineMs);
      }
    }
    return nextMs;
  }

  /** Fails the waiters that `choose` selects, which by default is all of them. */
  fail(error: DomainError, choose: (rule: AckRule, waiter: AckWaiter) => boolean = () => true): void {
    if (this.#size === 0) return;
    for (const { rule, entries } of this.#queues) {
      for (let i = 0, count = entries.size; i < count; i++) {
        const waiter = entries.shift() as AckWaiter;
        if (choose(rule, waiter)) this.#tell(waiter, error);
        else entries.push(waiter);
      }
    }
  }

  /** The waiter must have left its queue. */
  #tell(waiter: AckWaiter, error: DomainError | undefined): void {
    this.#size--;
    waiter.done(error);
  }

  #queueOf(rule: AckRule): RuleQueue {
    let queue = this.#queues.find((each) => sameRule(each.rule, rule));
    if (queue === undefined) {
      queue = { rule, entries: new Ring(this.#waitersMax) };
      this.#queues.push(queue);
    }
    return queue;
  }
}

function sameRule(left: AckRule, right: AckRule): boolean {
  if (left.kind !== right.kind) return false;
  return left.kind !== 'committed' || (right.kind === 'committed' && left.replicas === right.replicas);
}
