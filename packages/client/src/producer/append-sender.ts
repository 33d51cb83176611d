/** Sends the Append requests of an `Appender`, and retries them. `appender.ts` explains why each has its own epoch. */
import type { MessageInitShape } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import { type AppendRequestSchema, ProducerService } from '@fleetmq/gen/client/producer';
import {
  type DomainError,
  formatTopicPartition,
  isGone,
  type Offset,
  OffsetConflictError,
  toOffset,
  topicReplaced,
} from '@fleetmq/shared';
import type { UnaryCall } from '../rpc/channel.ts';
import { asRetriable, errorOfResult, isOutcomeUnknown, toClientError, toDuration } from '../rpc/errors.ts';
import { unroutable } from '../rpc/offsets.ts';
import { withDeadline, withRetries } from '../rpc/retry.ts';
import type { Append } from './append.ts';
import type { ProducerDeps } from './deps.ts';
import { assertServerTime, IdempotencyKey } from './end-user-writes.ts';
import { IdentitySource } from './identity.ts';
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
export interface Attempts {
  readonly append: Append;
  readonly deadlineMs: number;
  topicId: string | undefined;
  request?: Request;
  /** Replaces the producer ID for an end user. */
  key?: IdempotencyKey;
  /** Whether an attempt had an unknown outcome. */
  mayBeWritten: boolean;
}

/** Limits the time lost on a leader that hangs. */
const attemptTimeoutMs = 10_000;
const epochMax = 2 ** 31 - 1;

export class AppendSender {
  readonly #deps: ProducerDeps;
  readonly #closing: AbortSignal;
  #identities: IdentitySource | undefined;
  #epoch = 0;

  constructor(deps: ProducerDeps, closing: AbortSignal) {
    this.#deps = deps;
    this.#closing = closing;
  }

  async send(attempts: Attempts, signal: AbortSignal): Promise<AppendReceipt> {
    const { ports } = this.#deps;
    const retries = { timeoutMs: attempts.deadlineMs - ports.clock.monotonicMs(), attemptTimeoutMs, signal };
    return await withRetries((call) => this.#attempt(attempts, call), retries, ports);
  }

  async #attempt(attempts: Attempts, call: UnaryCall): Promise<AppendReceipt> {
    const { metadata } = this.#deps;
    const { topic, partition } = attempts.append;
    const needsTime =
      attempts.request === undefined &&
      attempts.append.records.some((record) => metadata.ports.gatewayClock?.isStaleFor(record));
    if (needsTime) await metadata.refresh(topic, call);
    const view = await metadata.topic(topic, call, partition);
    attempts.topicId ??= view.topicId;
    attempts.request ??= { ...(await this.#identify(attempts, call)), ...this.#requestOf(attempts.append) };
    try {
      return await this.#send(attempts, attempts.topicId, call);
    } catch (thrown) {
      const error = toClientError(thrown);
      if (isGone(error)) throw await this.#explainGone(attempts, error, call);
      const isRouted = metadata.viaGateway || metadata.applyHint(topic, partition, error.leaderHint);
      if (error.retriable && !isRouted) metadata.refreshIfOlder(topic, 0);
      throw error;
    }
  }

  async #identify(attempts: Attempts, call: UnaryCall): Promise<Request> {
    const { metadata, clientId, ports } = this.#deps;
    if (metadata.isEndUser) {
      attempts.append.records.forEach(assertServerTime);
      attempts.key = new IdempotencyKey(ports);
      return {};
    }
    if (this.#identities === undefined || this.#epoch === epochMax) {
      this.#identities = new IdentitySource(metadata, clientId, attemptTimeoutMs);
      this.#epoch = 0;
    }
    const producerEpoch = this.#epoch++;
    const identity = this.#identities.acquire(undefined, this.#closing);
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
    const { gatewayClock } = this.#deps.ports;
    const offset = BigInt(expectedOffset ?? 0);
    const condition: Request['condition'] = keys
      ? { case: 'unchangedKeys', value: { offset, keys } }
      : { case: 'expectedOffset', value: offset };
    return {
      clientId: this.#deps.clientId,
      topicPartition: { topic, partition },
      records: records.map((record) => {
        const { key, value, headers = [], timestampMs, isUndated } = gatewayClock?.corrected(record) ?? record;
        return { key, value, headers: [...headers], timestamp: isUndated ? undefined : timestampFromMs(timestampMs) };
      }),
      defaultTimestamps: gatewayClock !== undefined && records.every(({ hasOwnTime }) => hasOwnTime === false),
      partitionCount,
      retainedOffset: retainedOffset === undefined ? undefined : BigInt(retainedOffset),
      condition: expectedOffset === undefined ? { case: 'anyOffset', value: true } : condition,
    };
  }

  async #send(attempts: Attempts, topicId: string, call: UnaryCall): Promise<AppendReceipt> {
    const { metadata, ports } = this.#deps;
    const { topic, partition } = attempts.append;
    const channel = metadata.route(topic, partition);
    if (channel === undefined) throw unroutable(metadata, topic, partition);
    const timeoutMs = Math.max(1, Math.min(call.timeoutMs, attempts.deadlineMs - ports.clock.monotonicMs()));
    const idempotencyKey = attempts.key?.use(attempts.mayBeWritten) ?? '';
    const request = {
      ...attempts.request,
      topicId,
      idempotencyKey,
      timeout: toDuration(timeoutMs),
      inlineErrors: true,
    };
    try {
      const response = await channel.unary(ProducerService.method.append, request, {
        ...call,
        timeoutMs,
      });
      const error = errorOfResult(response, formatTopicPartition(topic, partition));
      const [offset, nextOffset] = [toOffset(response.offset), toOffset(response.nextOffset)];
      if (error === undefined) {
        return { topic, topicId, partition, offset, nextOffset, timestampMs: Number(response.logAppendTime) };
      }
      throw error.code === 'OFFSET_CONFLICT' ? new OffsetConflictError(error.message, nextOffset) : error;
    } catch (thrown) {
      const error = toClientError(thrown);
      attempts.mayBeWritten ||= isOutcomeUnknown(error);
      throw error;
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
