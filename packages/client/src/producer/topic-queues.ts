/**
 * The queues of all the partitions that a producer writes to. It chooses each record's partition and notifies the
 * sender when there is work. Records whose topic metadata is missing or expired wait for it in order.
 *
 * A topic that is recreated can have fewer partitions. The unwritten records of those that are gone are placed again,
 * and later records wait until then, so that the records of a key stay in order.
 *
 * Every refused record is reported. Every record that arrives here already has its space in the producer's budget.
 */

import { defaultBatchLimits } from '@fleetmq/record';
import {
  BufferPool,
  type Deferred,
  DomainError,
  deferred,
  formatTopicPartition,
  isDomainError,
  LeasedSlabs,
  type Random,
} from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { toClientError } from '../rpc/errors.ts';
import { lateMs, type Metadata, type TopicView } from '../rpc/metadata.ts';
import type { ClientPorts } from '../rpc/ports.ts';
import { withRetries } from '../rpc/retry.ts';
import { describeThrown } from '../values/thrown.ts';
import type { ProducerBatch } from './batch.ts';
import type { Budget, Share, Space } from './budget.ts';
import type { DeliveryReports } from './delivery-reports.ts';
import { warnOfKeylessRecord } from './keyless-warning.ts';
import type { MissedRecords } from './missed-records.ts';
import type { CheckedOptions } from './options.ts';
import type { Packer } from './packer.ts';
import { PartitionQueue } from './partition-queue.ts';
import { fixedPartition, type Partitioner, StickyChoice } from './partitioner.ts';
import type { Publisher } from './publisher.ts';
import type { TellPlaced } from './receipts.ts';
import { type Accepted, keepRecord, recordBytesMax } from './record.ts';
import { assertHeaderCount, sizeOfHeaders } from './record-fields.ts';
import type { Sender } from './sender.ts';

export interface TopicQueuesDeps {
  readonly metadata: Metadata;
  readonly ports: ClientPorts;
  /** For the sticky choice of partitions. */
  readonly random: Random;
  readonly partitioner: Partitioner | undefined;
  readonly budget: Budget;
  readonly packer: Packer;
  readonly sender: Sender;
  /** Takes the records of an end user. Only a call reveals the kind of token, so they too wait for their topic here. */
  readonly publisher: Publisher | undefined;
  readonly reports: DeliveryReports;
  /** Present if the producer belongs to a transaction. */
  readonly missed: MissedRecords | undefined;
}

interface TopicState {
  view: TopicView;
  readonly queues: (PartitionQueue | undefined)[];
  readonly sticky: StickyChoice;
  /** The queue that received the last record. */
  lastQueue: PartitionQueue | undefined;
  relocation: Relocation | undefined;
}

interface Relocation {
  /** The queues of partitions that are gone, while they have batches. */
  readonly queues: Set<PartitionQueue>;
  readonly held: Waiting[];
  readonly ended: Deferred<void>;
}

/** A record that waits for the metadata of its topic. */
interface Waiting {
  readonly record: Accepted;
  readonly onPlaced: TellPlaced | undefined;
}

/** A partition count of this age is refreshed before it places a record. Kafka: `metadata.max.age.ms`. */
const metadataAgeMaxMs = 30_000;
/** A topic in use is refreshed in the background at this age, so that a busy producer never waits. */
const refreshAgeMs = 20_000;
const stallKeptMs = 50;

/** Batches that are too small for the pool share buffers of this size. */
const slabBytes = 64 * 1024;

export class TopicQueues {
  readonly #options: CheckedOptions;
  readonly #deps: TopicQueuesDeps;
  /** Reusable batch memory. The pool keeps up to a quarter of `bufferBytes` idle. */
  readonly #buffers: Pick<BufferPool, 'take'>;
  readonly #topics = new Map<string, TopicState>();
  /** The topics that were found so far. */
  readonly known: ReadonlyMap<string, unknown> = this.#topics;
  readonly #waiting = new Map<string, { readonly records: Waiting[]; readonly done: Promise<void> }>();
  /** Once set, later records are rejected with this error. */
  #ended: DomainError | undefined;
  /** Aborts with `#ended` to cancel waits for metadata. */
  readonly #ending = new AbortController();
  #stall = { isFound: false, untilMs: Number.NEGATIVE_INFINITY };

  constructor(options: CheckedOptions, deps: TopicQueuesDeps) {
    this.#options = options;
    this.#deps = deps;
    const pool = new BufferPool({ idleBytesMax: options.bufferBytes / 4 });
    const slabs = new LeasedSlabs(pool, slabBytes);
    this.#buffers = { take: (length) => pool.take(length) ?? slabs.take(length) };
  }

  get isEnded(): boolean {
    return this.#ended !== undefined;
  }

  /** Queues a record whose buffer space is reserved, or holds it until its topic's metadata arrives. */
  enter(record: Accepted, onPlaced: TellPlaced | undefined): void {
    this.#deps.missed?.onSent(record);
    const view = this.#deps.metadata.cachedTopic(record.topic);
    const waiting = this.#waiting.size === 0 ? undefined : this.#waiting.get(record.topic);
    if (this.#ended !== undefined) {
      this.#deps.reports.refuse(record, this.#ended, onPlaced);
    } else if (waiting !== undefined) {
      waiting.records.push({ record: keepRecord(record), onPlaced });
    } else if (view === undefined || (record.partition ?? 0) >= view.partitions.length) {
      this.#awaitTopic(record.topic, { record: keepRecord(record), onPlaced });
    } else {
      const state = this.#stateOf(view);
      // The topic may have been recreated as a queue, or reconfigured.
      const isStale =
        this.#isExpired(state) || jobRefusalOf(record, view) || this.#deps.ports.gatewayClock?.isStaleFor(record);
      if (isStale) this.#awaitTopic(record.topic, { record: keepRecord(record), onPlaced }, true);
      else this.#place(state, record, onPlaced);
    }
  }

  /** Tells the sender that a caller is short of buffer space. */
  wake(): void {
    this.#deps.sender.wake();
  }

  /** Every waiting call checks this, so the result is kept for a moment. */
  hasStall(): boolean {
    const nowMs = this.#deps.ports.clock.monotonicMs();
    if (nowMs >= this.#stall.untilMs) {
      const isFound = [...this.#topics.values()].some(({ queues }) => queues.some((queue) => queue?.isStalled(nowMs)));
      this.#stall = { isFound, untilMs: nowMs + stallKeptMs };
    }
    return this.#stall.isFound;
  }

  /** Fixes the partition of a record that has no buffer space yet. Returns undefined if that is not possible now. */
  shareOf(record: Accepted): Share | undefined {
    const { metadata, partitioner, ports } = this.#deps;
    const { topic } = record;
    const view = metadata.cachedTopic(topic);
    if (view === undefined || metadata.ageMs(topic) >= metadataAgeMaxMs) {
      metadata.refreshIfOlder(topic, lateMs);
      return undefined;
    }
    const state = this.#stateOf(view);
    const isStalled = (each: number): boolean => state.queues[each]?.isStalled(ports.clock.monotonicMs()) === true;
    try {
      const partition = fixedPartition(view, record, partitioner) ?? state.sticky.choose(view, isStalled, isStalled);
      record.partition = partition;
      return {
        name: formatTopicPartition(topic, partition),
        hasRoom: (all) => this.#isBelowShare(state, partition, all),
      };
    } catch {
      return undefined; // `enter` reports the error.
    }
  }

  #isBelowShare({ view, queues, relocation }: TopicState, partition: number, reserve: Space): boolean {
    // Records that wait for metadata are in no queue, so they would not be counted.
    if (this.#waiting.has(view.name) || relocation !== undefined) return false;
    const shares = this.#topics.size * view.partitions.length;
    // Half is left for topics that the producer has not used yet, and for records that exceed a share.
    const share = { bytes: reserve.bytes / shares / 2, records: reserve.records / shares / 2 };
    return queues[partition]?.holdsLessThan(share) !== false;
  }

  /** Places the queue's records again once that is possible, if its partition is gone. Returns whether it is gone. */
  relocate(queue: PartitionQueue): boolean {
    const view = this.#deps.metadata.cachedTopic(queue.topic);
    const state = view === undefined ? (this.#topics.get(queue.topic) as TopicState) : this.#stateOf(view);
    const { relocation } = state;
    if (relocation?.queues.has(queue) !== true) return false;
    if (!queue.seal()) return true;
    const gone = new DomainError(
      'PARTITION_NOT_FOUND',
      `topic ${queue.topic} no longer has partition ${queue.partition}`,
    );
    // A batch that may have been written gets another error, and must not be sent again.
    queue.abandon(gone, (batch, error) => {
      if (error !== gone || !this.#move(state, batch)) this.#deps.reports.settle(batch, error);
    });
    relocation.queues.delete(queue);
    if (relocation.queues.size === 0) this.#endRelocation(state);
    return true;
  }

  /** Sends lingering batches, and resolves when all earlier records have settled. */
  async flush(): Promise<void> {
    await Promise.all([...this.#waiting.values()].map(({ done }) => done));
    for (const { relocation } of this.#topics.values()) if (relocation !== undefined) await relocation.ended.promise;
    const settling: Promise<void>[] = [];
    for (const { queues } of this.#topics.values()) {
      for (const queue of queues) {
        if (queue === undefined || queue.isIdle) continue;
        queue.flush();
        this.#deps.sender.notify(queue);
        for (const batch of queue.batches()) settling.push(batch.ended());
      }
    }
    await Promise.all([...settling, this.#deps.publisher?.flush()]);
  }

  /** Fails all unsettled records with this error, and closes the sender. */
  end(error: DomainError): void {
    const { sender, reports } = this.#deps;
    this.#ended = error;
    this.#ending.abort(error);
    sender.close();
    this.#deps.publisher?.end(error);
    for (const state of this.#topics.values()) {
      for (const queue of [...state.queues, ...(state.relocation?.queues ?? [])]) queue?.abandon(error, reports.settle);
      this.#endRelocation(state);
    }
  }

  /** Reading the clock costs a tenth of a small record, so it is read only between batches. */
  #isExpired({ view, lastQueue }: TopicState): boolean {
    return lastQueue?.isBetweenBatches !== false && this.#deps.metadata.ageMs(view.name) >= metadataAgeMaxMs;
  }

  /** Returns false if the batch cannot be unpacked. */
  #move(state: TopicState, batch: ProducerBatch): boolean {
    const records = this.#deps.packer.unpack(batch)?.map(({ key, value, headers, timestampMs }) => {
      return { key, value, headers, headerBytes: sizeOfHeaders(headers), timestampMs };
    });
    if (records === undefined) return false;
    batch.move(records, (record, isAwaited) => {
      const moved = { ...record, topic: batch.topic, partition: record.partition, trace: undefined };
      // The caller's promise follows the old batch to the new slot, so it needs no notice of its own.
      const placed = this.#append(state, moved, isAwaited ? () => undefined : undefined);
      if (!isDomainError(placed)) state.lastQueue?.flush();
      return placed;
    });
    return true;
  }

  #endRelocation(state: TopicState): void {
    const { relocation } = state;
    state.relocation = undefined;
    for (const { record, onPlaced } of relocation?.held ?? []) this.#append(state, record, onPlaced);
    relocation?.ended.resolve();
  }

  /** The topic's state, brought up to date with this metadata. */
  #stateOf(view: TopicView): TopicState {
    const known = this.#topics.get(view.name);
    if (known?.view === view) return known;
    const state: TopicState = known ?? {
      view,
      queues: [],
      sticky: new StickyChoice(this.#deps.random),
      lastQueue: undefined,
      relocation: undefined,
    };
    state.view = view;
    for (const queue of state.queues.splice(view.partitions.length)) {
      if (queue === undefined || queue.isIdle) continue;
      state.relocation ??= { queues: new Set(), held: [], ended: deferred() };
      state.relocation.queues.add(queue);
      this.#deps.sender.notify(queue);
    }
    for (const queue of state.queues) queue?.limitBatches(this.#batchBytesFor(view));
    this.#topics.set(view.name, state);
    return state;
  }

  #awaitTopic(topic: string, first: Waiting, isExpired = false): void {
    const records = [first];
    const { metadata, ports, reports, missed } = this.#deps;
    const bounds = { timeoutMs: this.#options.deliveryTimeoutMs, signal: this.#ending.signal };
    // A single metadata lookup may time out before the record's own deadline, so it is retried.
    const looking = isExpired
      ? this.#refreshOrKeep(topic, bounds)
      : withRetries((left) => metadata.topic(topic, left, first.record.partition), bounds, ports);
    const done = looking.then(
      (view) => {
        const state = this.#stateOf(view);
        this.#waiting.delete(topic);
        for (const { record, onPlaced } of records) this.#place(state, record, onPlaced);
      },
      (thrown) => {
        this.#waiting.delete(topic);
        const error = unsent(topic, toClientError(thrown));
        for (const { record, onPlaced } of records) {
          const refusal = missed?.onRefused(record, error) ?? error;
          reports.refuse(record, refusal, onPlaced);
        }
      },
    );
    this.#waiting.set(topic, { records, done });
  }

  /** If no server responds, the expired metadata stays in use, because the leaders may still be reachable. */
  async #refreshOrKeep(topic: string, bounds: CallBounds): Promise<TopicView> {
    const { metadata } = this.#deps;
    try {
      return await metadata.refresh(topic, bounds);
    } catch (error) {
      const known = metadata.cachedTopic(topic);
      if (known === undefined) throw error;
      return known;
    }
  }

  #place(state: TopicState, record: Accepted, onPlaced: TellPlaced | undefined): void {
    const { metadata, publisher } = this.#deps;
    if (metadata.isEndUser && publisher !== undefined) this.#publish(publisher, state.view, record, onPlaced);
    else if (state.relocation === undefined) this.#append(state, record, onPlaced);
    else state.relocation.held.push({ record: keepRecord(record), onPlaced });
  }

  #publish(publisher: Publisher, view: TopicView, record: Accepted, onPlaced: TellPlaced | undefined): void {
    try {
      assertFits(record, view);
      publisher.enter(view, record, onPlaced);
    } catch (thrown) {
      this.#deps.reports.refuse(record, isDomainError(thrown) ? thrown : unplaced(record, thrown), onPlaced);
    }
  }

  /** Returns the batch that the record was appended to, or the error with which it was rejected. */
  #append(state: TopicState, record: Accepted, onPlaced: TellPlaced | undefined): ProducerBatch | DomainError {
    const { metadata, partitioner, budget, sender, reports } = this.#deps;
    try {
      if (this.#ended !== undefined) throw this.#ended;
      assertFits(record, state.view);
      const outgoing = this.#deps.ports.gatewayClock?.corrected(record) ?? record;
      const number =
        fixedPartition(state.view, record, partitioner) ??
        state.sticky.choose(
          state.view,
          (current) => state.queues[current]?.opensBatchWith(outgoing) !== false,
          (candidate) => state.queues[candidate]?.isHeldUp === true,
        );
      state.queues[number] ??= this.#newQueue(state, number);
      const queue = state.queues[number];
      state.lastQueue = queue;
      if (record.key === undefined) warnOfKeylessRecord(metadata, state.view);
      if (queue.isBetweenBatches) metadata.refreshIfOlder(record.topic, refreshAgeMs);
      const batch = queue.append(outgoing, onPlaced !== undefined);
      record.trace?.placed({ batch, index: batch.recordCount - 1 });
      onPlaced?.({ batch, index: batch.recordCount - 1 });
      const isDue = budget.hasWaiters || batch.byteLength >= this.#options.batchBytes;
      if (batch.recordCount === 1 || isDue) sender.notify(queue);
      return batch;
    } catch (thrown) {
      // This includes an error from the caller's partitioner, which must fail only its own record.
      const error = isDomainError(thrown) ? thrown : unplaced(record, thrown);
      reports.refuse(record, error, onPlaced);
      return error;
    }
  }

  #newQueue({ view, sticky }: TopicState, partition: number): PartitionQueue {
    const { packer, sender, ports } = this.#deps;
    return new PartitionQueue(view.name, partition, {
      ...this.#options,
      batchBytes: this.#batchBytesFor(view),
      recordBytesMax: this.#options.recordBytes,
      packer,
      onPacked: (queue) => sender.notify(queue),
      onHeldUp: () => sticky.leave(partition),
      clock: ports.clock,
      buffers: this.#buffers,
    });
  }

  #batchBytesFor({ batchBytesMax }: TopicView): number {
    return Math.max(1024, Math.min(this.#options.batchBytes, batchBytesMax - 1024));
  }
}

function jobRefusalOf({ isJob, checkJob }: Accepted, view: TopicView): DomainError | undefined {
  if (isJob !== true) return undefined;
  if (view.cleanupPolicy === 'queue') return checkJob?.(view);
  const text = `the topic ${view.name} is not a queue: create one under another name with admin.queues.create()`;
  return new DomainError('INVALID_CONFIG', text);
}

function assertFits(record: Accepted, view: TopicView): void {
  if (!view.hasManyHeaders) assertHeaderCount(record.headers?.length ?? 0, defaultBatchLimits.headersMax);
  // A gateway would refuse the whole request, without naming the topic's limit.
  if (record.cost > Math.max(recordBytesMax, view.batchBytesMax)) {
    const text = `a record of about ${record.cost} bytes exceeds max.message.bytes (${view.batchBytesMax})`;
    throw new DomainError('RECORD_TOO_LARGE', text);
  }
  const refusal = jobRefusalOf(record, view);
  if (refusal !== undefined) throw refusal;
}

/** Returns the error for records whose topic lookup failed. TIMEOUT would wrongly suggest that they were sent. */
function unsent(topic: string, cause: DomainError): DomainError {
  if (cause.code !== 'TIMEOUT') return cause;
  const text = `records for ${topic} were not sent before their deadline: ${cause.message}`;
  return new DomainError('NOT_AVAILABLE', text, { cause });
}

function unplaced({ topic }: Accepted, cause: unknown): DomainError {
  return new DomainError(
    'INVALID_REQUEST',
    `the partitioner failed for a record of ${topic}: ${describeThrown(cause)}`,
    {
      cause,
    },
  );
}
