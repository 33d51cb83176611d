/**
 * Reads the leader's log at the offsets of one chunk, and notes all that rewriting needs to know about them. It keeps no frame
 * in memory, and decodes only those that have lost some of their records. It never takes an unreadable record for a removed one.
 */
import { type FrameMeans, openFrame } from '@fleetmq/log';
import { attribute, eachRecordOf, erasureOf, FrameCursor, type RecordView, readBatchHeader } from '@fleetmq/record';
import { inSlices } from '@fleetmq/shared';
import type { ChunkName } from '../../../domain/backup/names.ts';
import { OffsetRuns } from '../../../domain/backup/offset-runs.ts';
import type { Offsets } from '../../../domain/backup/rewrite.ts';
import { addFingerprint, scanLog } from '../../store/runs.ts';
import type { Job } from '../rounds/upload-batch.ts';

export interface LogSurvey {
  /** The offsets at which the log has a record or a marker. */
  readonly remaining: OffsetRuns;
  /** See `ArchiveIndex.fingerprint`. It includes the log start if that is inside the chunk. */
  readonly fingerprint: number;
  /** The ranges of the erasure markers that no earlier pass has dealt with. */
  readonly erased: readonly Offsets[];
}

/** Rejects with the log's errors. */
export async function surveyLog(job: Job, chunk: ChunkName, means: FrameMeans): Promise<LogSurvey> {
  const { startOffset, erasedOffset } = job.result.position;
  const from = Math.max(startOffset, chunk.startOffset);
  const remaining = new OffsetRuns();
  const keep = (start: number, end: number): void => remaining.add(Math.max(start, from), end);
  const erased: Offsets[] = [];
  let fingerprint = from - chunk.startOffset;
  for await (const frames of scanLog(job, from, chunk.endOffset)) {
    fingerprint = addFingerprint(fingerprint, frames);
    for (const cursor = new FrameCursor(frames); cursor.next() === 'frame';) {
      const { baseOffset, endOffset, recordCount } = cursor.trailer;
      if (recordCount === endOffset - baseOffset) keep(baseOffset, endOffset);
      else if (recordCount > 0) await keepRecords(cursor, keep, means);
      else {
        const header = readBatchHeader(frames, cursor.batchStart, cursor.end);
        if ((header.attributes & attribute.control) !== 0) keep(baseOffset, endOffset);
        const erasure = baseOffset >= erasedOffset ? erasureOf(header) : undefined;
        if (erasure !== undefined) erased.push({ fromOffset: erasure.fromOffset, toOffset: erasure.toOffset });
      }
    }
  }
  return { remaining, fingerprint, erased };
}

async function keepRecords(
  cursor: FrameCursor,
  keep: OffsetRuns['add'],
  { codecs, timers }: FrameMeans,
): Promise<void> {
  const batch = await openFrame(cursor, codecs);
  if (batch === undefined) return keep(cursor.trailer.baseOffset, cursor.trailer.endOffset);
  const keepRecord = ({ offset }: RecordView): void => keep(offset, offset + 1);
  await inSlices(timers, eachRecordOf(batch, keepRecord));
}
