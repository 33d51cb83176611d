/** Checks that LZ4 and zstd have in common: `compressed_records` holds exactly one complete, ordinary frame. */
import { type DomainError, viewOf } from '@fleetmq/shared';
import { corruptBatch } from '../limits.ts';

/** Both formats reserve the 16 magic numbers from this one for skippable frames. */
const skippableMagic = 0x184d2a50;

export function expectMagic(codec: string, bytes: Uint8Array, magic: number): void {
  if (bytes.length < 4) throw truncatedFrame(codec);
  const actual = viewOf(bytes).getUint32(0, true);
  if (actual === magic) return;
  if (actual >>> 4 === skippableMagic >>> 4) throw corruptBatch(`skippable ${codec} frames are not supported`);
  throw corruptBatch(`compressed_records is not in the ${codec} frame format: it has the wrong magic number`);
}

export function expectFrameEnd(codec: string, bytes: Uint8Array, end: number): void {
  if (end > bytes.length) throw truncatedFrame(codec);
  if (end === bytes.length) return;
  const extra = bytes.length - end;
  throw corruptBatch(`${extra} bytes follow the ${codec} frame; concatenated and skippable frames are not supported`);
}

export function truncatedFrame(codec: string): DomainError {
  return corruptBatch(`the ${codec} frame is truncated`);
}
