/**
 * One batch on its way through the producer, and the request that collects the outcomes. A write is also its partition's waiter for
 * acknowledgments, so a batch that needs no other wait allocates no closure.
 *
 * Invariant: each write is reported exactly once, and its request is reported after the last of them.
 */
import type { AppendOutcome, PartitionLog } from '@fleetmq/log';
import { assert, type DomainError, isDomainError, type Lease, type TopicPartitionName } from '@fleetmq/shared';
import type { ProduceOutcome } from '../../wire/produce.ts';
import type { AckWaiter } from './ack-queue.ts';
import type { AppendRequest } from './append-command.ts';

export type TellOutcomes = (outcomes: readonly ProduceOutcome[]) => void;

export interface WriteObserver {
  /** Receives the result of every batch, whether it was refused, acknowledged or failed after the append. */
  readonly onWrite: (error: DomainError | undefined) => void;
  /** Receives the monotonic time at which a client's batch was appended, once its wait for acknowledgments is over. */
  readonly onWaited: (appendedMs: number) => void;
}

export class RequestOutcomes {
  readonly observer: WriteObserver;
  readonly #outcomes: ProduceOutcome[];
  readonly #tell: TellOutcomes;
  #missing: number;

  constructor(count: number, observer: WriteObserver, tell: TellOutcomes) {
    this.observer = observer;
    this.#outcomes = new Array(count);
    this.#tell = tell;
    this.#missing = count;
  }

  set(index: number, outcome: ProduceOutcome): void {
    assert(this.#outcomes[index] === undefined, 'a batch has only one outcome');
    this.observer.onWrite(isDomainError(outcome) ? outcome : undefined);
    this.#outcomes[index] = outcome;
    if (--this.#missing === 0) this.#tell(this.#outcomes);
  }
}

export class Write implements AckWaiter {
  readonly target: TopicPartitionName;
  /** A step that finds something out replaces this, because the other batches of the request share it. */
  ask: AppendRequest;
  /** Covers the batch's memory. */
  lease: Lease | undefined;
  /** See `ProduceRequest.default_timestamps`. */
  hasDefaultTimes = false;
  /** The monotonic time from which `ask.callMs` counts. */
  readonly #receivedMs: number;
  endOffset = 0;
  deadlineMs = 0;
  /** Set if the request is traced. */
  onAcknowledged: (() => void) | undefined;
  /** If this is set, it reports PRODUCER_FENCED, or a more precise error. */
  explainFencing: ((error: DomainError) => void) | undefined;
  /** The log's verdict that this is a retry. Later batches can push the original out of its history while the two are compared. */
  duplicate: { readonly log: PartitionLog; readonly leaderEpoch: number; readonly outcome: AppendOutcome } | undefined;
  readonly #request: RequestOutcomes;
  readonly #index: number;
  #appended: ProduceOutcome | undefined;
  #appendedMs = 0;

  constructor(
    request: RequestOutcomes,
    index: number,
    target: TopicPartitionName,
    ask: AppendRequest,
    receivedMs: number,
  ) {
    this.#request = request;
    this.#index = index;
    this.target = target;
    this.ask = ask;
    this.#receivedMs = receivedMs;
  }

  /** Returns the time that the call has left, or undefined if it has no deadline. */
  callMsAt(nowMs: number): number | undefined {
    const { callMs } = this.ask;
    return callMs === undefined ? undefined : callMs - (nowMs - this.#receivedMs);
  }

  report(outcome: ProduceOutcome): void {
    this.#request.set(this.#index, outcome);
  }

  /** Keeps the outcome that `done` reports if the batch is acknowledged. */
  noteAppended(outcome: ProduceOutcome, nowMs: number): void {
    this.#appended = outcome;
    this.#appendedMs = nowMs;
  }

  done(error: DomainError | undefined): void {
    assert(this.#appended !== undefined, 'only an appended batch waits for acknowledgments');
    if (this.ask.rights !== undefined) this.#request.observer.onWaited(this.#appendedMs);
    if (error === undefined) this.onAcknowledged?.();
    this.report(error ?? this.#appended);
  }
}
