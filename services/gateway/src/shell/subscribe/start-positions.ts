/**
 * Where a subscription starts in each partition: the offsets in its cursor, and which start positions must be resolved
 * only once because their offset changes over time.
 */
import { OffsetBoundary, type StartPosition } from '@fleetmq/gen/client/consumer';
import { decodeCursor } from '@fleetmq/metadata';
import type { Checksum, TopicId } from '@fleetmq/shared';

interface TopicIdPartition {
  readonly topicId: TopicId;
  readonly partition: number;
}

/** The next offset of each partition in a cursor. */
export class StartPositions {
  readonly #offsets = new Map<string, number>();

  /** An empty cursor has no offsets. Throws INVALID_REQUEST if the cursor is corrupt. */
  constructor(cursor: Uint8Array, checksum: Checksum) {
    for (const entry of cursor.length === 0 ? [] : decodeCursor(cursor, checksum)) {
      this.#offsets.set(keyOf(entry), entry.nextOffset);
    }
  }

  offsetOf(target: TopicIdPartition): number | undefined {
    return this.#offsets.get(keyOf(target));
  }
}

function keyOf({ topicId, partition }: TopicIdPartition): string {
  return `${topicId}:${partition}`;
}

/**
 * Whether the position is `latest` or a timestamp. These must be resolved only once, because resolving them again could
 * yield a later offset.
 */
export function isMoving(start: StartPosition | undefined): boolean {
  const position = start?.position;
  return position?.case === 'timestamp' || (position?.case === 'boundary' && position.value === OffsetBoundary.LATEST);
}
