/**
 * The files of the write-ahead log: numbered segments, the last of which is open for appending. This file orders the
 * system calls, and `wal-format.ts` defines the bytes and the recovery.
 *
 * Invariants:
 * - Appends run one at a time. Each is one batch that is written, synced and then acknowledged.
 * - A new segment's directory entry is durable before anything is written to it.
 * - Segments are deleted only from the front, and only when a durable snapshot covers all their entries.
 * - After one failure, every further call is rejected, because the state on disk is unknown.
 *
 * The `end` file holds the number of the last durable batch. It is written, without a sync, after each batch and at
 * startup. A log that ends before that batch has a corrupt tail, not a torn write.
 */
import type { Entry } from '@fleetmq/raft';
import { type Checksum, type Disk, type DiskFile, DomainError, type Logger, viewOf } from '@fleetmq/shared';
import {
  encodeBatch,
  type RecoveredWal,
  recoverWal,
  type SegmentBytes,
  type WalRecord,
  walVersion,
} from './wal-format.ts';

export interface WalOptions {
  readonly disk: Disk;
  readonly folder: string;
  readonly checksum: Checksum;
  readonly logger: Logger;
  /** A segment that reaches this size is closed, and a new one is started. Default 16 MiB. */
  readonly segmentBytes: number;
}

interface Segment {
  readonly segment: number;
  lastIndex: number;
}

const segmentName = /^([0-9]{10})\.wal$/;
const endSlotBytes = 16;

export class RaftWal {
  readonly #options: WalOptions;
  readonly #closed: Segment[];
  readonly #endFile: DiskFile;
  #active: Segment;
  #file: DiskFile;
  #position: number;
  #lastBatch: number;
  /** The current last index of the whole log. */
  #lastIndex: number;
  #endWrite: Promise<void> = Promise.resolve();
  #failure: unknown;

  private constructor(
    options: WalOptions,
    state: {
      segments: Segment[];
      file: DiskFile;
      endFile: DiskFile;
      position: number;
      lastBatch: number;
      lastIndex: number;
    },
  ) {
    this.#options = options;
    this.#active = state.segments[state.segments.length - 1] as Segment;
    this.#closed = state.segments.slice(0, -1);
    this.#file = state.file;
    this.#endFile = state.endFile;
    this.#position = state.position;
    this.#lastBatch = state.lastBatch;
    this.#lastIndex = state.lastIndex;
  }

  /** Creates an empty log. */
  static async create(options: WalOptions): Promise<void> {
    await options.disk.makeFolder(options.folder);
    const { file } = await createSegment(options, { segment: 1, batch: 1, lastIndex: 0 });
    await file.close();
  }

  /** Opens an existing log, truncates a torn tail and returns the contents. Throws CORRUPT_LOG like `recoverWal`. */
  static async open(options: WalOptions): Promise<{ wal: RaftWal; recovered: RecoveredWal }> {
    const { disk, folder, checksum, logger } = options;
    const files: SegmentBytes[] = [];
    for (const name of await disk.list(folder)) {
      const number = segmentName.exec(name)?.[1];
      const bytes = number === undefined ? undefined : await disk.readFile(`${folder}/${name}`);
      if (bytes !== undefined) files.push({ segment: Number(number), bytes });
    }
    const recovered = recoverWal(files, checksum);
    const endFile = await disk.open(`${folder}/end`, 'create');
    await refuseIfShorter(endFile, recovered, checksum);
    const segments = recovered.segments.map(({ segment, lastIndex }): Segment => ({ segment, lastIndex }));
    const last = recovered.segments[recovered.segments.length - 1];
    if (last === undefined) throw new DomainError('CORRUPT_LOG', `${folder} contains no write-ahead log segment`);
    if (recovered.tornBytes > 0) {
      logger.warn(
        { segment: last.segment, bytes: recovered.tornBytes },
        'truncating a torn write at the end of the log',
      );
    }
    const { lastBatch, entries, base } = recovered;
    const lastIndex = entries[entries.length - 1]?.index ?? base;
    if (last.end === 0) {
      // The node crashed while creating this segment, so it never held anything.
      const begun = { segment: last.segment, batch: lastBatch + 1, lastIndex };
      const { file, position } = await createSegment(options, begun);
      const state = { segments, file, endFile, position, lastBatch: lastBatch + 1, lastIndex };
      return { wal: new RaftWal(options, state), recovered };
    }
    const file = await disk.open(segmentPath(folder, last.segment), 'read-write');
    if (recovered.tornBytes > 0) await file.truncate(last.end);
    // A killed process may have left a batch or a segment's directory entry that is not on disk yet, and everything
    // recovered must be durable from now on. After a failed sync, the OS considers the batch written, so another sync
    // persists it only if it is rewritten. Earlier batches were durable before the last one was started.
    const { bytes } = files[files.length - 1] as SegmentBytes;
    await file.write([bytes.subarray(last.tail, last.end)], last.tail);
    await file.sync();
    await disk.syncFolder(folder);
    await writeEnd(endFile, lastBatch, checksum);
    const state = { segments, file, endFile, position: last.end, lastBatch, lastIndex };
    return { wal: new RaftWal(options, state), recovered };
  }

  /** Whether a call has failed. The state on disk is then unknown, and all further calls are rejected. */
  get hasFailed(): boolean {
    return this.#failure !== undefined;
  }

  /** Resolves once the records are durable. Calls must not overlap, and `records` must not be empty. */
  async append(records: readonly WalRecord[]): Promise<void> {
    await this.#guarded(async () => {
      if (this.#position >= this.#options.segmentBytes) await this.#roll();
      const bytes = encodeBatch(this.#lastBatch + 1, records, this.#options.checksum);
      await this.#file.write([bytes], this.#position);
      await this.#file.sync();
      this.#position += bytes.length;
      this.#lastBatch++;
      for (const record of records) {
        if (record.kind === 'entry') {
          this.#lastIndex = record.entry.index;
          this.#active.lastIndex = Math.max(this.#active.lastIndex, record.entry.index);
        } else if (record.kind === 'reset') {
          this.#lastIndex = record.index;
        }
      }
      await this.#noteEnd();
    });
  }

  /** Removes the segments whose entries are all at or before `index`. Must not overlap with an append. */
  async compact(index: number): Promise<void> {
    await this.#guarded(async () => {
      const { disk, folder } = this.#options;
      let removed = 0;
      for (let first = this.#closed[0]; first !== undefined && first.lastIndex <= index; first = this.#closed[0]) {
        await disk.remove(segmentPath(folder, first.segment));
        // Make each removal durable before the next, because recovery treats a gap in the numbers as corruption.
        await disk.syncFolder(folder);
        this.#closed.shift();
        removed++;
      }
      if (removed > 0) this.#options.logger.debug({ removed, index }, 'log segments removed');
    });
  }

  async close(): Promise<void> {
    await this.#endWrite.catch(() => undefined);
    await this.#file.close();
    await this.#endFile.close();
  }

  async #roll(): Promise<void> {
    const next: Segment = { segment: this.#active.segment + 1, lastIndex: 0 };
    const begun = { segment: next.segment, batch: this.#lastBatch + 1, lastIndex: this.#lastIndex };
    const { file, position } = await createSegment(this.#options, begun);
    await this.#file.close();
    this.#closed.push(this.#active);
    this.#active = next;
    this.#file = file;
    this.#position = position;
    this.#lastBatch++;
  }

  /** Starts a write to the `end` file. It waits for the previous write, but not for this one. */
  async #noteEnd(): Promise<void> {
    await this.#endWrite;
    this.#endWrite = writeEnd(this.#endFile, this.#lastBatch, this.#options.checksum);
    // The next append awaits this promise and throws its failure.
    this.#endWrite.catch(() => undefined);
  }

  async #guarded(work: () => Promise<void>): Promise<void> {
    if (this.#failure !== undefined) {
      throw new DomainError('STORAGE_FAILED', 'the write-ahead log was closed after an error', {
        cause: this.#failure,
      });
    }
    try {
      await work();
    } catch (error) {
      this.#failure = error;
      throw error;
    }
  }
}

export function entryRecord(entry: Entry): WalRecord {
  return { kind: 'entry', entry };
}

function segmentPath(folder: string, segment: number): string {
  return `${folder}/${String(segment).padStart(10, '0')}.wal`;
}

async function createSegment(
  options: WalOptions,
  { segment, batch, lastIndex }: { readonly segment: number; readonly batch: number; readonly lastIndex: number },
): Promise<{ file: DiskFile; position: number }> {
  const { disk, folder, checksum } = options;
  const bytes = encodeBatch(batch, [{ kind: 'start', version: walVersion, segment, lastIndex }], checksum);
  const file = await disk.open(segmentPath(folder, segment), 'create');
  await file.truncate(0);
  await file.write([bytes], 0);
  await file.sync();
  await disk.syncFolder(folder);
  return { file, position: bytes.length };
}

async function refuseIfShorter(endFile: DiskFile, recovered: RecoveredWal, checksum: Checksum): Promise<void> {
  const bytes = await endFile.read(0, 2 * endSlotBytes);
  const noted = Math.max(decodeEndSlot(bytes, 0, checksum), decodeEndSlot(bytes, 1, checksum));
  if (noted > recovered.lastBatch) {
    // The `end` file is the only evidence, and may exist only in the page cache. Without it, the next startup would
    // accept the log as intact. It is rewritten because, after a failed sync, a sync alone would not persist it.
    await endFile.write([bytes], 0);
    await endFile.sync();
    throw new DomainError(
      'CORRUPT_LOG',
      `the write-ahead log ends at batch ${recovered.lastBatch}, but batch ${noted} was durable, so its ` +
        'tail is corrupt: restore the file from a copy of this disk, or replace the node',
    );
  }
}

/** Records the number of a durable batch. Two slots alternate, so that a torn write leaves the previous value. */
function writeEnd(endFile: DiskFile, batch: number, checksum: Checksum): Promise<void> {
  const bytes = new Uint8Array(endSlotBytes);
  const view = viewOf(bytes);
  view.setBigUint64(0, BigInt(batch), true);
  view.setUint32(8, checksum.crc32(bytes.subarray(0, 8)), true);
  return endFile.write([bytes], (batch % 2) * endSlotBytes);
}

/** Returns 0 for a slot that is torn or was never written. */
function decodeEndSlot(bytes: Uint8Array, slot: number, checksum: Checksum): number {
  const start = slot * endSlotBytes;
  if (bytes.length < start + 12) return 0;
  const view = viewOf(bytes);
  const isGood = checksum.crc32(bytes.subarray(start, start + 8)) === view.getUint32(start + 8, true);
  return isGood ? Number(view.getBigUint64(start, true)) : 0;
}
