/**
 * Tracks which partitions of a subscription need to be read, so that a response costs as much as the partitions that
 * have new records and not as much as all of them.
 *
 * Invariant: each partition that has not failed is either ready or parked on its replica, which makes it ready at the
 * next change. Ready partitions are read in order, and one that has delivered records goes to the back, so a full
 * response starves none.
 */

import type { TopicId, TopicPartitionName } from '@fleetmq/shared';
import { BusyMap, BusySet } from '@fleetmq/shared';
import type { FetchPartitionParams, PartitionAnswer } from '../../wire/fetch.ts';
import { Wakeup } from '../wakeup.ts';
import { type Fetcher, hasMore, type ReadPass } from './fetcher.ts';

/** A partition of the subscription and the offset that it reads next. */
export interface PartitionRead extends FetchPartitionParams {
  readonly topicId: TopicId;
  fetchOffset: number;
}

export class ReadyPartitions implements Disposable {
  /** Set whenever a parked partition becomes ready. */
  readonly changed = new Wakeup();
  readonly #fetcher: Pick<Fetcher, 'park'>;
  readonly #isCommittedOnly: boolean;
  readonly #all: Map<TopicPartitionName, PartitionRead>;
  readonly #ready = new BusySet<PartitionRead>();
  /** The function that unparks each parked partition. */
  readonly #parked = new BusyMap<PartitionRead, () => void>();

  constructor(reads: readonly PartitionRead[], fetcher: Pick<Fetcher, 'park'>, isCommittedOnly: boolean) {
    this.#fetcher = fetcher;
    this.#isCommittedOnly = isCommittedOnly;
    this.#all = new Map(reads.map((read) => [read.target, read]));
    for (const read of reads) this.#ready.add(read);
  }

  get ready(): Iterable<PartitionRead> & { readonly size: number } {
    return this.#ready;
  }

  /** True once every partition has failed. */
  get isEmpty(): boolean {
    return this.#all.size === 0;
  }

  /**
   * Advances a partition past a result that is about to be sent, and returns the partition. This cannot wait until
   * afterwards, because sending may free the result's batches.
   */
  advance({ target, nextOffset }: PartitionAnswer): PartitionRead {
    const read = this.#all.get(target) as PartitionRead;
    read.fetchOffset = nextOffset;
    this.#ready.delete(read);
    return read;
  }

  /** Parks or requeues the partitions of a pass, once its response has been sent. Throws LIMIT_EXCEEDED. */
  settle({ answers, bytes }: ReadPass): void {
    for (const answer of answers) {
      const read = this.#all.get(answer.target) as PartitionRead;
      if (answer.error !== undefined) this.#all.delete(read.target);
      // Repeating a pass that read nothing at all would spin.
      else if (bytes > 0 && hasMore(answer, this.#isCommittedOnly)) this.#ready.add(read);
      else this.#park(read, answer);
    }
  }

  /** Makes every partition ready, to find the errors that no replica announces. */
  wakeAll(): void {
    for (const [read, unpark] of this.#parked) {
      unpark();
      this.#ready.add(read);
    }
    this.#parked.clear();
  }

  [Symbol.dispose](): void {
    for (const unpark of this.#parked.values()) unpark();
  }

  #park(read: PartitionRead, answer: PartitionAnswer): void {
    const unpark = this.#fetcher.park(answer, () => {
      this.#parked.delete(read);
      this.#ready.add(read);
      this.changed.set();
    });
    if (unpark === undefined) {
      this.#ready.add(read);
      return;
    }
    this.#ready.delete(read);
    this.#parked.set(read, unpark);
  }
}
