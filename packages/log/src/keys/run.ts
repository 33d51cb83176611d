/**
 * A run indexes one range of offsets, with a tree of records and a tree of erasure markers. Its bytes never change, and
 * are in a file or in memory. No byte is used before it has been verified.
 */
import { type Checksum, concatBytes, DomainError, isDomainError, WireReader, WireWriter } from '@fleetmq/shared';
import { newEnvelope, openEnvelope, sealEnvelope } from '../files.ts';
import { type PageRef, readChildren, readRef, writeRef } from './pages.ts';
import type { KeyIndexResources, Page } from './resources.ts';

/** The offsets from `from` up to, but not including, `to`. */
export interface Offsets {
  readonly from: number;
  readonly to: number;
}

export interface RunSummary extends Offsets {
  /** The leader epoch at the last offset. A log that has this epoch there also has the same earlier records. */
  readonly lastEpoch: number;
  /** The size of the frames when they were indexed. */
  readonly logBytes: number;
  readonly records: PageRef | undefined;
  readonly markers: PageRef | undefined;
}

/** A run is corrupt, or has been removed while it was being read. */
export class LostRunError extends DomainError {
  readonly run: Run;

  constructor(run: Run, reason: string) {
    super('STORAGE_FAILED', `cannot read ${run.path}: ${reason}`);
    this.run = run;
  }
}

const magic = 'FMQY';
const lengthBytes = 4;
const footerBytesMax = 4608;
const readAheadBytes = 128 * 1024;

export class Run {
  readonly summary: RunSummary;
  readonly sizeBytes: number;
  /** Undefined for a run in memory. */
  readonly path: string | undefined;
  /** It advances when records are deleted or indexed again. The entries before it are ignored. */
  from: number;
  readonly to: number;
  /** Whether this run only stands in for frames that could not be read. It then has no entries. */
  isUnreadable = false;
  /** Whether its offsets are to be indexed again, because many of its records are gone. */
  isStale = false;
  isEvicted = false;
  /** Once this is set, its file must not be opened again. */
  isClosed = false;
  readonly #resources: KeyIndexResources;
  readonly #bytes: Uint8Array | undefined;

  constructor(
    resources: KeyIndexResources,
    summary: RunSummary,
    content: Uint8Array | { readonly path: string; readonly sizeBytes: number },
  ) {
    const isInMemory = content instanceof Uint8Array;
    this.#resources = resources;
    this.#bytes = isInMemory ? content : undefined;
    this.summary = summary;
    this.path = isInMemory ? undefined : content.path;
    this.sizeBytes = isInMemory ? content.length : content.sizeBytes;
    this.from = summary.from;
    this.to = summary.to;
  }

  /** Returns undefined if the file is corrupt or belongs to another log. */
  static open(resources: KeyIndexResources, path: string): Promise<Run | undefined> {
    return resources.withFile(path, async (file) => {
      const sizeBytes = await file.size();
      const end = await file.read(Math.max(0, sizeBytes - footerBytesMax), Math.min(sizeBytes, footerBytesMax));
      const summary = decodeFooter(end, path, resources.ports.checksum);
      return summary && new Run(resources, summary, { path, sizeBytes });
    });
  }

  /** The share of `summary.logBytes` from `from` on. */
  get logBytes(): number {
    return Math.ceil((this.summary.logBytes * (this.to - this.from)) / (this.to - this.summary.from));
  }

  /** The pages of a run in memory. */
  get bytes(): Uint8Array | undefined {
    return this.#bytes;
  }

  /** Throws LostRunError, or LIMIT_EXCEEDED if too many files are open. */
  async page(ref: PageRef): Promise<Page> {
    const cached = this.#resources.cachedPage(ref);
    if (cached !== undefined) return cached;
    const bytes = this.#verified(await this.#read(ref.position, ref.length), ref);
    const page = ref.height === 0 ? bytes : readChildren(bytes);
    if (this.path !== undefined) this.#resources.cachePage(ref, page);
    return page;
  }

  /** Yields the leaves of a tree in order, bypassing the cache. */
  async *leaves(root: PageRef | undefined): AsyncGenerator<Uint8Array, void> {
    const pending = root === undefined ? [] : [root];
    let block: Uint8Array = new Uint8Array(0);
    let blockPosition = 0;
    for (let ref = pending.pop(); ref !== undefined; ref = pending.pop()) {
      const { height, position, length } = ref;
      if (height > 0) {
        pending.push(...readChildren(this.#verified(await this.#read(position, length), ref)).reverse());
        continue;
      }
      if (position + length > blockPosition + block.length) {
        block = await this.#read(position, Math.min(Math.max(length, readAheadBytes), this.sizeBytes - position));
        blockPosition = position;
      }
      yield this.#verified(block.subarray(position - blockPosition, position - blockPosition + length), ref);
    }
  }

  async #read(position: number, length: number): Promise<Uint8Array> {
    if (this.#bytes !== undefined) return this.#bytes.subarray(position, position + length);
    if (this.isClosed) throw new LostRunError(this, 'the run has been removed');
    try {
      return await this.#resources.withFile(this.path as string, (file) => file.read(position, length));
    } catch (error) {
      if (!isDomainError(error) || error.code === 'LIMIT_EXCEEDED') throw error;
      throw new LostRunError(this, error.message);
    }
  }

  #verified(bytes: Uint8Array, { position, length, crc }: PageRef): Uint8Array {
    if (bytes.length === length && this.#resources.ports.checksum.crc32(bytes) === crc) return bytes;
    throw new LostRunError(this, `the page at byte ${position} fails its checksum`);
  }
}

/** The footer includes the checksum of the file's path, so that no other partition can use the file. */
export function encodeFooter(summary: RunSummary, path: string, checksum: Checksum): Uint8Array {
  const writer = newEnvelope(magic).fixed32(crcOfPath(path, checksum));
  writer.varint(summary.from).varint(summary.to).varint(summary.lastEpoch).varint(summary.logBytes);
  for (const root of [summary.records, summary.markers]) {
    writer.varint(root === undefined ? 0 : 1);
    if (root !== undefined) writeRef(writer, root);
  }
  const envelope = sealEnvelope(writer, checksum);
  return concatBytes([envelope, new WireWriter(lengthBytes).fixed32(envelope.length).finish()]);
}

function decodeFooter(bytes: Uint8Array, path: string, checksum: Checksum): RunSummary | undefined {
  const end = bytes.length - lengthBytes;
  const start = end < 0 ? -1 : end - new WireReader(bytes, end).fixed32();
  if (start < 0) return undefined;
  return openEnvelope(new Uint8Array(bytes.subarray(start, end)), magic, checksum, (reader) => {
    if (reader.fixed32() !== crcOfPath(path, checksum)) throw new DomainError('CORRUPT_LOG', 'a run of another log');
    const readRoot = (): PageRef | undefined => (reader.varint() === 0 ? undefined : readRef(reader));
    return {
      from: reader.varint(),
      to: reader.varint(),
      lastEpoch: reader.varint(),
      logBytes: reader.varint(),
      records: readRoot(),
      markers: readRoot(),
    };
  });
}

function crcOfPath(path: string, checksum: Checksum): number {
  return checksum.crc32(new TextEncoder().encode(path));
}
