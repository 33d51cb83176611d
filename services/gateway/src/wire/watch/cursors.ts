/**
 * The cursors of Watch and History. Callers may store them, so every later release must read them. Each extends a POSITION, which is
 * the client's history cursor, `h1.TOPIC_ID.OFFSET.OFFSET...`:
 *
 *   messages, and pages of history    POSITION
 *   the rest of a page per key        POSITION!PARTITION.CONTINUATION!PARTITION.CONTINUATION...
 *   a job's chunks                    PARTITION-OFFSET-RUN-COUNT-GAP-POSITION, where GAP is 0 or 1
 */

import { cursorEntriesMax } from '@fleetmq/metadata';
import {
  decodeHistoryCursor,
  encodeHistoryCursor,
  type HistoryPosition,
  isHistoryCursor,
  toSafeInteger,
} from '@fleetmq/shared';
import { invalid } from '../../domain/messages/publish.ts';
import type { ChunkCursor } from '../../domain/watch/feeds.ts';
import type { HistoryPage, HistoryRequest } from '../keys.ts';

const corrupt = 'the cursor is corrupt, or belongs to another kind of call: send it exactly as it was returned';

/** Throws INVALID_REQUEST, as the other readers do. */
export function readPosition(text: string): HistoryPosition {
  if (!isHistoryCursor(text)) throw invalid(corrupt);
  const { topicId, offsets, overlap } = decodeHistoryCursor(text);
  if (overlap !== undefined || offsets.length > cursorEntriesMax) throw invalid(corrupt);
  return { topicId, offsets: offsets.map((offset) => toSafeInteger<number>(offset, "the cursor's offset")) };
}

export function readPageCursor(
  text: string,
  isPerKey: boolean,
): Pick<HistoryRequest, 'topicId' | 'endOffsets' | 'unfinished'> {
  if (text === '') return { topicId: '', endOffsets: [], unfinished: [] };
  const [head = '', ...rest] = text.split('!');
  const { topicId, offsets } = readPosition(head);
  const unfinished = rest.map((entry) => {
    const [, partition, continuation = ''] = /^(\d{1,9})\.([\w-]*)$/.exec(entry) ?? [];
    if (!isPerKey || !(Number(partition) < offsets.length)) throw invalid(corrupt);
    return { partition: Number(partition), continuation: Buffer.from(continuation, 'base64url') };
  });
  if (new Set(unfinished.map(({ partition }) => partition)).size < unfinished.length) throw invalid(corrupt);
  return { topicId, endOffsets: offsets, unfinished };
}

/** Returns the cursor for what a page of history has left out, or an empty string. */
export function olderOf({ topic: { topicId }, hasOlder, startOffsets, endOffsets, unfinished }: HistoryPage): string {
  if (hasOlder) return encodeHistoryCursor({ topicId, offsets: startOffsets });
  if (unfinished.length === 0) return '';
  const entries = unfinished.map(
    ({ partition, continuation = [] }) => `${partition}.${Buffer.from(continuation).toString('base64url')}`,
  );
  return [encodeHistoryCursor({ topicId, offsets: endOffsets }), ...entries].join('!');
}

export function readChunkCursor(text: string): ChunkCursor {
  const match = /^(\d{1,9})-(\d{1,15})-(\d{1,16})-(\d{1,15})-([01])-(.+)$/.exec(text);
  if (match === null) throw invalid(corrupt);
  const [, partition, offset, run, count, gap, position = ''] = match;
  const job = { partition: Number(partition), offset: Number(offset) };
  return { job, run: Number(run), count: Number(count), hasGap: gap === '1', position: readPosition(position) };
}

export function encodeChunkCursor({ job, run, count, hasGap, position }: ChunkCursor): string {
  return [job.partition, job.offset, run, count, Number(hasGap), encodeHistoryCursor(position)].join('-');
}
