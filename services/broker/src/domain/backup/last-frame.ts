/**
 * Decides whether a leader's log has the last frame that was uploaded, by that frame's checksum.
 *
 * Each replica removes records from its own frames, or copies frames from which its leader has, and that changes the checksum. A
 * frame that has lost records must therefore never be compared, or a failover would look like a cluster that has lost data.
 */
import { attribute, FrameCursor, readBatchHeader, readTrailer } from '@fleetmq/record';

const incomparable = 0;

/** Returns the checksum of the last of these frames, or 0 if that frame has lost records. */
export function lastChecksumOf(frames: Uint8Array): number {
  const { recordCount, lastOffsetDelta, batchChecksum } = readTrailer(frames);
  const isWhole = recordCount === 0 ? endsWithMarker(frames) : recordCount === lastOffsetDelta + 1;
  return isWhole ? batchChecksum : incomparable;
}

export function mayBeSameFrame(ownChecksum: number, uploadedChecksum: number): boolean {
  return ownChecksum === uploadedChecksum || ownChecksum === incomparable || uploadedChecksum === incomparable;
}

function endsWithMarker(frames: Uint8Array): boolean {
  let batchStart = 0;
  for (const cursor = new FrameCursor(frames); cursor.next() === 'frame';) batchStart = cursor.batchStart;
  return (readBatchHeader(frames, batchStart).attributes & attribute.control) !== 0;
}
