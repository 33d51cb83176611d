/**
 * Keeps the key indexes of this broker's replicas, and runs their background work. A partition gets an index with its
 * first lookup, and followers learn of that from the leader's messages. While the indexed logs grow quickly, the work
 * takes a small share of the time and falls behind. A lookup indexes what it needs itself.
 */
import { hasKeyIndex, KeyIndex, KeyIndexResources } from '@fleetmq/log';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import {
  type Checksum,
  type Disk,
  isDomainError,
  type MemoryBudget,
  pause,
  SupervisedTask,
  type Supervision,
  type Timer,
  type Timers,
} from '@fleetmq/shared';
import type { Counter } from '@fleetmq/shared/node';
import { scaleToMemory } from '@fleetmq/shared/runtime/memory-limit';
import type { DiskHeadroom } from '../disk-headroom.ts';
import { folderOf, pathOfLog } from '../partitions/log-folders.ts';
import type { Replica } from '../partitions/replica.ts';
import type { RemoteReader } from '../tiering/remote-reader.ts';
import { indexSource } from './index-source.ts';

export interface KeyIndexesOptions extends Supervision {
  readonly disk: Disk;
  readonly checksum: Checksum;
  readonly timers: Timers;
  readonly metrics: { readonly keyIndexedBytes: Counter };
  readonly headroom: Pick<DiskHeadroom, 'admit'>;
  readonly remoteReader: RemoteReader;
  readonly memoryBudget: MemoryBudget;
}

/** Returns whether the index has more of this work. */
type Step = (index: KeyIndex, pace: () => Promise<void>) => Promise<boolean>;

const tickMs = 500;
/** The indexed logs are under a bulk load if they grow by one of these amounts in a tick. */
const bulkBytes = 2 * 1024 * 1024;
const bulkRecords = 25_000;
/** During a bulk load, a task pauses for this many times as long as it has worked. */
const bulkPauseRatio = 19;

export class KeyIndexes {
  readonly #options: KeyIndexesOptions;
  readonly #resources: KeyIndexResources;
  readonly #indexes = new Map<Replica, KeyIndex>();
  readonly #tasks: readonly SupervisedTask[];
  readonly #sizes = new WeakMap<KeyIndex, { readonly sizeBytes: number; readonly endOffset: number }>();
  readonly #stopped = new AbortController();
  #ticker: Timer | undefined;
  #isBulkLoading = false;

  constructor(options: KeyIndexesOptions) {
    const { disk, checksum, logger, timers, headroom, metrics } = options;
    const admitWrite = (bytes: number): void => headroom.admit('producer', bytes);
    const onScanned = (bytes: number): void => metrics.keyIndexedBytes.add(bytes);
    const memoryBytes = scaleToMemory(32, 8) * 1024 * 1024;
    this.#options = options;
    this.#resources = new KeyIndexResources(
      { disk, checksum, logger, timers, codecs: nodeCodecs, admitWrite, onScanned },
      { cacheBytes: memoryBytes, unwrittenBytes: memoryBytes },
    );
    options.memoryBudget.join('key-index-cache', {
      bytesMax: memoryBytes,
      cachedBytes: () => this.#resources.cachedBytes,
      shrinkCache: (bytesMax) => this.#resources.shrinkCache(bytesMax),
    });
    // Neither a long merge nor a slow store may hold up the indexing of new records.
    this.#tasks = [
      this.#task('key indexing', (index) => index.catchUp('local')),
      this.#task('key indexing of tiered records', (index) => index.catchUp('remote')),
      this.#task('key index merging', (index, pace) => index.merge(pace)),
    ];
  }

  get memoryBytes(): number {
    return this.#resources.memoryBytes;
  }

  sum(measure: (index: KeyIndex) => number): number {
    return [...this.#indexes.values()].reduce((sum, index) => sum + measure(index), 0);
  }

  /** Returns the replica's index, and creates it if there is none. Throws unless the log is open. */
  of(replica: Replica): KeyIndex {
    const log = replica.openLog();
    const known = this.#indexes.get(replica);
    if (known !== undefined) return known;
    const source = indexSource(replica, log, this.#options);
    const index = new KeyIndex(source, pathOfLog(folderOf(replica)), this.#resources);
    this.#indexes.set(replica, index);
    if (!this.#stopped.signal.aborted) this.#ticker ??= this.#options.timers.every(tickMs, () => this.#tick());
    replica.onReadByKey();
    return index;
  }

  /** Resumes the index that a log had before it was opened. If that fails, the next lookup does it. */
  async restore(replica: Replica): Promise<void> {
    try {
      if (await hasKeyIndex(this.#options.disk, pathOfLog(folderOf(replica)))) this.of(replica);
    } catch (error) {
      if (!isDomainError(error)) throw error;
      this.#options.logger.warn({ partition: replica.name, reason: error.message }, 'could not open the key index');
    }
  }

  /** Call this once the log is detached, and before its directory is moved or removed. */
  async close(replica: Replica): Promise<void> {
    const index = this.#indexes.get(replica);
    this.#indexes.delete(replica);
    await index?.close();
  }

  /** Ends the background work. A scan or merge that is running ends when its index is closed. */
  stop(): void {
    this.#stopped.abort();
    this.#ticker?.cancel();
  }

  #tick(): void {
    let bytes = 0;
    let records = 0;
    for (const index of this.#indexes.values()) {
      const { sizeBytes, endOffset } = index.source.log;
      const before = this.#sizes.get(index) ?? { sizeBytes, endOffset };
      bytes += Math.max(0, sizeBytes - before.sizeBytes);
      records += Math.max(0, endOffset - before.endOffset);
      this.#sizes.set(index, { sizeBytes, endOffset });
    }
    this.#isBulkLoading = bytes >= bulkBytes || records >= bulkRecords;
    for (const task of this.#tasks) task.tick();
    if (this.#indexes.size > 0) return;
    this.#ticker?.cancel();
    this.#ticker = undefined;
  }

  #task(name: string, step: Step): SupervisedTask {
    const task: SupervisedTask = new SupervisedTask({ ...this.#options, name, signal: this.#stopped.signal }, () =>
      this.#round(task, step),
    );
    return task;
  }

  /** The indexes take turns, until none has more work. One that fails is left to the next round. */
  async #round(task: SupervisedTask, step: Step): Promise<void> {
    const pace = this.#pacer(task);
    const failed = new Set<Replica>();
    let failure: unknown;
    for (let hasMore = true; hasMore && !task.isStopped;) {
      hasMore = false;
      const replicas = [...this.#indexes.keys()].filter((replica) => !failed.has(replica));
      const turns = task.forEach(replicas, async (replica) => {
        const index = this.#indexes.get(replica);
        if (index === undefined || replica.failure !== undefined) return;
        try {
          if (await step(index, pace)) hasMore = true;
        } catch (error) {
          if (isDomainError(error) && !this.#indexes.has(replica)) return;
          failed.add(replica);
          throw error;
        }
        await pace();
      });
      await turns.catch((error: unknown) => {
        if (!isDomainError(error)) throw error;
        failure ??= error;
      });
    }
    if (failure !== undefined) throw failure;
  }

  /** Returns a function that pauses in proportion to the time since its last pause, for as long as a bulk load lasts. */
  #pacer(task: SupervisedTask): () => Promise<void> {
    const { clock, timers } = this.#options;
    let workingSinceMs = clock.monotonicMs();
    return async () => {
      const nowMs = clock.monotonicMs();
      const resumeAtMs = nowMs + (nowMs - workingSinceMs) * bulkPauseRatio;
      if (this.#isBulkLoading && resumeAtMs < nowMs + tickMs / 10) return;
      while (this.#isBulkLoading && !task.isStopped && clock.monotonicMs() < resumeAtMs) {
        task.progressed();
        await pause(timers, Math.min(tickMs, resumeAtMs - clock.monotonicMs()), this.#stopped.signal);
      }
      task.progressed();
      workingSinceMs = clock.monotonicMs();
    };
  }
}
