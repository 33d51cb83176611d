/**
 * Enforces two limits on a commit: the number of offsets in its group, and the memory used by the offsets of all the
 * coordinator's groups. Updating an existing offset is never rejected unless its metadata grows.
 */

import { formatTopicPartition, LimitExceeded } from '@fleetmq/shared';
import type { GroupLimits } from './limits.ts';
import type { CommittedOffset, Group } from './values.ts';

/** The size of an offset without its name and metadata: the object, its map entry, its numbers and the topic ID. */
const plainBytes = 300;

/** Estimates an offset's memory use in bytes, erring on the high side. Returns 0 for undefined. */
export function memoryOf(offset: CommittedOffset | undefined): number {
  // The topic name is also stored in the key, and characters outside Latin-1 take two bytes.
  return offset === undefined ? 0 : plainBytes + 2 * (offset.topic.length + offset.metadata.length);
}

export class OffsetRoom {
  readonly #groupId: string;
  readonly #limits: GroupLimits;
  #count: number;
  #bytes: number;

  /** `bytes` is the memory that the offsets of all groups currently use, as estimated by `memoryOf`. */
  constructor({ groupId, offsets, staged }: Group, limits: GroupLimits, bytes: number) {
    this.#groupId = groupId;
    this.#limits = limits;
    this.#count = offsets.size + staged.size;
    this.#bytes = bytes;
  }

  /** Reserves capacity for `offset`, which replaces `before`. Throws LIMIT_EXCEEDED. */
  take(offset: CommittedOffset, before: CommittedOffset | undefined): void {
    const { offsetsMax, offsetBytesMax } = this.#limits;
    const isNew = before === undefined;
    if (isNew && this.#count >= offsetsMax) {
      const text = `group ${this.#groupId} has reached its limit of ${offsetsMax} committed offsets (see groups.offsets)`;
      throw new LimitExceeded(text, { setting: 'groups.offsets', isFull: true, subject: `group ${this.#groupId}` });
    }
    const bytes = this.#bytes + memoryOf(offset) - memoryOf(before);
    if (bytes > this.#bytes && bytes > offsetBytesMax) {
      const name = formatTopicPartition(offset.topic, offset.partition);
      const text = `the coordinator has no memory left for group ${this.#groupId}'s offset of ${name}: commit shorter metadata, delete unused groups, or raise groups.offset-bytes`;
      throw new LimitExceeded(text, {
        setting: 'groups.offset-bytes',
        isFull: true,
        subject: `group ${this.#groupId}`,
      });
    }
    this.#bytes = bytes;
    if (isNew) this.#count++;
  }
}
