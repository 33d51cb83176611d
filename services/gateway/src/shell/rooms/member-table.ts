/**
 * A gateway's copy of one membership table. It has only the rows of subjects that have called recently: each subject's rows are
 * looked up once in the brokers' index, and then follow the table's live feed.
 *
 * The copy is confirmed by asking the controllers' quorum for the latest metadata, then the leaders for their ends, and waiting until
 * the feeds have reached them. All callers share these rounds, so any number of denials costs a few calls a second.
 */
import { IsolationLevel } from '@fleetmq/gen/client/consumer';
import type { TopicImage } from '@fleetmq/metadata';
import { assert, DomainError, type Logger, SupervisedTask, type Timer, Waiters } from '@fleetmq/shared';
import { cacheAgeMaxMs } from '../../domain/cache-age.ts';
import type { KeyedRecord } from '../../domain/keys/block.ts';
import { type Row, SubjectRows } from '../../domain/keys/subject-rows.ts';
import type { LookupRange } from '../../wire/key-lookup.ts';
import { isTombstone } from '../../wire/keys.ts';
import { findRanges, type Log } from '../follow/log-reads.ts';
import type { KeyFeed, Subscriber } from '../keys/key-feed.ts';
import type { KeyFeeds } from '../keys/key-feeds.ts';

export interface MemberTableDeps {
  readonly keys: KeyFeeds;
  readonly logger: Logger;
}

interface Subject {
  readonly rows: SubjectRows;
  readonly loading: Promise<void>;
  readonly unsubscribe: () => void;
}

interface Watch {
  readonly rows: readonly Row[];
  readonly onLapse: () => void;
}

/** The time between two confirmations while a caller waits for one, and otherwise. */
const roundMs = { wanted: 200, idle: 1_000 };
const catchUpMs = 5_000;
/** However briefly a table keeps its tombstones, the usual time between two rounds does not close its copy. */
const gapAllowedMs = 3 * roundMs.idle;

export class MemberTable {
  readonly image: TopicImage;
  /** Every write that was acknowledged before this monotonic time is in the copy. */
  confirmedAtMs = Number.NEGATIVE_INFINITY;
  /** Checked after each confirmation, lookup and change of a row. */
  readonly waiters = new Waiters();
  readonly #keys: KeyFeeds;
  readonly #logs: readonly Log[];
  readonly #openedAfter: string;
  readonly #task: SupervisedTask;
  readonly #timer: Timer;
  readonly #closing = new AbortController();
  readonly #unsubscribe: () => void;
  /** By the prefix of their rows, least recently used first. */
  readonly #subjects = new Map<string, Subject>();
  readonly #watches = new Set<Watch>();
  #starts: readonly number[] = [];
  #roundAtMs = Number.NEGATIVE_INFINITY;

  /** Throws LIMIT_EXCEEDED. */
  constructor({ keys, logger }: MemberTableDeps, image: TopicImage) {
    const { clock, timers } = keys.upstreams;
    const { name: topic, topicId, partitionCount: length } = image;
    this.image = image;
    this.#keys = keys;
    this.#logs = Array.from({ length }, (_, partition) => ({ topic, topicId, partition }));
    this.#openedAfter = this.#uncleanEpochs();
    // A feed that skips records may have skipped a removal.
    const onRestart = (partition: number): void => {
      if (this.#feedOf(partition).tail !== undefined) this.close();
    };
    this.#unsubscribe = this.#subscribe({ selection: { keys: new Set(), prefixes: [] }, onRecord() {}, onRestart });
    const options = {
      name: `confirming the memberships in ${topic}`,
      clock,
      logger,
      backoff: { baseMs: 200, maxMs: 1_000 },
    };
    this.#task = new SupervisedTask(options, () => this.#confirm());
    this.#timer = timers.every(roundMs.wanted, () => {
      if (this.waiters.size > 0 || clock.monotonicMs() - this.#roundAtMs >= roundMs.idle) this.#task.tick();
    });
    this.#task.tick();
  }

  get isClosed(): boolean {
    return this.#closing.signal.aborted;
  }

  get isWatched(): boolean {
    return this.#watches.size > 0;
  }

  /** Why the last confirmation failed. */
  get problem(): string | undefined {
    return this.#task.problem;
  }

  /** Whether the table is gone, has partitions without a feed, or may have lost records in an unclean election. */
  hasChanged(): boolean {
    const now = this.#keys.upstreams.image.topicByName(this.image.name);
    if (now?.topicId !== this.image.topicId || now.partitionCount !== this.image.partitionCount) return true;
    return this.#uncleanEpochs() !== this.#openedAfter;
  }

  /** Resolves when the subject's rows are in the copy. The table must have been confirmed, so that its feeds are running. */
  load(prefix: string): Promise<void> {
    assert(this.confirmedAtMs > Number.NEGATIVE_INFINITY, 'a lookup must not end before the feeds begin');
    const subject = this.#subjects.get(prefix) ?? this.#addSubject(prefix);
    this.#subjects.delete(prefix);
    this.#subjects.set(prefix, subject);
    return subject.loading;
  }

  /** Undefined if they are not in the copy. The result is valid until the next `await`. */
  rowsOf(prefix: string): ((key: string) => Row | undefined) | undefined {
    const rows = this.#subjects.get(prefix)?.rows;
    return rows?.isLoaded ? (key) => rows.find(prefix + key, (partition) => this.#startOf(partition)) : undefined;
  }

  /** Calls `onLapse` when one of these rows may no longer exist. Returns the function that ends the watch. */
  watch(rows: readonly Row[], onLapse: () => void): () => void {
    const watch = { rows, onLapse };
    const unsubscribe = this.#subscribe({
      selection: { keys: new Set(rows.map(({ key }) => key)), prefixes: [] },
      onRecord(partition, record) {
        if (rowOf(partition, record).isRemoved) onLapse();
      },
    });
    this.#watches.add(watch);
    return () => {
      this.#watches.delete(watch);
      unsubscribe();
    };
  }

  lapseAll(): void {
    for (const { onLapse } of this.#watches) onLapse();
  }

  /** Forgets the least recently used subjects until at most this many rows are left. Returns whether it had to. */
  shrinkTo(rowsMax: number): boolean {
    // A subject without rows takes about as much memory as ten.
    const sizeOf = ({ rows }: Subject): number => 10 + rows.size;
    let count = [...this.#subjects.values()].reduce((sum, subject) => sum + sizeOf(subject), 0);
    const isOver = count > rowsMax;
    for (const [prefix, subject] of this.#subjects) {
      if (count <= rowsMax) break;
      if (!subject.rows.isLoaded) continue;
      count -= sizeOf(subject);
      this.#forget(prefix);
    }
    return isOver;
  }

  close(): void {
    if (this.isClosed) return;
    this.#closing.abort(new DomainError('NOT_AVAILABLE', `the table ${this.image.name} has to be read again`));
    this.#timer.cancel();
    void this.#task.stop();
    this.#unsubscribe();
    for (const prefix of this.#subjects.keys()) this.#forget(prefix);
    this.lapseAll();
    this.waiters.check();
  }

  #uncleanEpochs(): string {
    const { image } = this.#keys.upstreams;
    return this.#logs.map((log) => image.partition(log.topicId, log.partition)?.uncleanElection?.leaderEpoch).join();
  }

  #subscribe(subscriber: Subscriber): () => void {
    const partitions = this.#logs.map(({ partition }) => partition);
    return this.#keys.subscribe(this.image, partitions, subscriber, false);
  }

  #feedOf(partition: number): KeyFeed {
    const feed = this.#keys.feedOf({ topicId: this.image.topicId, partition });
    assert(feed !== undefined, 'an open table keeps its feeds');
    return feed;
  }

  #startOf(partition: number): number {
    return this.#starts[partition] ?? 0;
  }

  #addSubject(prefix: string): Subject {
    const rows = new SubjectRows();
    const selection = { keys: new Set<string>(), prefixes: [prefix] };
    const onRecord = (partition: number, record: KeyedRecord): void => {
      rows.follow(rowOf(partition, record), record.erased);
      this.waiters.check();
    };
    const unsubscribe = this.#subscribe({ selection, onRecord });
    const loading = this.#lookUp(selection, rows).catch((error: unknown) => {
      this.#forget(prefix);
      throw error;
    });
    return { rows, loading, unsubscribe };
  }

  #forget(prefix: string): void {
    this.#subjects.get(prefix)?.unsubscribe();
    this.#subjects.delete(prefix);
  }

  async #lookUp(selection: Subscriber['selection'], into: SubjectRows): Promise<void> {
    const { name: topic, topicId } = this.image;
    const lookup = { topic, topicId, selection, order: 'newest-per-key', limit: 1 } as const;
    const followedFrom = this.#logs.map(({ partition }) => this.#feedOf(partition).tail?.to ?? 0);
    const rows: Row[] = [];
    const ends = new Map<number, number>();
    for (let open: readonly LookupRange[] = this.#logs; open.length > 0;) {
      const results = await this.#keys.lookups.lookUp(lookup, open, this.#closing.signal);
      open = open.flatMap((range, index): LookupRange[] => {
        const { partition } = range;
        const found = results[index];
        if (found === undefined) return [range];
        if (found instanceof Error) throw found;
        if (found.end < (followedFrom[partition] as number))
          throw new DomainError('NOT_AVAILABLE', 'the new leader is still catching up');
        ends.set(partition, found.end);
        for (const record of found.records) rows.push(rowOf(partition, record));
        return found.continuation === undefined ? [] : [{ partition, to: found.end, continuation: found.continuation }];
      });
    }
    into.load(rows, ends);
  }

  async #confirm(): Promise<void> {
    const { upstreams } = this.#keys;
    const { signal } = this.#closing;
    const startedAtMs = upstreams.clock.monotonicMs();
    this.#roundAtMs = startedAtMs;
    // A leader that has been replaced without knowing it would still report its end.
    if (!(await upstreams.reachLatest())) throw new DomainError('NOT_AVAILABLE', 'it cannot reach the controllers');
    signal.throwIfAborted();
    // An open transaction holds back later removals, so the copy has to reach the high watermark.
    const ranges = await findRanges(upstreams, this.#logs, signal, IsolationLevel.READ_UNCOMMITTED);
    this.#expire(ranges.map(({ start }) => start));
    for (const [partition, { end }] of ranges.entries()) {
      signal.throwIfAborted();
      const feed = this.#feedOf(partition);
      while ((feed.tail?.to ?? -1) < end) {
        const leftMs = startedAtMs + catchUpMs - upstreams.clock.monotonicMs();
        if (leftMs <= 0) throw new DomainError('NOT_AVAILABLE', behind(feed));
        await upstreams.pause(leftMs, signal, (wake) => {
          feed.waiters.add(wake);
          return () => feed.waiters.delete(wake);
        });
        signal.throwIfAborted();
      }
    }
    if (this.#mayHaveMissedTombstones()) return this.close();
    this.confirmedAtMs = startedAtMs;
    this.waiters.check();
  }

  /** A feed that has been behind for long enough continues without the tombstones that compaction has removed meanwhile. */
  #mayHaveMissedTombstones(): boolean {
    const { clock, image } = this.#keys.upstreams;
    const gapMaxMs = Math.max(gapAllowedMs, cacheAgeMaxMs(image, this.image.name));
    return this.#subjects.size > 0 && clock.monotonicMs() - this.confirmedAtMs > gapMaxMs;
  }

  #expire(starts: readonly number[]): void {
    if (starts.every((start, partition) => start === this.#starts[partition])) return;
    this.#starts = starts;
    for (const { rows, onLapse } of this.#watches) {
      if (rows.some(({ partition, offset }) => offset < this.#startOf(partition))) onLapse();
    }
  }
}

/** An erasure marker counts as a removal. */
function rowOf(partition: number, { key, offset, appendTimeMs, encoded, erased }: KeyedRecord): Row {
  return { key, partition, offset, appendTimeMs, isRemoved: erased !== undefined || isTombstone(encoded) };
}

function behind({ log, failure }: KeyFeed): string {
  return `partition ${log.partition} cannot be read to its end: ${failure?.message ?? 'a transaction may be open in it'}`;
}
