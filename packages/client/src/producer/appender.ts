/**
 * Orders appends, which `append-sender.ts` sends. Each is written at most once, and fails with `outcomeUnknown` unless it is
 * certain that no attempt was or will be written (P27).
 *
 * Every append has its own producer epoch and starts at sequence number 0, so neither a conflict nor an unknown outcome
 * leaves a sequence to repair, and a producer ID that the broker has forgotten does no harm. A partition remembers only
 * the latest epoch, so the appends to one partition run one at a time, in the order of the calls.
 */

import { DomainError, formatTopicPartition, OffsetConflictError } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { toClientError, withOutcome } from '../rpc/errors.ts';
import { PendingCalls } from '../rpc/pending-calls.ts';
import { withDeadline } from '../rpc/retry.ts';
import { withSignal } from '../rpc/signals.ts';
import type { Append } from './append.ts';
import type { AppendReceipt, AppendSender, Attempts } from './append-sender.ts';
import type { ProducerDeps } from './deps.ts';
import { producerPart } from './on-demand.ts';

/**
 * A partition remembers a producer for at least 15 minutes. A later retry could conflict with its own first attempt.
 */
const timeoutMsMax = 10 * 60_000;
const pendingMax = 10_000;

export class Appender {
  readonly #deps: ProducerDeps;
  /** By partition. */
  readonly #calls = new PendingCalls();
  readonly #closing = new AbortController();
  #sender: AppendSender | undefined;
  #pending = 0;

  constructor(deps: ProducerDeps) {
    this.#deps = deps;
  }

  async append(append: Append): Promise<AppendReceipt> {
    if (this.#pending >= pendingMax) {
      throw new DomainError('LIMIT_EXCEEDED', `${pendingMax} appends are already pending: await some of them first`);
    }
    const name = formatTopicPartition(append.topic, append.partition);
    const before = this.#calls.settled(name);
    const appended = withSignal([this.#closing.signal, append.signal], (signal) => this.#run(append, before, signal));
    this.#pending++;
    this.#calls.add(name, appended);
    void this.#calls.settled(name)?.then(() => this.#pending--);
    return await appended;
  }

  /** Waits for the pending appends, and cancels those that are left when `bounds` end the wait. */
  async close(bounds: CallBounds = {}): Promise<void> {
    try {
      await withDeadline(this.#calls.allSettled(), 'appending', this.#deps.ports.timers, bounds);
    } finally {
      this.#closing.abort(new DomainError('CANCELLED', 'the client was closed'));
    }
  }

  async #run(append: Append, before: Promise<unknown> | undefined, signal: AbortSignal): Promise<AppendReceipt> {
    const { ports, parts } = this.#deps;
    const timeoutMs = Math.min(append.timeoutMs, timeoutMsMax);
    const deadlineMs = ports.clock.monotonicMs() + timeoutMs;
    const attempts: Attempts = {
      append,
      deadlineMs,
      topicId: append.topicId,
      mayBeWritten: false,
    };
    try {
      if (before !== undefined) await withDeadline(before, 'an earlier append', ports.timers, { timeoutMs, signal });
      const part = parts.loaded(producerPart) ?? (await parts.load(producerPart, { timeoutMs, signal }));
      this.#sender ??= new part.AppendSender(this.#deps, this.#closing.signal);
      return await this.#sender.send(attempts, signal);
    } catch (thrown) {
      throw thrown instanceof OffsetConflictError ? thrown : withOutcome(toClientError(thrown), attempts.mayBeWritten);
    }
  }
}
