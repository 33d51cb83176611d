/**
 * Runs a `HistoryCopy` for each partition that this broker leads and that has borrowed objects. The copies have their own
 * workers, so a slow source never keeps new records on the disks.
 */
import type { RemoteLog } from '@fleetmq/metadata';
import { Semaphore, type TopicId } from '@fleetmq/shared';
import type { LeaderState } from '../../domain/leader.ts';
import { borrowedSpans } from '../../domain/tiering/borrowing.ts';
import type { Replica } from '../partitions/replica.ts';
import { HistoryCopy, type HistoryCopyOptions } from './history-copy.ts';

export interface HistoryCopiesOptions extends Omit<HistoryCopyOptions, 'workers' | 'alter' | 'onCopied'> {
  readonly alter: (
    replica: Replica,
    leader: LeaderState,
    change: (remote: RemoteLog) => RemoteLog | undefined,
  ) => Promise<void>;
}

const workers = 3;

export class HistoryCopies {
  readonly #options: HistoryCopiesOptions;
  readonly #workers = new Semaphore(workers);
  readonly #copies = new Map<LeaderState, { readonly replica: Replica; readonly copy: HistoryCopy }>();
  readonly #stopping = new Set<Promise<void>>();

  constructor(options: HistoryCopiesOptions) {
    this.#options = options;
  }

  /** Returns undefined unless the replica leads, has borrowed objects, and its topic is open. */
  of(replica: Replica): HistoryCopy | undefined {
    const { leader } = replica.state;
    if (!leader?.servable || borrowedSpans(replica.remote).length === 0) return undefined;
    // Until then, the recent records need the store's bandwidth.
    if (this.#options.image.topicById(replica.topicId as TopicId)?.restoreId !== undefined) return undefined;
    const copy =
      this.#copies.get(leader)?.copy ??
      new HistoryCopy(replica, {
        ...this.#options,
        workers: this.#workers,
        alter: (change) => this.#options.alter(replica, leader, change),
        onCopied: () => this.#onCopied(),
      });
    this.#copies.set(leader, { replica, copy });
    return copy;
  }

  /** Forgets the copies that have ended. Call it periodically. */
  prune(): void {
    for (const [leader, { replica, copy }] of this.#copies) {
      if (replica.state.leader === leader && borrowedSpans(replica.remote).length > 0) continue;
      this.#copies.delete(leader);
      const stopped = copy.task.stop().finally(() => this.#stopping.delete(stopped));
      this.#stopping.add(stopped);
    }
  }

  /** Call it after the options' signal has aborted. */
  async stop(): Promise<void> {
    await Promise.all([...this.#stopping, ...Array.from(this.#copies.values(), ({ copy }) => copy.task.stop())]);
  }

  /** A partition that waits for its turn has not stalled. */
  #onCopied(): void {
    for (const { copy } of this.#copies.values()) copy.task.progressed();
  }
}
