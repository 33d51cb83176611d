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

/** The next offsets that a cursor names. */
export class StartPositions {
  readonly #offsets = new Map<string, number>();

  /** Empty: none. INVALID_REQUEST for a damaged cursor. */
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

/** The end, or the first record after a time: it is looked up once, since later on the same words would mean a later place. */
export function isMoving(start: StartPosition | undefined): boolean {
  const position = start?.position;
  return position?.case === 'timestamp' || (position?.case === 'boundary' && position.value === OffsetBoundary.LATEST);
}
