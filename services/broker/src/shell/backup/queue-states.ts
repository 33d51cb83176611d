/**
 * Carries the state of queues from a backup into a restore. The plan holds a small state itself. A large one need not fit in
 * memory, so the plan names the offsets of its records, and the restore reads them from the backup again.
 */
import type { MessageInitShape } from '@bufbuild/protobuf';
import { decodeQueueRecord, QueueCoordinator, type QueueRecord } from '@fleetmq/coordinator';
import { cursorsSlot, QueueCopy } from '@fleetmq/coordinator/internal';
import type { PlannedTopicSchema, StoredQueueState } from '@fleetmq/gen/broker/archive';
import { FrameCursor } from '@fleetmq/record';
import { DomainError } from '@fleetmq/shared';
import type { Range } from '../../domain/backup/position.ts';
import { rangeFromProto, rangeToProto } from '../../wire/backup/positions.ts';
import { type ReaderOptions, readRanges } from '../store/range-reader.ts';
import { recordsOf } from './internal-records.ts';

interface FoundQueue {
  /** The partition of the state log that has the queue's records. */
  readonly range: Range;
  /** The latest record of each slot. */
  readonly slots: Map<number, { readonly offset: number; readonly length: number }>;
  cursors: Uint8Array | undefined;
  bytes: number;
  isLarge: boolean;
}

/** The plan holds the state of a queue up to this size. */
export const plannedQueueBytesMax = 4 * 1_048_576;

export class QueueStates {
  readonly #bytesMax: number;
  readonly #small = new QueueCoordinator();
  readonly #queues = new Map<string, FoundQueue>();

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  apply(record: QueueRecord, offset: number, range: Range): void {
    const { topicId, slot, value } = record;
    const queue = this.#queues.get(topicId) ?? {
      range,
      slots: new Map(),
      cursors: undefined,
      bytes: 0,
      isLarge: false,
    };
    this.#queues.set(topicId, queue);
    queue.bytes += (value?.length ?? 0) - (queue.slots.get(slot)?.length ?? 0);
    if (slot === cursorsSlot) queue.cursors = value;
    if (value === undefined) queue.slots.delete(slot);
    else queue.slots.set(slot, { offset, length: value.length });
    if (queue.isLarge) return;
    this.#small.apply(record);
    queue.isLarge = queue.bytes > this.#bytesMax;
    if (queue.isLarge) for (const tombstone of this.#small.forget(topicId).records) this.#small.apply(tombstone);
  }

  /** Returns the plan's fields for a copy of the queue whose partitions end at these offsets. */
  plan(
    topicId: string,
    endOffsets: readonly number[],
  ): Pick<MessageInitShape<typeof PlannedTopicSchema>, 'queueState' | 'storedQueueState'> {
    const queue = this.#queues.get(topicId);
    if (queue?.isLarge !== true) return { queueState: this.#small.snapshot(topicId, endOffsets) };
    const offsets = [...queue.slots].flatMap(([slot, { offset }]) => (slot === cursorsSlot ? [] : offset));
    return {
      storedQueueState: {
        range: rangeToProto(queue.range),
        offsets: offsets.sort((left, right) => left - right).map(BigInt),
        cursors: queue.cursors ?? new Uint8Array(0),
        endOffsets: endOffsets.map(BigInt),
      },
    };
  }
}

/** Yields the values of the restored queue by slot, the same ones each time. Throws BACKUP_CORRUPT if one is missing. */
export async function* readQueueState(stored: StoredQueueState, reader: ReaderOptions): AsyncGenerator<Uint8Array> {
  const copy = new QueueCopy(stored.cursors, stored.endOffsets.map(Number));
  yield copy.cursors;
  const offsets = stored.offsets.map(Number);
  if (stored.range === undefined || offsets.length === 0) return;
  const range = { ...rangeFromProto(stored.range), startOffset: offsets[0] as number };
  let index = 0;
  for await (const event of readRanges([range], reader)) {
    const wanted = offsets[index] as number;
    if (event.missing !== undefined) {
      if (wanted >= event.missing.endOffset) continue;
      throw new DomainError('BACKUP_CORRUPT', `the backup has lost a queue's state: ${event.missing.reason}`);
    }
    for (const cursor = new FrameCursor(event.frames); cursor.next() === 'frame'; ) {
      if (cursor.trailer.endOffset <= (offsets[index] as number)) continue;
      for (const [{ value }, offset] of recordsOf(cursor, decodeQueueRecord)) {
        if (offset !== offsets[index] || value === undefined) continue;
        const copied = copy.of(value);
        if (copied !== undefined) yield copied;
        if (++index === offsets.length) return;
      }
    }
  }
  throw new DomainError('BACKUP_CORRUPT', `the backup has lost a queue's state at offset ${offsets[index]}`);
}
