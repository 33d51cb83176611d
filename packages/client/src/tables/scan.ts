/**
 * One read of a table's topic, from its start onward, with the entries that result. A scan ends as soon as its entries
 * may differ from those of a new scan, and the table then replaces it.
 *
 * Compaction keeps a tombstone for `delete.retention.ms` after the records that it deletes are gone. A scan that began
 * or was at the end of the log within that time has therefore missed none, and neither has one that skipped no offset.
 * With `onlyKeys`, the gateway's index takes half of that time.
 */

import { DomainError, isGone, type Offset, topicReplaced, Waiters } from '@fleetmq/shared';
import type { ConsumerDeps } from '../consumer/options.ts';
import { PartitionProgress } from '../consumer/progress.ts';
import { type OpenedBatch, RecordReader } from '../consumer/reader.ts';
import { timerMsMax } from '../options/check-options.ts';
import { toClientError } from '../rpc/errors.ts';
import type { TopicView } from '../rpc/metadata.ts';
import { findOffsets, type Isolation } from '../rpc/offsets.ts';
import { Entries, type TableChange } from './entries.ts';
import type { TableSettings } from './options.ts';
import { waitUntil } from './waiters.ts';

/** A load gets a warning if it reads at least this much, and this many times what it keeps. */
const wastefulBytes = 4 * 1024 * 1024;
const wastefulRatio = 10;

/** With `onlyKeys`, how long `reach` waits for a record, which usually is the table's own write, before it asks the gateway. */
const recordWaitMs = 200;

interface Instant {
  readonly monotonicMs: number;
  readonly wallMs: number;
}

export class Scan<Key, Value> {
  readonly view: TopicView;
  readonly entries: Entries<Key, Value>;
  /** Receives the changes of each batch, once all of it is applied. */
  onChanges: ((changes: readonly TableChange<Key, Value>[]) => void) | undefined;
  readonly #settings: TableSettings<Key, Value>;
  readonly #deps: ConsumerDeps;
  readonly #reader: RecordReader<unknown, unknown>;
  readonly #waiters = new Waiters();
  readonly #ending = new AbortController();
  #partitions: readonly PartitionProgress[] = [];
  #startOffsets: readonly number[] = [];
  #deleteRetentionMs: number;
  #receivedBytes = 0;
  /** Whether the gateway has accepted `onlyKeys`, which reaching the end of an empty topic does not show. */
  #isAdmitted = false;
  /** When the scan began, or a later time before which it has read everything. */
  #freshAt: Instant;

  constructor(view: TopicView, settings: TableSettings<Key, Value>, deps: ConsumerDeps) {
    this.view = view;
    this.entries = new Entries(settings, settings.selection !== undefined || deps.metadata.isEndUser);
    this.#settings = settings;
    this.#deps = deps;
    this.#reader = new RecordReader({ unavailableTimeoutMs: timerMsMax }, deps, settings.selection);
    this.#reader.onPartitionCount = (count) => {
      this.#isAdmitted = true;
      this.#waiters.check();
      if (count > view.partitions.length) this.end(outdated(`partitions were added to ${view.name}`));
    };
    this.#deleteRetentionMs = view.deleteRetentionMs;
    this.#freshAt = this.#now();
  }

  /** Aborts with a DomainError when the scan ends. OFFSET_OUT_OF_RANGE and TOPIC_NOT_FOUND mean that it is outdated. */
  get ended(): AbortSignal {
    return this.#ending.signal;
  }

  /** How often to call `refresh`, so that an idle scan is not taken for one that has fallen behind. */
  get refreshEveryMs(): number {
    // A refresh is also what finds expired keys. Tables with `onlyKeys` are open by the thousand.
    const [expiringMs, otherMs] = this.#settings.selection ? [60_000, 600_000] : [5_000, 30_000];
    const longestMs = this.view.cleanupPolicy.includes('delete') ? expiringMs : otherMs;
    return Math.min(longestMs, Math.max(100, this.#ageMaxMs / 4));
  }

  get #ageMaxMs(): number {
    return this.#deleteRetentionMs / (this.#settings.selection ? 2 : 1);
  }

  /** The offset before which the entries reflect every record of the partition. */
  position(partition: number): number {
    return (this.#partitions[partition] as PartitionProgress).position;
  }

  /** Starts reading, and resolves at the end offsets that it finds, however much is written meanwhile. */
  async load(): Promise<void> {
    const { name, topicId } = this.view;
    this.#startOffsets = await this.#list('earliest', 'committed', this.ended);
    this.#partitions = this.#startOffsets.map(
      (start, partition) => new PartitionProgress(name, partition, start, 'earliest', topicId),
    );
    for (const progress of this.#partitions) {
      // A subscription to keys names the offsets that it waits for.
      progress.isHeldBack = this.#settings.selection !== undefined;
      this.#reader.add(progress);
    }
    void this.#read();
    await this.#catchUp('committed', this.ended);
    // During a long load, compaction may have removed a key's record in favor of one past those end offsets.
    await this.#catchUp('committed', this.ended);
    if (this.#settings.selection) await waitUntil(this.#waiters, () => this.#isAdmitted, this.ended);
    this.entries.finishLoad();
  }

  /**
   * Looks for changes to the topic, and reads to its end. With `committed`, that is before the oldest open transaction,
   * and with `uncommitted` it waits for the open transactions.
   */
  refresh(isolation: Isolation, signal: AbortSignal): Promise<void> {
    return this.#ifUnchanged(signal, async () => {
      const starts = await this.#list('earliest', isolation, signal);
      await this.#catchUp(isolation, signal);
      this.#dropDeleted(starts);
    });
  }

  /** Like `refresh`, for one partition, which it reads up to its high watermark. The others may be unavailable. */
  refreshPartition(partition: number, signal: AbortSignal): Promise<void> {
    return this.#ifUnchanged(signal, async () => {
      const [[start = 0], [end = 0]] = await Promise.all([
        this.#list('earliest', 'uncommitted', signal, [{ partition }]),
        this.#list('latest', 'uncommitted', signal, [{ partition }]),
      ]);
      this.#hurryTo(partition, end);
      await this.reach(partition, end, signal);
      this.#dropDeleted(this.#startOffsets.map((offset, index) => (index === partition ? start : offset)));
    });
  }

  /** Resolves when the partition has been read up to `offset`. */
  async reach(partition: number, offset: number, signal: AbortSignal): Promise<void> {
    const { timers } = this.#deps.ports;
    const timer = this.#settings.selection && timers.after(recordWaitMs, () => this.#hurryTo(partition, offset));
    try {
      await waitUntil(this.#waiters, () => this.position(partition) >= offset, signal);
    } finally {
      timer?.cancel();
    }
  }

  /** Call it after the first load. */
  warnIfUncompacted(): void {
    const { topic, maxBytes } = this.#settings;
    if (this.#receivedBytes < Math.max(wastefulBytes, wastefulRatio * (maxBytes - this.entries.spareBytes))) return;
    const read = `${Math.round(this.#receivedBytes / 2 ** 20)} MiB for ${this.entries.byId.size} keys`;
    console.warn(
      `fleetmq: the table of ${topic} read ${read}, mostly older values: to compact them sooner, set or lower the topic's max.compaction.lag.ms`,
    );
  }

  end(reason: DomainError): void {
    this.#ending.abort(reason);
    void this.#reader.close();
  }

  /** Runs `read`, unless the topic was recreated or has grown, which ends the scan. */
  async #ifUnchanged(signal: AbortSignal, read: () => Promise<void>): Promise<void> {
    const { name, topicId, partitions } = this.view;
    try {
      const view = await this.#deps.metadata.refresh(name, { signal });
      if (view.topicId !== topicId) throw topicReplaced(name);
      if (view.partitions.length > partitions.length) throw outdated(`partitions were added to ${name}`);
      this.#deleteRetentionMs = view.deleteRetentionMs;
      await read();
    } catch (thrown) {
      const error = toClientError(thrown);
      if (isOutdated(error)) this.end(error);
      throw error;
    }
  }

  async #catchUp(isolation: Isolation, signal: AbortSignal): Promise<void> {
    const askedAt = this.#now();
    const ends = await this.#list('latest', isolation, signal);
    for (const [partition, end] of ends.entries()) this.#hurryTo(partition, end);
    for (const [partition, end] of ends.entries()) await this.reach(partition, end, signal);
    if (askedAt.monotonicMs >= this.#freshAt.monotonicMs) this.#freshAt = askedAt;
  }

  #hurryTo(partition: number, offset: number): void {
    this.#reader.hurryTo(this.#partitions[partition] as PartitionProgress, offset);
  }

  #list(
    position: 'earliest' | 'latest',
    isolation: Isolation,
    signal: AbortSignal,
    partitions: readonly { readonly partition: number }[] = this.view.partitions,
  ): Promise<Offset[]> {
    const { topic, callTimeoutMs: timeoutMs } = this.#settings;
    const questions = partitions.map(({ partition }) => ({ topic, partition, position }));
    return findOffsets(this.#deps.metadata, this.#deps.clientId, questions, { timeoutMs, signal, isolation });
  }

  /** Uses the reader directly, because a consumer's loop does not see the position pass a transaction marker. */
  async #read(): Promise<void> {
    try {
      for (let batch = await this.#reader.next(); batch !== undefined; batch = await this.#reader.next()) {
        if (!this.ended.aborted) this.#apply(batch);
      }
    } catch (thrown) {
      this.end(toClientError(thrown));
    }
  }

  #apply({ buffered: { progress, endOffset, size }, records, erasure }: OpenedBatch<unknown, unknown>): void {
    this.#receivedBytes += size;
    const skipsOffsets = records.length < endOffset - progress.position;
    if (skipsOffsets && this.#ageMs() > this.#ageMaxMs) {
      const text = `reading ${this.view.name} took longer than its delete.retention.ms (${this.#deleteRetentionMs}), so deletions may have been missed: raise that setting`;
      throw outdated(text);
    }
    const changes = this.onChanges && [];
    for (const record of records) this.entries.apply(record, changes);
    if (erasure !== undefined) this.entries.erase(erasure, changes);
    progress.deliver(endOffset);
    if (changes !== undefined) this.onChanges?.(changes);
    this.#waiters.check();
  }

  /** Call it after catching up, because a batch that was already fetched would bring deleted keys back. */
  #dropDeleted(startOffsets: readonly number[]): void {
    if (startOffsets.every((start, partition) => start === this.#startOffsets[partition])) return;
    this.#startOffsets = startOffsets;
    const changes: TableChange<Key, Value>[] = [];
    this.entries.dropBefore(startOffsets, changes);
    this.onChanges?.(changes);
  }

  /** The monotonic clock stops while a laptop sleeps, and the wall clock can be set back. */
  #ageMs(): number {
    const { monotonicMs, wallMs } = this.#now();
    return Math.max(monotonicMs - this.#freshAt.monotonicMs, wallMs - this.#freshAt.wallMs);
  }

  #now(): Instant {
    const { clock } = this.#deps.ports;
    return { monotonicMs: clock.monotonicMs(), wallMs: clock.wallMs() };
  }
}

function outdated(message: string): DomainError {
  return new DomainError('OFFSET_OUT_OF_RANGE', message);
}

/** Whether a new scan may succeed where one has ended with this error. */
export function isOutdated(error: DomainError): boolean {
  return error.code === 'OFFSET_OUT_OF_RANGE' || isGone(error);
}
