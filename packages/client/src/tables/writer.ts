/**
 * Writes to a table's topic. Each partition has one queue and one batch in flight, so writes take effect in the order
 * of the calls. A batch of updates is appended only if the partition ends where the table has read to and still has
 * the records that they saw, and is otherwise planned again. A write settles once the table has read it back.
 * With `onlyKeys`, the partition may have grown, as long as the batch's own keys have not changed.
 *
 * An append with an unknown outcome is never planned again, because that could apply an update twice.
 */
import {
  backoffMs,
  type Deferred,
  DomainError,
  deferred,
  isDomainError,
  isGone,
  OffsetConflictError,
} from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { Appender } from '../producer/appender.ts';
import type { ProducerDeps } from '../producer/deps.ts';
import { fixedPartition } from '../producer/partitioner.ts';
import { toClientError, withOutcome } from '../rpc/errors.ts';
import type { TopicView } from '../rpc/metadata.ts';
import { sleep, withDeadline } from '../rpc/retry.ts';
import type { Follower } from './follower.ts';
import type { TableSettings } from './options.ts';
import type { Scan } from './scan.ts';
import { type Effect, isUpdate, oldestSeenOffset, planBatch, type Step, type Write } from './write-plan.ts';

interface Pending<Value> extends Write<Value> {
  readonly result: Deferred<Effect<Value>>;
  readonly deadlineMs: number;
  /** After this time a repeated conflict is final, so that the caller gets a definite error instead of a timeout. */
  readonly retriesUntilMs: number;
  queue?: Queue<Value>;
  /** Whether its record is in flight, or was written. */
  isSent: boolean;
  /** Whether the table has caught up since the call. */
  isSynced: boolean;
}

interface Queue<Value> {
  readonly partition: number;
  /** The topic as of the choice of this partition. */
  view: TopicView;
  readonly writes: Set<Pending<Value>>;
  /** Aborts when no write is left. */
  readonly emptied: AbortController;
  conflicts: number;
}

type Steps<Value> = readonly Step<Pending<Value>, Value>[];

const pendingMax = 100_000;
const pendingBytesMax = 64 * 1024 * 1024;
const batchBytesMax = 512 * 1024;
/**
 * The best time to retry is right after catching up, when no rival has a record in flight yet. A writer that paused
 * after every conflict would always find one.
 */
const conflictsPerPause = 4;
const backoff = { baseMs: 2, maxMs: 50 };
/** The errors that one record causes for its whole batch. */
const recordErrors = ['RECORD_TOO_LARGE', 'SCHEMA_VIOLATION'];

export class TableWriter<Key, Value> {
  readonly #settings: TableSettings<Key, Value>;
  readonly #deps: ProducerDeps;
  readonly #follower: Follower<Key, Value>;
  readonly #appender: Appender;
  readonly #queues = new Map<number, Queue<Value>>();
  readonly #pending = new Set<Promise<unknown>>();
  #pendingBytes = 0;

  constructor(settings: TableSettings<Key, Value>, deps: ProducerDeps, follower: Follower<Key, Value>) {
    this.#settings = settings;
    this.#deps = deps;
    this.#follower = follower;
    this.#appender = new Appender(deps);
  }

  async write(given: Omit<Write<Value>, 'isAlone'>, bounds: CallBounds): Promise<Effect<Value>> {
    const { timeoutMs = this.#settings.callTimeoutMs, signal } = bounds;
    const { clock, timers } = this.#deps.ports;
    const bytes = typeof given.change === 'function' ? given.keyBytes.length : given.change.cost;
    if (this.#pending.size >= pendingMax || this.#pendingBytes + bytes > pendingBytesMax) {
      const text = `${this.#pending.size} writes of ${this.#pendingBytes} bytes are already pending: await some of them first`;
      throw new DomainError('LIMIT_EXCEEDED', text);
    }
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    const state = { isAlone: false, isSent: false, isSynced: false, retriesUntilMs: deadlineMs - timeoutMs / 10 };
    const write: Pending<Value> = {
      ...given,
      ...state,
      deadlineMs,
      result: deferred(),
    };
    this.#enqueue(write, (this.#follower.current as Scan<Key, Value>).view);
    const settled = write.result.promise.catch(() => undefined);
    this.#pending.add(settled);
    this.#pendingBytes += bytes;
    await withDeadline(settled, 'the write, which also waits for open transactions in its partition,', timers, {
      timeoutMs,
      signal,
    }).catch((error) => this.#abandon(write, error));
    this.#pending.delete(settled);
    this.#pendingBytes -= bytes;
    return await write.result.promise;
  }

  /** Resolves when the writes so far have settled. */
  idle(): Promise<unknown> {
    return Promise.all(this.#pending);
  }

  /** Cancels what is in flight. Call it once the follower has stopped. */
  async close(): Promise<void> {
    await this.#appender.close({ signal: this.#follower.stopped }).catch(() => undefined);
  }

  #enqueue(write: Pending<Value>, view: TopicView): void {
    const partition = this.#partitionOf(write, view);
    const known = this.#queues.get(partition);
    write.queue = known ?? { partition, view, writes: new Set(), emptied: new AbortController(), conflicts: 0 };
    write.queue.writes.add(write);
    if (known !== undefined) return;
    this.#queues.set(partition, write.queue);
    void this.#drain(write.queue);
  }

  #dequeue(write: Pending<Value>): void {
    const { queue } = write;
    if (queue === undefined || !queue.writes.delete(write) || queue.writes.size > 0) return;
    this.#queues.delete(queue.partition);
    queue.emptied.abort('emptied');
  }

  #settle(step: Steps<Value>[number]): void {
    this.#dequeue(step.write);
    if ('error' in step) step.write.result.reject(step.error);
    else step.write.result.resolve(step);
  }

  #abandon(write: Pending<Value>, thrown: unknown): void {
    this.#settle({ write, error: withOutcome(toClientError(thrown), write.isSent) });
  }

  async #drain(queue: Queue<Value>): Promise<void> {
    while (queue.writes.size > 0) {
      try {
        const scan = await this.#follower.use(queue.emptied.signal, (current) => current);
        if (scan.view === queue.view) await this.#writeBatch(queue, scan);
        else this.#adopt(queue, scan.view);
      } catch (error) {
        for (const write of queue.writes) this.#abandon(write, error);
      }
    }
  }

  /**
   * After a reload, the topic may have another number of partitions. Moving a write could reorder it with a later one.
   */
  #adopt(queue: Queue<Value>, view: TopicView): void {
    queue.view = view;
    for (const write of queue.writes) {
      if (this.#partitionOf(write, view) === queue.partition) continue;
      const text = `the number of partitions of ${view.name} changed while the write was waiting; nothing was written`;
      this.#settle({ write, error: new DomainError('PARTITIONS_CHANGED', text) });
    }
  }

  #partitionOf({ keyBytes, partition }: Pending<Value>, view: TopicView): number {
    return fixedPartition(view, { key: keyBytes, partition }, this.#settings.partitioner) as number;
  }

  async #writeBatch(queue: Queue<Value>, scan: Scan<Key, Value>): Promise<void> {
    const { clock } = this.#deps.ports;
    const { partition } = queue;
    const { name: topic, topicId } = scan.view;
    const bytesMax = Math.min(batchBytesMax, scan.view.batchBytesMax);
    const context = { settings: this.#settings, entries: scan.entries, partition, bytesMax, nowMs: clock.wallMs() };
    const steps: Steps<Value> = planBatch(queue.writes, context);
    const sent = steps.filter(({ record }) => record !== undefined).map(({ write }) => write);
    if (sent.length === 0) return await this.#settleUnwritten(queue, steps);
    const records = steps.flatMap(({ record }) => record ?? []);
    const expectedOffset = sent.some(isUpdate) ? scan.position(partition) : undefined;
    const timeoutMs = Math.max(...sent.map(({ deadlineMs }) => deadlineMs)) - clock.monotonicMs();
    for (const write of sent) write.isSent = true;
    const retainedOffset = oldestSeenOffset(steps, context);
    const unchangedKeys = this.#settings.selection && steps.map(({ write }) => write.keyBytes);
    const condition = {
      topicId,
      expectedOffset,
      unchangedKeys,
      retainedOffset,
      partitionCount: scan.view.partitions.length,
    };
    const append = { topic, partition, records, ...condition, timeoutMs, signal: queue.emptied.signal };
    const outcome = await this.#appender.append(append).catch(toClientError);
    if (isDomainError(outcome) && outcome.code === 'OFFSET_OUT_OF_RANGE' && !outcome.outcomeUnknown) {
      for (const write of sent) write.isSent = false;
      await this.#refresh(queue);
      // The leader searches only the end of its log for the keys.
      const wasBehind = unchangedKeys !== undefined && scan.position(partition) !== expectedOffset;
      // If the updates would see the same records again, the error has another cause.
      if (scan.ended.aborted || wasBehind || oldestSeenOffset(steps, context) !== retainedOffset) return;
    }
    if (isDomainError(outcome)) return await this.#onFailure(queue, sent, outcome, topicId);
    queue.conflicts = 0;
    await this.#reach(queue, topicId, outcome.nextOffset);
    for (const step of steps) this.#settle(step);
  }

  /**
   * No append confirms what these updates saw, so they count only if the table has caught up since they were called.
   */
  async #settleUnwritten(queue: Queue<Value>, steps: Steps<Value>): Promise<void> {
    for (const step of steps) if (step.write.isSynced || !isUpdate(step.write)) this.#settle(step);
    const waiting = [...queue.writes];
    if (!steps.some(({ write }) => queue.writes.has(write))) return;
    await this.#refresh(queue);
    for (const write of waiting) write.isSynced = true;
  }

  async #onFailure(queue: Queue<Value>, sent: Pending<Value>[], error: DomainError, topicId: string): Promise<void> {
    const { clock, timers, random } = this.#deps.ports;
    const { signal } = queue.emptied;
    for (const write of sent) write.isSent = error.outcomeUnknown;
    this.#follower.stopped.throwIfAborted();
    if (error instanceof OffsetConflictError) {
      const text = `other writers kept appending to partition ${queue.partition} of ${this.#settings.topic} until the update timed out; nothing was written`;
      // After an outage, the first conflict can be with a batch of this table whose callers have timed out.
      const hasRival = queue.conflicts > 0;
      const late = sent.filter(({ retriesUntilMs }) => hasRival && clock.monotonicMs() >= retriesUntilMs);
      for (const write of late) this.#settle({ write, error: new OffsetConflictError(text, error.nextOffset) });
      const pauses = ++queue.conflicts / conflictsPerPause;
      if (Number.isInteger(pauses)) await sleep(backoffMs(pauses, backoff, random), timers, signal);
      await this.#reach(queue, topicId, error.nextOffset);
    } else if (!error.outcomeUnknown && (isGone(error) || error.code === 'PARTITIONS_CHANGED')) {
      await this.#follower.use(signal, (scan, valid) => scan.refresh('committed', valid));
    } else if (!error.outcomeUnknown && sent.length > 1 && recordErrors.includes(error.code)) {
      for (const write of sent) write.isAlone = true;
    } else {
      for (const write of sent) this.#settle({ write, error });
    }
  }

  #refresh({ partition, emptied }: Queue<Value>): Promise<void> {
    return this.#follower.use(emptied.signal, async (scan, signal) => {
      if (partition < scan.view.partitions.length) await scan.refreshPartition(partition, signal);
    });
  }

  /** An offset of a topic that has since been replaced counts as reached. */
  #reach({ partition, emptied }: Queue<Value>, topicId: string, offset: number): Promise<void> {
    return this.#follower.use(emptied.signal, async (scan, signal) => {
      if (scan.view.topicId === topicId) await scan.reach(partition, offset, signal);
    });
  }
}
