/**
 * Decides which topic an offset belongs to when the application names it. A member switches to a recreated topic in the
 * background, while the application may still be working on the old topic's records. Their offsets must never be
 * applied to the new topic, where they would skip records.
 *
 * An offset without a topic ID counts as the old topic's if the application got that far there, and not yet in the new
 * one.
 */
import { topicReplaced } from '@fleetmq/shared';
import type { PartitionProgress } from '../progress.ts';
import type { GroupMemberRef, PartitionOffset } from './calls.ts';
import { nameOf } from './commits.ts';

interface Entry {
  /** The progress of the latest assignment, which may have ended. */
  readonly progress: PartitionProgress;
  /** The earlier topic of this name in which the application got furthest. */
  readonly replaced: { readonly topicId: string; readonly end: number } | undefined;
}

/** Maps a `consumer.member` that is passed to `transaction.commitOffsets` to its consumer's history. */
export const historyOfMember: WeakMap<GroupMemberRef, TopicHistory> = new WeakMap();

export class TopicHistory {
  readonly #entries = new Map<string, Entry>();

  /** The member starts to read this partition. */
  note(progress: PartitionProgress): void {
    const name = nameOf(progress);
    const last = this.#entries.get(name);
    let replaced = last?.replaced;
    if (last !== undefined && last.progress.topicId !== progress.topicId) {
      const { topicId, position: end } = last.progress;
      if (end > (replaced?.end ?? 0)) replaced = { topicId, end };
    }
    this.#entries.set(name, { progress, replaced });
  }

  /** Returns the offset with its topic ID, which is empty if the member has never read the partition. */
  identify(wanted: PartitionOffset): PartitionOffset {
    const { topic, partition, offset } = wanted;
    return { topic, partition, offset, topicId: wanted.topicId ?? this.#topicIdOf(wanted) };
  }

  /**
   * Throws TOPIC_NOT_FOUND for a seek to an offset of a replaced topic. Once the application has advanced in the new
   * topic, a seek ahead is taken to be deliberate.
   */
  checkSeek(progress: PartitionProgress, offset: number, topicId: string | undefined): void {
    if (topicId === undefined && progress.received > 0) return;
    const { topic, partition } = progress;
    const meant = topicId ?? this.#topicIdOf({ topic, partition, offset });
    if (meant !== '' && meant !== progress.topicId) throw topicReplaced(topic);
  }

  #topicIdOf(wanted: PartitionOffset): string {
    const entry = this.#entries.get(nameOf(wanted));
    if (entry === undefined) return '';
    const { progress, replaced } = entry;
    const isOld = replaced !== undefined && wanted.offset > progress.received && wanted.offset <= replaced.end;
    return isOld ? replaced.topicId : progress.topicId;
  }
}
