/**
 * Sends Append requests and retries them. Each is written at most once, and fails with `outcomeUnknown` unless it is
 * certain that no attempt was or will be written (P27).
 *
 * Every append has its own producer epoch and starts at sequence number 0, so neither a conflict nor an unknown outcome
 * leaves a sequence to repair, and a producer ID that the broker has forgotten does no harm. A partition remembers only
 * the latest epoch, so the appends to one partition run one at a time, in the order of the calls.
 */

import type { MessageInitShape } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import type { AppendRequestSchema } from '@fleetmq/gen/client/producer';
import {
  DomainError,
  formatTopicPartition,
  isGone,
  type Offset,
  OffsetConflictError,
  toOffset,
  topicReplaced,
} from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import type { UnaryCall } from '../rpc/channel.ts';
import { asRetriable, errorOfResult, isOutcomeUnknown, toClientError, toDuration, withOutcome } from '../rpc/errors.ts';
import { unroutable } from '../rpc/offsets.ts';
import { withDeadline, withRetries } from '../rpc/retry.ts';
import { sharedAbortController, withSignal } from '../rpc/signals.ts';
import type { Append } from './append.ts';
import type { ProducerDeps } from './deps.ts';
import type { IdempotencyKey } from './end-user-writes.ts';
import type { IdentitySource } from './identity.ts';
import { type ProducerCode, producerPart } from './on-demand.ts';
import type { Receipt } from './receipts.ts';

/** Where an append was written. `offset` is that of its first record. */
export interface AppendReceipt extends Receipt {
  /** The offset after the last record, which is the `expectedOffset` of the next append. */
  readonly nextOffset: Offset;
  /** Distinguishes the topic from a later one with the same name. */
  readonly topicId: string;
}

type Request = Omit<MessageInitShape<typeof AppendRequestSchema>, '$typeName' | '$unknown'>;

/** What the attempts of one append share. */
interface Attempts {
  readonly append: Append;
  readonly deadlineMs: number;
  topicId: string | undefined;
  request?: Request;
  /** Replaces the producer ID for an end user. */
  key?: IdempotencyKey;
  /** Whether an attempt had an unknown outcome. */
  mayBeWritten: boolean;
}

/**
 * A partition remembers a producer for at least 15 minutes. A later retry could conflict with its own first attempt.
 */
const timeoutMsMax = 10 * 60_000;
/** Limits the time lost on a leader that hangs. */
const attemptTimeoutMs = 10_000;
const pendingMax = 10_000;
const epochMax = 2 ** 31 - 1;

export class Appender {
  readonly #deps: ProducerDeps;
  /** For each partition with appends in flight, resolves when they have all settled. */
  readonly #tails = new Map<string, Promise<unknown>>();
  readonly #closing = sharedAbortController();
  #identities: IdentitySource | undefined;
  #epoch = 0;
  #pending = 0;

  constructor(deps: ProducerDeps) {
    this.#deps = deps;
  }

  async append(append: Append): Promise<AppendReceipt> {
    if (this.#pending >= pendingMax) {
      throw new DomainError('LIMIT_EXCEEDED', `${pendingMax} appends are already pending: await some of them first`);
    }
    const name = formatTopicPartition(append.topic, append.partition);
    const before = this.#tails.get(name);
    const appended = withSignal([this.#closing.signal, append.signal], (signal) => this.#run(append, before, signal));
    const tail = Promise.allSettled([before, appended]).then(() => {
      this.#pending--;
      if (this.#tails.get(name) === tail) this.#tails.delete(name);
    });
    this.#pending++;
    this.#tails.set(name, tail);
    return await appended;
  }

  /** Waits for the pending appends, and cancels those that are left when `bounds` end the wait. */
  async close(bounds: CallBounds = {}): Promise<void> {
    try {
      await withDeadline(Promise.all(this.#tails.values()), 'appending', this.#deps.ports.timers, bounds);
    } finally {
      this.#closing.abort(new DomainError('CANCELLED', 'the client was closed'));
    }
  }

  async #run(append: Append, before: Promise<unknown> | undefined, signal: AbortSignal): Promise<AppendReceipt> {
    const { ports, parts } = this.#deps;
    const timeoutMs = Math.min(append.timeoutMs, timeoutMsMax);
    const deadlineMs = ports.clock.monotonicMs() + timeoutMs;
    const attempts: Attempts = { append, deadlineMs, topicId: append.topicId, mayBeWritten: false };
    try {
      if (before !== undefined) await withDeadline(before, 'an earlier append', ports.timers, { timeoutMs, signal });
      const part = parts.loaded(producerPart) ?? (await parts.load(producerPart, { timeoutMs, signal }));
      const retries = { timeoutMs: deadlineMs - ports.clock.monotonicMs(), attemptTimeoutMs, signal };
      return await withRetries((call) => this.#attempt(part, attempts, call), retries, ports);
    } catch (thrown) {
      throw thrown instanceof OffsetConflictError ? thrown : withOutcome(toClientError(thrown), attempts.mayBeWritten);
    }
  }

  async #attempt(part: ProducerCode, attempts: Attempts, call: UnaryCall): Promise<AppendReceipt> {
    const { metadata } = this.#deps;
    const { topic, partition } = attempts.append;
    const needsTime =
      attempts.request === undefined &&
      attempts.append.records.some((record) => metadata.ports.gatewayClock?.isStaleFor(record));
    if (needsTime) await metadata.refresh(topic, call);
    const view = await metadata.topic(topic, call, partition);
    attempts.topicId ??= view.topicId;
    attempts.request ??= { ...(await this.#identify(part, attempts, call)), ...this.#requestOf(attempts.append) };
    try {
      return await this.#send(part, attempts, attempts.topicId, call);
    } catch (thrown) {
      const error = toClientError(thrown);
      if (isGone(error)) throw await this.#explainGone(attempts, error, call);
      const isRouted = metadata.viaGateway || metadata.applyHint(topic, partition, error.leaderHint);
      if (error.retriable && !isRouted) metadata.refreshIfOlder(topic, 0);
      throw error;
    }
  }

  async #identify(part: ProducerCode, attempts: Attempts, call: UnaryCall): Promise<Request> {
    const { metadata, clientId, ports } = this.#deps;
    if (metadata.isEndUser) {
      attempts.append.records.forEach(part.assertServerTime);
      attempts.key = new part.IdempotencyKey(ports);
      return {};
    }
    if (this.#identities === undefined || this.#epoch === epochMax) {
      this.#identities = new part.IdentitySource(metadata, clientId, attemptTimeoutMs);
      this.#epoch = 0;
    }
    const producerEpoch = this.#epoch++;
    const identity = this.#identities.acquire(undefined, this.#closing.signal);
    identity.catch(() => undefined); // A call that is already cancelled does not wait for it.
    const { producerId } = await withDeadline(identity, 'getting a producer ID', ports.timers, call);
    return { producerId, producerEpoch };
  }

  #requestOf(append: Append): Request {
    const {
      topic,
      partition,
      records,
      expectedOffset,
      unchangedKeys: keys,
      retainedOffset,
      partitionCount = 0,
    } = append;
    const offset = BigInt(expectedOffset ?? 0);
    const condition: Request['condition'] = keys
      ? { case: 'unchangedKeys', value: { offset, keys } }
      : { case: 'expectedOffset', value: offset };
    return {
      clientId: this.#deps.clientId,
      topicPartition: { topic, partition },
      records: records.map((record) => {
        const { key, value, headers = [], timestampMs } = this.#deps.ports.gatewayClock?.corrected(record) ?? record;
        return { key, value, headers: [...headers], timestamp: timestampFromMs(timestampMs) };
      }),
      partitionCount,
      retainedOffset: retainedOffset === undefined ? undefined : BigInt(retainedOffset),
      condition: expectedOffset === undefined ? { case: 'anyOffset', value: true } : condition,
    };
  }

  async #send(part: ProducerCode, attempts: Attempts, topicId: string, call: UnaryCall): Promise<AppendReceipt> {
    const { metadata, ports } = this.#deps;
    const { topic, partition } = attempts.append;
    const channel = metadata.route(topic, partition);
    if (channel === undefined) throw unroutable(metadata, topic, partition);
    const timeoutMs = Math.max(1, Math.min(call.timeoutMs, attempts.deadlineMs - ports.clock.monotonicMs()));
    const idempotencyKey = attempts.key?.use(attempts.mayBeWritten) ?? '';
    const request = { ...attempts.request, topicId, idempotencyKey, timeout: toDuration(timeoutMs) };
    try {
      const response = await channel.unary(part.ProducerService.method.append, request, { ...call, timeoutMs });
      const error = errorOfResult(response, formatTopicPartition(topic, partition));
      const [offset, nextOffset] = [toOffset(response.offset), toOffset(response.nextOffset)];
      if (error === undefined) {
        return { topic, topicId, partition, offset, nextOffset, timestampMs: Number(response.logAppendTime) };
      }
      throw error.code === 'OFFSET_CONFLICT' ? new OffsetConflictError(error.message, nextOffset) : error;
    } catch (thrown) {
      const error = toClientError(thrown);
      attempts.mayBeWritten ||= isOutcomeUnknown(error);
      if (error.code !== 'UNIMPLEMENTED') throw error;
      const text = `${error.message}: conditional appends need metadata.version 12, so upgrade all nodes and run "fleetmq cluster upgrade"`;
      throw new DomainError(error.code, text, { cause: error });
    }
  }

  /** The server may not know a new topic yet, or the cached topic ID may be that of a deleted topic. */
  async #explainGone(attempts: Attempts, error: DomainError, call: UnaryCall): Promise<DomainError> {
    const { topic, partition, topicId: meantId } = attempts.append;
    const { topicId, partitions } = await this.#deps.metadata.refresh(topic, call);
    if (topicId !== attempts.topicId && (meantId !== undefined || attempts.mayBeWritten)) return topicReplaced(topic);
    attempts.topicId = topicId;
    return partition < partitions.length ? asRetriable(error) : error;
  }
}
