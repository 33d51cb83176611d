/**
 * Reads a part of a large frame without the rest. The frame after a large one always has an entry in the sparse index,
 * so the index gives the end of the large one. Nothing is verified here: the caller must know the part's checksum.
 */
import { trailerBytes } from '@fleetmq/record';
import type { Segments } from './segments.ts';

export interface FramePartRequest {
  /** Any offset of the frame. */
  readonly offset: number;
  /** The number of bytes from the start of the part to the end of the frame. */
  readonly distance: number;
  readonly length: number;
}

export interface FramePart {
  readonly bytes: Uint8Array;
  readonly trailer: Uint8Array;
}

export async function readFramePart(
  segments: Segments,
  { offset, distance, length }: FramePartRequest,
): Promise<FramePart | undefined> {
  const segment = segments.find(offset);
  if (segment === undefined) return undefined;
  return segments.with(segment, async (file, index) => {
    const { position, nextPosition: end } = index.placeOf(offset);
    if (end - distance < position) return undefined;
    const bytes = await file.read(end - distance, length);
    return { bytes, trailer: await file.read(end - trailerBytes, trailerBytes) };
  });
}
