/**
 * Carries the state of queues from a backup into a restore. The plan lists only the offsets of its records, and the restore
 * reads them from the backup again. A state may not fit in memory, and a plan, which a dry run stores too, must not keep the results
 * of erased jobs.
 */
import type { MessageInitShape } from '@bufbuild/protobuf';
import { cursorsSlot, decodeQueueRecord, QueueCoordinator, QueueCopy, type QueueRecord } from '@fleetmq/coordinator';
import type { PlannedTopicSchema, StoredQueueState } from '@fleetmq/gen/broker/archive';
import { FrameCursor } from '@fleetmq/record';
import { DomainError } from '@fleetmq/shared';
import type { Range } from '../../../domain/backup/position.ts';
import { rangeFromProto, rangeToProto } from '../../../wire/backup/positions.ts';
import { type ReaderOptions, readRanges } from '../../store/range-reader.ts';
import { recordsOf } from './internal-records.ts';

interface FoundQueue {
  /** The range of the internal topic's partition that holds this queue's state. */
  readonly range: Range;
  /** The offset of each slot's latest record. A slot is one separately stored part of the queue's state. */
  readonly slots: Map<number, number>;
  cursors: Uint8Array | undefined;
}

/** The value of a slot, after the index of its queue. */
export type QueueValue = [queue: number, value: Uint8Array];

export class QueueStates {
  readonly #queues = new Map<string, FoundQueue>();

  /** Applies one record of a queue's state. Records must come in log order. */
  apply(record: QueueRecord, offset: number, range: Range): void {
    const { topicId, slot, value } = record;
    const queue = this.#queues.getOrInsertComputed(topicId, () => ({ range, slots: new Map(), cursors: undefined }));
    if (slot === cursorsSlot) queue.cursors = value;
    if (value === undefined) queue.slots.delete(slot);
    else queue.slots.set(slot, offset);
  }

  /** Returns the plan's fields for one queue. `endOffsets` says where each of its partitions ends after the restore. */
  plan(
    topicId: string,
    endOffsets: readonly number[],
  ): Pick<MessageInitShape<typeof PlannedTopicSchema>, 'queueState' | 'storedQueueState'> {
    const queue = this.#queues.get(topicId);
    if (queue === undefined) return { queueState: new QueueCoordinator().snapshot(topicId, endOffsets) };
    const offsets = [...queue.slots].flatMap(([slot, offset]) => (slot === cursorsSlot ? [] : offset));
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

/**
 * Yields the slot values of the queues whose states are in one partition, and reads that partition
 * once. Every call yields a queue's values in the same order, so a later coordinator can safely store them again. Throws
 * BACKUP_CORRUPT if the backup has lost one of them.
 */
export async function* readQueueStates(
  states: readonly StoredQueueState[],
  reader: ReaderOptions,
): AsyncGenerator<QueueValue> {
  const copies = states.map(({ cursors, endOffsets }) => new QueueCopy(cursors, endOffsets.map(Number)));
  for (const [queue, { cursors }] of copies.entries()) yield [queue, cursors];
  // The next one is last.
  const wanted = states
    .flatMap(({ offsets }, queue) => offsets.map((offset) => ({ queue, offset: Number(offset) })))
    .sort((left, right) => right.offset - left.offset);
  let next = wanted.pop();
  if (states[0]?.range === undefined || next === undefined) return;
  const range = { ...rangeFromProto(states[0].range), startOffset: next.offset };
  for await (const event of readRanges([range], reader)) {
    if (event.missing !== undefined) {
      if (next.offset >= event.missing.endOffset) continue;
      throw new DomainError('BACKUP_CORRUPT', `the backup has lost a queue's state: ${event.missing.reason}`);
    }
    for (const cursor = new FrameCursor(event.frames); cursor.next() === 'frame';) {
      if (cursor.trailer.endOffset <= next.offset) continue;
      for (const [{ value }, offset] of recordsOf(cursor, decodeQueueRecord)) {
        if (offset !== next.offset || value === undefined) continue;
        yield [next.queue, (copies[next.queue] as QueueCopy).of(value)];
        next = wanted.pop();
        if (next === undefined) return;
      }
    }
  }
  throw new DomainError('BACKUP_CORRUPT', `the backup has lost a queue's state at offset ${next.offset}`);
}
