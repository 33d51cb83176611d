/**
 * Defines the checkpoint that the cluster stores for a load. Its checksums verify that a resumed input is the same as
 * the one that was stored.
 *
 * Invariants: every row before `stored.position` is in the log exactly once. No later row is in the log, except those
 * of `pending`, which may be partly written. Only an exact replay of `pending` may follow it.
 */
import type { Checksum } from '@fleetmq/shared';
import type { CsvHeader } from './csv-header.ts';

/** The CRC-32 of all input before a position. */
export type Mark = readonly [position: number, crc: number];

/** A row boundary in the input. */
export interface Progress {
  readonly position: number;
  readonly crc: number;
  readonly line: number;
  readonly records: number;
  /** The last row had no line ending, so more input must start with one. */
  readonly isUnterminated: boolean;
  /** Earlier positions at which a replayed input is verified, in ascending order. */
  readonly marks: readonly Mark[];
}

/** Everything besides the input that determines a segment's batches. */
export interface BatchLayout {
  readonly partitionCount: number;
  readonly batchBytes: number;
  /** The version of the protobuf schema with which rows are encoded, if they are. */
  readonly schemaVersion?: number | undefined;
}

/** A segment that is about to be written, or whose outcome is unknown. */
export interface PendingSegment extends BatchLayout {
  readonly end: Progress;
  /** A checksum of the partition and record count of each batch. */
  readonly planCrc: number;
  readonly startedAtMs: number;
}

export interface Checkpoint {
  /** A checksum of the settings that cannot change during a load. */
  readonly settingsCrc: number;
  /** The producer ID as a decimal string. */
  readonly producerId: string;
  /** The first producer epoch of the next or pending segment. */
  readonly epoch: number;
  readonly stored: Progress;
  readonly pending?: PendingSegment | undefined;
  readonly csv?: CsvHeader | undefined;
}

export const noProgress: Progress = { position: 0, crc: 0, line: 1, records: 0, isUnterminated: false, marks: [] };

/** Marks at these positions detect a different file in its first chunk, even if the caller then skips ahead. */
const earlyPositions = [64, 1_024, 16_384, 262_144];

/** Returns the position and checksums after `bytes`, which follow `from`. */
export function advance(
  from: Progress,
  bytes: Uint8Array,
  checksum: Checksum,
): Pick<Progress, 'position' | 'crc' | 'marks'> {
  const position = from.position + bytes.length;
  const crcAt = (at: number): number => checksum.crc32(bytes.subarray(0, at - from.position), from.crc);
  const marks: Mark[] = [
    ...from.marks.filter(([at]) => earlyPositions.includes(at)),
    [from.position, from.crc],
    ...earlyPositions.filter((at) => at > from.position && at < position).map((at): Mark => [at, crcAt(at)]),
  ];
  return { position, crc: crcAt(position), marks };
}
