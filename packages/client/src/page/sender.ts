/**
 * Sends a page's messages and jobs with Publish. Each topic has one request in flight, which keeps its messages in order, and those
 * with one key that arrive meanwhile share the next. Retries have the request's idempotency key, so they duplicate nothing.
 */
import type { Message, Receipt } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { type Deferred, DomainError, deferred, randomId } from '@fleetmq/shared';
import { isOutcomeUnknown, toDomainError, withOutcome } from '../rpc/errors.ts';
import { jobNameOf, PendingCalls } from '../rpc/pending-calls.ts';
import { ambientPorts } from '../rpc/ports.ts';
import { timeOf, type Wire } from '../watch/link.ts';
import type { Calls } from './calls.ts';

/** Where a message or a job is stored. */
export interface PageReceipt {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  /** When it was stored. It is 0 without an end user's token. */
  readonly timestampMs: number;
}

interface Entry extends Deferred<PageReceipt> {
  readonly message: Wire<Message>;
  readonly size: number;
  /** On the wall clock, which keeps running while the device sleeps. */
  readonly untilMs: number;
  /** The cancellations that it must not overtake. */
  readonly after: Promise<void> | undefined;
  /** Set after the refusal of a request that it shared. */
  isAlone?: boolean;
}

/** A partition remembers an idempotency key for at least 2 minutes. */
const deliveryMs = 90_000;
/** A shared request is this small so that it fits in one batch, which is stored whole or not at all. */
const sharedSizeMax = 32 * 1024;
/** No topic accepts more than 3 MiB, which has this size in base64. */
const sizeMax = 4 * 1024 * 1024;
const pendingSizeMax = 16 * 1024 * 1024;

export class Sender {
  /** The writes of jobs that have an ID, by `jobNameOf`. */
  readonly adds = new PendingCalls();
  /** By queue. A job that overtook one of them could be dropped as a duplicate of the cancelled one, or be cancelled in its place. */
  readonly cancels = new PendingCalls();
  readonly #calls: Calls;
  /** By topic. The entries in flight are still in front. */
  readonly #queues = new Map<string, Entry[]>();
  #pendingSize = 0;

  constructor(calls: Calls) {
    this.#calls = calls;
  }

  send(topic: string, message: Wire<Message>): Promise<PageReceipt> {
    const { jobId } = message;
    const size = JSON.stringify(message).length;
    if (size > sizeMax) throw new DomainError('RECORD_TOO_LARGE', 'the message is larger than 3 MiB');
    if (this.#pendingSize + size > pendingSizeMax)
      throw new DomainError('LIMIT_EXCEEDED', 'this page already has 16 MiB of messages that are not confirmed');
    const entry = {
      ...deferred<PageReceipt>(),
      message,
      size,
      untilMs: ambientPorts.clock.wallMs() + deliveryMs,
      after: jobId ? this.cancels.settled(topic) : undefined,
    };
    if (jobId) this.adds.add(jobNameOf(topic, jobId), entry.promise);
    const queue = this.#queues.get(topic) ?? [];
    this.#queues.set(topic, queue);
    this.#pendingSize += size;
    if (queue.push(entry) === 1) void this.#drain(topic, queue);
    return entry.promise;
  }

  /** Resolves when everything that was sent so far has succeeded or failed. */
  async flush(): Promise<void> {
    await Promise.allSettled([...this.#queues.values()].flat().map(({ promise }) => promise));
    await this.cancels.allSettled();
  }

  async #drain(topic: string, queue: Entry[]): Promise<void> {
    while (queue.length > 0) {
      const entries = nextRequestOf(queue);
      const outcome = await this.#publish(topic, entries);
      if (outcome instanceof DomainError && entries.length > 1 && !outcome.retriable && !outcome.outcomeUnknown) {
        // One message may be at fault, and must fail alone.
        for (const entry of entries) entry.isAlone = true;
        continue;
      }
      for (const [index, { resolve, reject, size }] of queue.splice(0, entries.length).entries()) {
        this.#pendingSize -= size;
        if (outcome instanceof DomainError) reject(outcome);
        else resolve(receiptOf(topic, outcome[index] ?? {}));
      }
    }
    this.#queues.delete(topic);
  }

  async #publish(topic: string, entries: readonly Entry[]): Promise<readonly Wire<Receipt>[] | DomainError> {
    const { untilMs, after } = entries[0] as Entry;
    const request = {
      topic,
      messages: entries.map(({ message }) => message),
      idempotencyKey: randomId(ambientPorts.random),
    };
    let mayBeWritten = false;
    const build = (): typeof request => {
      if (ambientPorts.clock.wallMs() < untilMs) return request;
      throw new DomainError('TIMEOUT', `the message was not confirmed within ${deliveryMs} ms`, { retriable: false });
    };
    const onFailure = (error: DomainError): void => {
      mayBeWritten ||= isOutcomeUnknown(error);
    };
    try {
      const timeoutMs = Math.max(1, untilMs - ambientPorts.clock.wallMs());
      return (await this.#calls.call('Publish', build, { timeoutMs, onFailure, after })).receipts ?? [];
    } catch (thrown) {
      return withOutcome(toDomainError(thrown), mayBeWritten);
    }
  }
}

function nextRequestOf(queue: readonly Entry[]): Entry[] {
  const first = queue[0] as Entry;
  let size = 0;
  const end = queue.findIndex((entry) => {
    size += entry.size;
    const isAlike = entry.message.key === first.message.key && entry.after === first.after;
    return entry !== first && (first.isAlone || !isAlike || size > sharedSizeMax);
  });
  return queue.slice(0, end < 0 ? queue.length : end);
}

function receiptOf(topic: string, { partition = 0, offset = '0', time }: Wire<Receipt>): PageReceipt {
  return { topic, partition, offset: Number(offset), timestampMs: timeOf(time) };
}
