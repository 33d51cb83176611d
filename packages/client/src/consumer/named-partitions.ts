/**
 * The partitions of a consumer without a group: either every partition of the named topics, including those added
 * later, or an explicit assignment. If `until` names an end, each partition gets an end offset.
 */
import { decodeHistoryCursor, formatTopicPartition, isHistoryCursor, type Offset, type Timer } from '@fleetmq/shared';
import { cancelled, toClientError } from '../rpc/errors.ts';
import { keepOpening, unavailableMsDefault } from '../rpc/outages.ts';
import { cutIn } from './cut.ts';
import { findLast, isLast, selectsNothing } from './keys.ts';
import type { ConsumerDeps, ConsumerOptions } from './options.ts';
import { type Assignment, originOf, resolveAssignment } from './plan.ts';
import { PartitionProgress, type Until } from './progress.ts';
import type { PartitionSource, RecordReader } from './reader.ts';
import { startByLeader } from './start-by-leader.ts';

export class NamedPartitions<Key, Value> implements PartitionSource {
  isHistoryPartial = false;
  readonly #options: ConsumerOptions<Key, Value>;
  readonly #deps: ConsumerDeps;
  readonly #reader: RecordReader<Key, Value>;
  readonly #discoverMs: number;
  #discovery: Timer | undefined;
  #isDiscovering = false;
  #partitionCount = 0;
  readonly #endTimers: Timer[] = [];

  constructor(options: ConsumerOptions<Key, Value>, deps: ConsumerDeps, reader: RecordReader<Key, Value>) {
    this.#discoverMs = options.discoverMs ?? 30_000;
    this.#options = options;
    this.#deps = deps;
    this.#reader = reader;
  }

  async start(): Promise<void> {
    const { until, unavailableTimeoutMs, requestTimeoutMs } = this.#options;
    const reader = this.#reader;
    const { signal } = reader;
    const isOpenEnded = until === undefined || (typeof until === 'object' && 'count' in until);
    const open = <Result>(wanted: AbortSignal, step: () => Promise<Result>): Promise<Result> =>
      isOpenEnded ? keepOpening(this.#deps.ports, unavailableTimeoutMs ?? requestTimeoutMs, wanted, step) : step();
    const assignment = await open(signal, async () => this.#withLast(await this.#assign(), isOpenEnded));
    reader.isEmpty = !isOpenEnded && selectsNothing(reader.selection);
    reader.expect(assignment);
    await startByLeader(this.#deps.metadata, assignment, {
      signal,
      retryMs: isOpenEnded ? (unavailableTimeoutMs ?? unavailableMsDefault) : 0,
      lookUp: (entries, wanted) => open(wanted, () => this.#lookUp(entries, wanted)),
      start: (made, isPartial) => {
        reader.expectsMore = () => isPartial;
        for (const progress of made) reader.add(progress);
        reader.noteEnds(made);
        if (isPartial) reader.partlyStarted.resolve();
        if (until instanceof Date)
          this.#endAt(
            until,
            made.filter(({ end }) => end === undefined),
          );
      },
    }).catch((error: unknown) => {
      reader.fail(toClientError(error));
      throw error;
    });
    if (signal.aborted) throw cancelled(signal.reason);
    if (this.#options.assignment !== undefined || !isOpenEnded) return;
    reader.onPartitionCount = (count) => {
      if (count > [...reader.partitions].length) void this.#discover();
    };
    if (reader.selection === undefined)
      this.#discovery = this.#deps.ports.timers.every(this.#discoverMs, () => void this.#discover());
  }

  close(): Promise<void> {
    this.#discovery?.cancel();
    for (const timer of this.#endTimers) timer.cancel();
    return Promise.resolve();
  }

  async #assign(): Promise<Assignment[]> {
    const entries = await resolveAssignment(this.#deps.metadata, this.#options, this.#reader.bounds());
    return selectsNothing(this.#reader.selection) ? [] : entries;
  }

  /** An open-ended consumer does not wait for offline partitions. They get their own last records when they return. */
  async #withLast(entries: Assignment[], isOpenEnded: boolean): Promise<Assignment[]> {
    const { from, assignment } = this.#options;
    if (!isLast(from)) return entries;
    this.#partitionCount = entries.length;
    const marked = entries.map((entry, index) => ({
      ...entry,
      wantsLast: (assignment?.[index]?.from ?? undefined) === undefined,
    }));
    const wanted = marked.filter(({ wantsLast }) => wantsLast);
    const online = wanted.filter((entry) => this.#deps.metadata.leaderOf(entry) !== 0);
    const searched = isOpenEnded && online.length > 0 ? online : wanted;
    this.isHistoryPartial = searched.length < wanted.length;
    return await this.#findLast(marked, searched);
  }

  /** Returns the entries, in which those that were searched have their offsets. */
  async #findLast(entries: readonly Assignment[], searched: Assignment[], signal?: AbortSignal): Promise<Assignment[]> {
    const { from, until } = this.#options;
    if (!isLast(from) || searched.length === 0) return [...entries];
    const ends = await this.#endsOfLast(searched);
    const wanted = { count: from.last, selection: this.#reader.selection, ends };
    const bounds = this.#reader.bounds({ signal });
    const { starts, isPartial } = await findLast(this.#deps, searched, wanted, bounds);
    this.isHistoryPartial ||= isPartial;
    // An offset can have only one meaning for a single partition, so that consumer waits for it.
    const endsEarly = typeof until === 'number' && this.#partitionCount > 1;
    const endOf = new Map(endsEarly ? searched.map((entry, index) => [entry, ends[index]]) : []);
    return entries.map((entry) =>
      starts.has(entry) ? { ...entry, wantsLast: false, start: starts.get(entry), end: endOf.get(entry) } : entry,
    );
  }

  /** Returns where the search for the last records starts. One of several partitions may never reach an offset in `until`. */
  async #endsOfLast(entries: readonly Assignment[]): Promise<number[]> {
    const { until } = this.#options;
    const resolve = async (position: Date | 'latest') =>
      (await this.#reader.resolveCuts(entries.map((entry) => ({ ...entry, position })))).map(({ end }) => end);
    if (typeof until === 'number') return (await resolve('latest')).map((end) => Math.min(end, until));
    return until instanceof Date ? resolve(until) : [];
  }

  async #lookUp(asked: readonly Assignment[], signal: AbortSignal): Promise<PartitionProgress[]> {
    const late = asked.filter(({ wantsLast }) => wantsLast);
    const entries = await this.#findLast(asked, late, signal);
    const places = entries.map((entry) => ({ ...entry, position: entry.start ?? entry.from }));
    const starts = await this.#reader.resolveCuts(places, { signal });
    const made = entries.map(
      ({ topic, topicId, partition, from }, index) =>
        new PartitionProgress(topic, partition, starts[index]?.start as Offset, originOf(from), topicId),
    );
    const { from, until } = this.#options;
    const cursor = isHistoryCursor(from) ? decodeHistoryCursor(from) : undefined;
    for (const [index, progress] of made.entries()) {
      const isAtCursor = cursor?.offsets[progress.partition] === progress.position;
      progress.startCut = isAtCursor ? cutIn(cursor, progress.partition) : starts[index];
    }
    if (until !== undefined && this.#delayMs(until) <= 0) await this.#setEnds(made, until, signal);
    for (const [index, progress] of made.entries()) progress.end = entries[index]?.end ?? progress.end;
    return made;
  }

  #delayMs(until: Until): number {
    return until instanceof Date ? until.getTime() - this.#deps.ports.clock.wallMs() : 0;
  }

  /** The end offsets for a future time are resolved at that time. Every record that arrives earlier is wanted. */
  #endAt(until: Date, made: readonly PartitionProgress[]): void {
    if (made.length === 0) return;
    const delayMs = Math.min(this.#delayMs(until), 2 ** 31 - 1);
    if (delayMs > 0) this.#endTimers.push(this.#deps.ports.timers.after(delayMs, () => this.#endAt(until, made)));
    else void this.#setEndsLater(made, until);
  }

  async #setEnds(made: readonly PartitionProgress[], until: Until, signal?: AbortSignal): Promise<void> {
    if (typeof until === 'object' && 'count' in until) return;
    const position = until === 'end' ? 'latest' : until;
    const ends = await this.#reader.resolveCuts(
      made.map(({ topic, partition }) => ({ topic, partition, position })),
      { signal },
    );
    made.forEach((progress, index) => {
      progress.endCut = ends[index];
      progress.end = progress.endCut?.end;
    });
  }

  async #setEndsLater(made: readonly PartitionProgress[], until: Until): Promise<void> {
    try {
      await this.#setEnds(made, until);
      for (const progress of made) this.#reader.hurryTo(progress, progress.end ?? 0);
      this.#reader.noteEnds(made);
    } catch (error) {
      this.#reader.fail(toClientError(error));
    }
  }

  /** Finds newly added partitions. All their records are newer than the consumer, so they are read in full. */
  async #discover(): Promise<void> {
    // The previous round may still be waiting for the new partitions to get leaders.
    if (this.#isDiscovering) return;
    this.#isDiscovering = true;
    try {
      const known = new Set([...this.#reader.partitions].map(nameOf));
      const added = (await this.#assign()).filter((entry) => !known.has(nameOf(entry)));
      const starts = await this.#reader.resolve(added.map((entry) => ({ ...entry, position: 'earliest' as const })));
      added.forEach(({ topic, topicId, partition }, index) => {
        this.#reader.add(new PartitionProgress(topic, partition, starts[index] as Offset, 'earliest', topicId));
      });
    } catch {
      // The next round retries. Partitions that are already being read report their own errors.
    } finally {
      this.#isDiscovering = false;
    }
  }
}

function nameOf({ topic, partition }: { readonly topic: string; readonly partition: number }): string {
  return formatTopicPartition(topic, partition);
}
