/**
 * Copies in passes. A pass looks at every partition's extent in Kafka, and fetches from each leader until its partitions have
 * reached those ends or its time is up. A transient failure stops only the partitions that it affects, until the next pass.
 *
 * Memory does not depend on the number of partitions or brokers: a few leaders are read at a time, each with one fetch
 * response and a limited number of bytes on their way to FleetMQ.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { CopiedRange, FetchedRecords } from '@fleetmq/kafka';
import { DomainError, mapConcurrently } from '@fleetmq/shared';
import { findEndGaps, type StalledRead } from './end-gaps.ts';
import { isTransient } from './failures.ts';
import type { Extent, KafkaSource } from './kafka-source.ts';
import { noteGarbage } from './memory.ts';

/** What a pass needs of a partition's copy. `PartitionCopy` describes the members. */
export interface Copy extends StalledRead {
  readonly name: string;
  readonly verifiedOffset: number;
  readonly isBehind: boolean;
  readonly isComparingTail?: boolean;
  invalidate(): void;
  sync(): Promise<void>;
  follow(extent: Extent, atMs: number): Promise<void>;
  read(fetched: FetchedRecords): AsyncIterable<CopiedRange>;
  readGap(): Iterable<CopiedRange>;
  store(range: CopiedRange): Promise<void>;
}

type Source = Pick<KafkaSource, 'extents' | 'fetch' | 'offsetsAt'>;

export interface PassResult {
  readonly hasProgressed: boolean;
  readonly problem: DomainError | undefined;
}

export const concurrentCalls = 16;
const concurrentLeaders = 3;
const partitionsPerFetch = 256;
const tailFetchBytes = 16 * 1024;
const inFlightBytesMax = 6 * 1024 * 1024;
const passMs = 5_000;
/** Tiered storage and quotas cause empty responses too, so a few prove nothing. */
const emptyFetchesMax = 4;
const gapPauseMs = 3_000;

/** Rejects with the first failure that is not transient, once the calls in flight have ended. */
export async function copyPass(source: Source, copies: readonly Copy[], signal: AbortSignal): Promise<PassResult> {
  const pass = new Pass(source, signal);
  const byLeader = [...Map.groupBy(copies, ({ source }) => source.leaderId)];
  await mapConcurrently(copies, concurrentCalls, (copy) => pass.attempt([copy], () => copy.sync()));
  await Promise.all(byLeader.map(([leaderId, led]) => pass.attempt(led, () => pass.look(leaderId, led))));
  await mapConcurrently(byLeader, concurrentLeaders, ([leaderId, led]) =>
    pass.attempt(led, () => pass.copy(leaderId, led)),
  );
  signal.throwIfAborted();
  if (pass.failure !== undefined) throw pass.failure;
  return pass;
}

class Pass implements PassResult {
  hasProgressed = false;
  problem: DomainError | undefined;
  failure: unknown;
  readonly #source: Source;
  readonly #signal: AbortSignal;

  constructor(source: Source, signal: AbortSignal) {
    this.#source = source;
    this.#signal = signal;
  }

  async attempt(affected: readonly Copy[], work: () => Promise<void>): Promise<void> {
    try {
      if (!this.#isOver) await work();
    } catch (error) {
      this.#fail(affected, error);
    }
  }

  async look(leaderId: number, copies: readonly Copy[]): Promise<void> {
    if (leaderId < 0) throw new DomainError('NOT_AVAILABLE', `${copies[0]?.name} has no leader in Kafka`);
    const atMs = Date.now();
    const extents = await this.#source.extents(
      leaderId,
      copies.map(({ source }) => source),
    );
    await mapConcurrently([...extents.entries()], concurrentCalls, async ([index, extent]) => {
      const copy = copies[index] as Copy;
      if (extent instanceof DomainError) this.#fail([copy], extent);
      else await this.attempt([copy], () => copy.follow(extent, atMs));
    });
  }

  async copy(leaderId: number, copies: readonly Copy[]): Promise<void> {
    const deadlineMs = performance.now() + passMs;
    const window = new StoreWindow();
    let queue = copies.filter(({ isBehind }) => isBehind);
    try {
      for (let emptyFetches = 0; queue.length > 0 && performance.now() < deadlineMs && !this.#isOver;) {
        const wanted = queue.slice(0, partitionsPerFetch);
        const served = await this.#fetch(leaderId, wanted, window);
        emptyFetches = served.size > 0 ? 0 : emptyFetches + 1;
        // The partitions take turns, so that they share the writes among FleetMQ's brokers.
        queue = [...queue.filter((each) => !served.has(each)), ...served].filter(({ isBehind }) => isBehind);
        if (emptyFetches < emptyFetchesMax) continue;
        await window.drain();
        await this.#crossEndGaps(
          leaderId,
          wanted.filter(({ isBehind }) => isBehind),
        );
        return;
      }
    } finally {
      await window.drain();
    }
  }

  /** Takes partitions for which Kafka returns nothing. Those that may have more records fail for this pass. */
  async #crossEndGaps(leaderId: number, stalled: readonly Copy[]): Promise<void> {
    if (stalled.length === 0) return;
    await sleep(gapPauseMs, undefined, { signal: this.#signal });
    const gaps = await findEndGaps(this.#source, leaderId, stalled);
    await mapConcurrently(stalled, concurrentCalls, (copy) =>
      this.attempt([copy], async () => {
        if (!gaps.includes(copy))
          throw new DomainError(
            'NOT_AVAILABLE',
            `Kafka returns no records for ${copy.name} at offset ${copy.position}`,
          );
        for (const range of copy.readGap()) await this.#store(copy, range);
      }),
    );
  }

  /** Returns the partitions that have advanced. Their ranges may still be in the window. */
  async #fetch(leaderId: number, copies: readonly Copy[], window: StoreWindow): Promise<Set<Copy>> {
    const wanted = copies.map(({ source, position, isComparingTail }) => ({
      ...source,
      offset: position,
      maxBytes: isComparingTail ? tailFetchBytes : undefined,
    }));
    const served = new Set<Copy>();
    for (const [index, fetched] of (await this.#source.fetch(leaderId, wanted)).entries()) {
      const copy = copies[index] as Copy;
      if (fetched instanceof DomainError) this.#fail([copy], fetched);
      else if (fetched.records?.length) {
        for await (const range of copy.read(fetched)) {
          if (this.#isOver) return served;
          served.add(copy);
          noteGarbage(range.plainBytes);
          await window.add(copy, range, () => this.attempt([copy], () => this.#store(copy, range)));
        }
      }
    }
    return served;
  }

  async #store(copy: Copy, range: CopiedRange): Promise<void> {
    const before = copy.verifiedOffset;
    await copy.store(range);
    if (copy.verifiedOffset > before) this.hasProgressed = true;
  }

  get #isOver(): boolean {
    return this.failure !== undefined || this.#signal.aborted;
  }

  #fail(affected: readonly Copy[], error: unknown): void {
    for (const copy of affected) copy.invalidate();
    if (isTransient(error)) this.problem = error;
    else this.failure ??= error;
  }
}

/** Runs each partition's stores in order, while the next records are fetched and converted. */
class StoreWindow {
  readonly #stores: { readonly bytes: number; readonly done: Promise<void> }[] = [];
  readonly #lastOf = new Map<Copy, Promise<void>>();
  #bytes = 0;

  /** Resolves when there is room for more. `store` must not reject. */
  async add(copy: Copy, { batches }: CopiedRange, store: () => Promise<void>): Promise<void> {
    const bytes = batches.reduce((sum, { records }) => sum + records.length, 0);
    const done = (this.#lastOf.get(copy) ?? Promise.resolve()).then(store);
    this.#lastOf.set(copy, done);
    this.#stores.push({ bytes, done });
    this.#bytes += bytes;
    while (this.#bytes > inFlightBytesMax || this.#stores.length > concurrentCalls) await this.#awaitOldest();
  }

  async drain(): Promise<void> {
    while (this.#stores.length > 0) await this.#awaitOldest();
  }

  async #awaitOldest(): Promise<void> {
    const oldest = this.#stores.shift();
    this.#bytes -= oldest?.bytes ?? 0;
    await oldest?.done;
  }
}
