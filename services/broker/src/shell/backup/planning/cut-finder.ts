/**
 * Finds a restore's cut, which is the offset at which each log ends, by feeding records to `domain/backup/cut.ts`. It
 * reads the transactional frames in each partition's window (the offsets between the two restore points), the decisions
 * of the transaction coordinators, the groups' offsets and the queues' state. It decodes only the records of the
 * internal topics, and otherwise looks only at frame headers.
 */
import {
  decodeGroupRecord,
  decodeQueueRecord,
  decodeTransactionRecord,
  defaultGroupLimits,
  GroupCoordinator,
  type GroupRecord,
} from '@fleetmq/coordinator';
import { groupsTopic, transactionsTopic } from '@fleetmq/metadata';
import { attribute, FrameCursor, readBatchHeader } from '@fleetmq/record';
import { queuesTopic } from '@fleetmq/shared';
import { Cut, transactionId } from '../../../domain/backup/cut.ts';
import { clockToleranceMs } from '../../../domain/backup/point-times.ts';
import { keyOf } from '../../../domain/backup/position.ts';
import type { Source } from '../../../domain/backup/window.ts';
import { type ReaderOptions, readRanges } from '../../store/range-reader.ts';
import type { Problems } from '../problems.ts';
import { recordsOf } from './internal-records.ts';
import type { QueueStates } from './queue-states.ts';
import type { ChosenPoints } from './restore-points.ts';

export interface NamedSource extends Source {
  readonly topic: string;
  /**
   * The log's end offset in the restore point before the requested time. A commit before this offset always counts,
   * whatever its timestamp. The reason is that the transaction's markers in other partitions may lie before those
   * partitions' windows, where they are restored without being read.
   */
  readonly decidedOffset: number;
}

export interface FoundCut {
  readonly cut: Cut;
  /** How many transactions needed records from after the requested time to be complete. */
  readonly completedCount: number;
  /** The state of the groups at the cut, after the offsets of open transactions have been committed or discarded. */
  readonly groups: GroupCoordinator;
  /** Whether records near the time are dated later than the point that has them, so that their true time is unknown. */
  readonly hasMisdated: boolean;
}

/**
 * A scanner receives the frames of one log in order. The log's tentative cut is updated before each frame is passed on.
 */
interface Scanner {
  onFrame(cursor: FrameCursor): void;
  /** This is called once all logs have been read. */
  onEnd?(): void;
  /** This is called once the cut is final. */
  onCut?(): void;
}

/**
 * Finds the cut for a time. It adds a problem for each log whose backup was interrupted around that time, and for
 * offsets that are missing from the internal topics. It passes the records of the queues' state to `queues`.
 */
export async function findCut(
  sources: readonly NamedSource[],
  { timeMs, writtenByMs }: Pick<ChosenPoints, 'timeMs' | 'writtenByMs'>,
  problems: Problems,
  queues: QueueStates,
  reader: ReaderOptions,
): Promise<FoundCut> {
  const cut = new Cut();
  const groups = new GroupCoordinator(defaultGroupLimits);
  for (const { topic, range, cutOffset, isInterrupted } of sources) {
    if (!isInterrupted) continue;
    const reason = 'its backup restarted around that time, after records were deleted or replaced';
    problems.add({ topic, partition: range.partition, startOffset: cutOffset, endOffset: cutOffset, reason });
  }
  const logs = new Map(
    sources.map((source) => {
      const key = keyOf(source.range);
      cut.set(key, source.cutOffset);
      if (source.topic === groupsTopic)
        return [key, { source, isWhole: true, scanner: groupScanner(key, cut, source, groups) }];
      if (source.topic === transactionsTopic)
        return [key, { source, isWhole: true, scanner: decisionScanner(key, cut, source) }];
      if (source.topic === queuesTopic)
        return [key, { source, isWhole: true, scanner: queueScanner(key, cut, source, queues) }];
      return [key, { source, isWhole: false, scanner: recordScanner(key, cut, source) }];
    }),
  );
  const ranges = Array.from(logs.values(), ({ source: { range, windowOffset }, isWhole }) => {
    return isWhole ? range : { ...range, startOffset: windowOffset };
  });
  let hasMisdated = false;
  for await (const event of readRanges(ranges, reader)) {
    const key = keyOf(event.range);
    const { source, isWhole, scanner } = logs.get(key) as NonNullable<ReturnType<typeof logs.get>>;
    if (event.missing !== undefined) {
      if (isWhole) problems.add({ topic: source.topic, partition: event.range.partition, ...event.missing });
      continue;
    }
    const cursor = new FrameCursor(event.frames);
    while (cursor.next() === 'frame') {
      const { baseOffset, appendTimeMs } = cursor.trailer;
      const start = Math.max(baseOffset, source.range.startOffset);
      if (start >= source.windowOffset && start < source.cutOffset) {
        const isBeforeCut = start < cut.offsetOf(key);
        if (appendTimeMs <= timeMs) {
          // The frame at the cut was dated ahead, since this one follows it. The queues' state before this frame has been
          // dropped already, and an older state only makes jobs run again.
          if (!isBeforeCut && source.topic !== queuesTopic) cut.raise(key, source.cutOffset);
        } else if (appendTimeMs > writtenByMs + clockToleranceMs) {
          // Append times stay ahead after a clock has been set back (P23), so such a frame may well precede the time.
          hasMisdated = true;
        } else if (isBeforeCut) cut.set(key, start);
      }
      scanner.onFrame(cursor);
    }
  }
  for (const { scanner } of logs.values()) scanner.onEnd?.();
  const completedCount = cut.close();
  for (const { scanner } of logs.values()) scanner.onCut?.();
  endTransactions(groups, cut);
  return { cut, completedCount, groups, hasMisdated };
}

function recordScanner(key: string, cut: Cut, { decidedOffset }: NamedSource): Scanner {
  return {
    onFrame({ bytes, batchStart, end, trailer }) {
      const { attributes, producerId, producerEpoch } = readBatchHeader(bytes, batchStart, end);
      if (attributes === attribute.transactional)
        cut.onWrite(key, transactionId(producerId, producerEpoch), trailer.endOffset);
      // A commit marker carries the epoch of the producer's next transaction, so the committed transaction's epoch is
      // one lower.
      if (attributes === (attribute.transactional | attribute.control)) {
        const endOffset = trailer.endOffset <= decidedOffset ? 0 : trailer.endOffset;
        cut.onCommit(key, transactionId(producerId, producerEpoch - 1), endOffset);
      }
    },
  };
}

/**
 * Finds the commits in the transaction coordinators' log. It also reads the records before the window, because a
 * transaction may have been committed there while some partition was still waiting for its marker.
 */
function decisionScanner(key: string, cut: Cut, { windowOffset, decidedOffset }: NamedSource): Scanner {
  const committing = new Map<string, string>();
  return {
    onFrame(cursor) {
      const { endOffset } = cursor.trailer;
      for (const [record] of recordsOf(cursor, decodeTransactionRecord)) {
        const { transactionalId, value } = record;
        const transaction = value?.phase === 'committing' && transactionId(value.producerId, value.producerEpoch);
        if (endOffset > windowOffset) {
          if (transaction) cut.onCommit(key, transaction, endOffset <= decidedOffset ? 0 : endOffset);
        } else if (transaction) committing.set(transactionalId, transaction);
        else committing.delete(transactionalId);
      }
    },
    onEnd() {
      for (const transaction of committing.values()) cut.committed.add(transaction);
    },
  };
}

/**
 * Rebuilds the groups at the cut. An offset that a transaction has staged (sent but not yet committed) counts as a
 * write of that transaction. On commit, one record stores the offset and the next deletes the staged one, and that pair
 * counts as the transaction's commit.
 */
function groupScanner(key: string, cut: Cut, { decidedOffset }: NamedSource, groups: GroupCoordinator): Scanner {
  const later: { readonly record: GroupRecord; readonly endOffset: number }[] = [];
  const staged = new Map<string, string>();
  let previous: GroupRecord | undefined;
  const noteStaged = (record: GroupRecord & { kind: 'staged' }, endOffset: number): void => {
    const { groupId, producerId, target, value } = record;
    const name = JSON.stringify([groupId, String(producerId), target.topic, target.partition]);
    const transaction = value === undefined ? staged.get(name) : transactionId(producerId, value.producerEpoch);
    if (transaction === undefined) return;
    if (value !== undefined) {
      staged.set(name, transaction);
      cut.onWrite(key, transaction, endOffset);
      return;
    }
    staged.delete(name);
    const isPaired =
      previous?.kind === 'offset' &&
      previous.groupId === groupId &&
      previous.target.topic === target.topic &&
      previous.target.partition === target.partition;
    if (isPaired) cut.onCommit(key, transaction, endOffset <= decidedOffset ? 0 : endOffset);
  };
  return {
    onFrame(cursor) {
      const { endOffset } = cursor.trailer;
      previous = undefined;
      for (const [record] of recordsOf(cursor, decodeGroupRecord)) {
        if (record.kind === 'staged') noteStaged(record, endOffset);
        previous = record;
        if (later.length === 0 && endOffset <= cut.offsetOf(key)) groups.apply(record);
        else later.push({ record, endOffset });
      }
    },
    onCut() {
      for (const { record, endOffset } of later) if (endOffset <= cut.offsetOf(key)) groups.apply(record);
    },
  };
}

/** Collects the queues' state. Transactions never write to this log, so its tentative cut is already final. */
function queueScanner(key: string, cut: Cut, { range }: NamedSource, queues: QueueStates): Scanner {
  return {
    onFrame(cursor) {
      if (cursor.trailer.endOffset > cut.offsetOf(key)) return;
      for (const [record, offset] of recordsOf(cursor, decodeQueueRecord)) queues.apply(record, offset, range);
    },
  };
}

function endTransactions(groups: GroupCoordinator, { committed }: Cut): void {
  for (const { groupId, staged } of [...groups.groups.values()]) {
    for (const { producerId, producerEpoch } of [...staged.values()].sort(
      (a, b) => a.producerEpoch - b.producerEpoch,
    )) {
      const isCommitted = committed.has(transactionId(producerId, producerEpoch));
      const { records } = groups.endTransaction(groupId, { producerId, nextEpoch: producerEpoch + 1, isCommitted });
      for (const record of records) groups.apply(record);
    }
  }
}
