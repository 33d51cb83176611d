/**
 * The checkpoint records what a restart can rely on. Everything below the recovery point is durable, so invalid bytes
 * there are corruption and never a torn tail. It is the only small file that cannot be rebuilt from the segments, so a
 * log that has segments does not open without it.
 */
import { type Checksum, type Offset, toOffset } from '@fleetmq/shared';
import { newEnvelope, openEnvelope, sealEnvelope } from './files.ts';

/** A position in the log that was durable when it was recorded. */
export interface RecoveryPoint {
  /** The segment's base offset. */
  readonly segment: Offset;
  /** The byte position within that segment. */
  readonly position: number;
  /** The end offset of the frames before that position. */
  readonly offset: Offset;
}

export interface Checkpoint {
  readonly startOffset: Offset;
  /** The number of offsets immediately before the log start that held no record when they were deleted. */
  readonly voidOffsets: number;
  readonly recovery: RecoveryPoint;
  /** The log was closed cleanly and has not been written to since. */
  readonly clean: boolean;
  /** A reset is in progress, so the segments must be discarded. */
  readonly discard: boolean;
  /** A write or sync failed, so nothing above the recovery point can be trusted. */
  readonly failed: boolean;
}

const magic = 'FMQK';
const flag = { clean: 1, discard: 2, failed: 4 } as const;
/** `voidOffsets` is stored in the bits above the flags, where older versions ignore it. */
const voidUnit = 8;
const voidOffsetsMax = 2 ** 48;

export function encodeCheckpoint(checkpoint: Checkpoint, checksum: Checksum): Uint8Array {
  const { startOffset, voidOffsets, recovery, clean, discard, failed } = checkpoint;
  const set = (clean ? flag.clean : 0) | (discard ? flag.discard : 0) | (failed ? flag.failed : 0);
  const flags = set + voidUnit * Math.min(voidOffsets, voidOffsetsMax);
  const writer = newEnvelope(magic);
  writer.varint(startOffset).varint(recovery.segment).varint(recovery.position).varint(recovery.offset).varint(flags);
  return sealEnvelope(writer, checksum);
}

/** Returns undefined if the file is missing or corrupt. */
export function decodeCheckpoint(bytes: Uint8Array | undefined, checksum: Checksum): Checkpoint | undefined {
  return openEnvelope(bytes, magic, checksum, (reader) => {
    const startOffset = toOffset(reader.varint());
    const segment = toOffset(reader.varint());
    const position = reader.varint();
    const offset = toOffset(reader.varint());
    const flags = reader.varint();
    return {
      startOffset,
      voidOffsets: Math.floor(flags / voidUnit),
      recovery: { segment, position, offset },
      clean: (flags & flag.clean) !== 0,
      discard: (flags & flag.discard) !== 0,
      failed: (flags & flag.failed) !== 0,
    };
  });
}
