/**
 * Persists high watermarks across restarts. They are only hints: a watermark that was once valid stays valid, so a
 * stale or missing file merely costs a new leader the time to ask its followers. The file is replaced as a whole, and a
 * corrupt one is treated as missing.
 */
import type { UncleanElection } from '@fleetmq/metadata';
import {
  type Checksum,
  type Disk,
  type DomainError,
  isDomainError,
  type Logger,
  viewOf,
  WireReader,
  WireWriter,
} from '@fleetmq/shared';

const fileName = 'watermarks';
const fileVersion = 1;
const checksumBytes = 4;
const decoder = new TextDecoder();
const encoder = new TextEncoder();

interface WatermarkKey {
  readonly topicId: string;
  readonly partition: number;
  readonly uncleanElection?: UncleanElection | undefined;
}

export interface Watermark extends WatermarkKey {
  readonly highWatermark: number;
}

/** Returns a watermark's key in the map that `loadWatermarks` returns. */
export function watermarkKey(place: WatermarkKey): string {
  return keyOf(historyOf(place), place.partition);
}

function keyOf(history: string, partition: number): string {
  return `${history}:${partition}`;
}

/** An unclean election reuses offsets for other records, so an earlier watermark does not apply to them. */
function historyOf({ topicId, uncleanElection }: WatermarkKey): string {
  return uncleanElection === undefined ? topicId : `${topicId}@${uncleanElection.leaderEpoch}`;
}

export async function loadWatermarks(disk: Disk, checksum: Checksum): Promise<Map<string, number>> {
  const watermarks = new Map<string, number>();
  const bytes = await disk.readFile(fileName);
  const end = (bytes?.length ?? 0) - checksumBytes;
  if (bytes === undefined || end < 1) return watermarks;
  if (viewOf(bytes).getUint32(end, true) !== checksum.crc32(bytes.subarray(0, end))) return watermarks;
  const reader = new WireReader(bytes, 0, end);
  if (reader.varint() !== fileVersion) return watermarks;
  while (!reader.done) {
    const history = decoder.decode(reader.view());
    const key = keyOf(history, reader.varint());
    watermarks.set(key, reader.varint());
  }
  return watermarks;
}

export interface WatermarkFileOptions {
  readonly disk: Disk;
  readonly checksum: Checksum;
  readonly logger: Logger;
  readonly watermarks: () => Iterable<Watermark>;
}

/** Writes the watermark file. The caller must not start a write while another is in progress. */
export class WatermarkFile {
  /** Why the last save failed, if it did. */
  failure: DomainError | undefined;
  readonly #options: WatermarkFileOptions;
  #written: Uint8Array | undefined;

  constructor(options: WatermarkFileOptions) {
    this.#options = options;
  }

  /** Skips the write if no watermark has changed. */
  async save(): Promise<void> {
    const { disk, logger } = this.#options;
    const bytes = this.#encode();
    if (this.failure === undefined && this.#written !== undefined && isSame(bytes, this.#written)) return;
    try {
      await disk.writeFileAtomic(fileName, bytes);
      this.#written = bytes;
      this.failure = undefined;
    } catch (error) {
      if (!isDomainError(error)) throw error;
      this.failure = error;
      // Watermarks are only hints that save time, and the stored ones remain valid.
      logger.warn({ code: error.code, reason: error.message }, 'could not save the high watermarks');
    }
  }

  #encode(): Uint8Array {
    const { checksum, watermarks } = this.#options;
    const writer = new WireWriter(1024).varint(fileVersion);
    for (const each of watermarks()) {
      const id = encoder.encode(historyOf(each));
      writer.varint(id.length).raw(id).varint(each.partition).varint(each.highWatermark);
    }
    return writer.fixed32(checksum.crc32(writer.finish())).finish();
  }
}

function isSame(left: Uint8Array, right: Uint8Array): boolean {
  return left.length === right.length && left.every((byte, position) => byte === right[position]);
}
