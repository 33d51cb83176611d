/**
 * Derives the progress of a partition that is being restored from its log alone. Nothing else is stored, so a new
 * leader simply continues from its own log end.
 */

/** The offsets that the partition must have in the end. */
export interface WantedOffsets {
  readonly startOffset: number;
  readonly endOffset: number;
}

/** The leader's log. */
export interface FilledLog {
  readonly startOffset: number;
  readonly endOffset: number;
  readonly highWatermark: number;
  readonly hasOpenTransaction: boolean;
}

export interface FillProgress {
  /** While `committing`, the leader has nothing more to write, but its followers have not yet acknowledged it all. */
  readonly stage: 'writing' | 'committing' | 'done';
  /** Only committed offsets count, because a new leader may lack the others. */
  readonly restoredOffsets: number;
}

/**
 * Compares the log with the wanted offsets. For example, if offsets 100 to 200 are wanted, writing is finished once the
 * log starts at 100, reaches 200 and has no open transaction. If it took two markers to end the open transactions, the
 * log ends at 202, and the partition is done when the high watermark reaches 202.
 */
export function fillProgress(wanted: WantedOffsets, log: FilledLog): FillProgress {
  const restoredOffsets = Math.max(0, Math.min(log.highWatermark, wanted.endOffset) - wanted.startOffset);
  const isWritten =
    log.startOffset >= wanted.startOffset && log.endOffset >= wanted.endOffset && !log.hasOpenTransaction;
  if (!isWritten) return { stage: 'writing', restoredOffsets };
  return { stage: log.highWatermark === log.endOffset ? 'done' : 'committing', restoredOffsets };
}
