/**
 * A disk whose small durable writes go through the journal. Readers see them at once, as if they were in their files.
 *
 * It is made for logs: a file has one writer, and its bytes change only after it was truncated, or replaced by `create`
 * or `rename`. Those three revoke the file's entries first. A removed file needs nothing, because replay creates no file.
 */
import { concatBytes, type Disk, type DiskFile, forwardingTo, isDomainError } from '@fleetmq/shared';
import { isOutOfRoom } from '../files.ts';
import { type Backlog, type Extent, folderOf, writeDurably } from './backlog.ts';
import type { Journal, JournalWriter } from './journal.ts';

/** `writeBytesMax` is the size of the largest write that the journal takes. Larger ones are not written twice. */
export function journaledDisk(disk: Disk, journal: Journal, writeBytesMax: number): Disk {
  const revoke = async (path: string): Promise<void> => {
    for (const backlog of journal.backlogs.at(path)) await journal.revoke(backlog);
  };
  const writeBack = async (path: string, mayIgnore: typeof isOutOfRoom): Promise<void> => {
    for (const backlog of journal.backlogs.at(path)) {
      await backlog.writeBack(disk).catch((error: unknown) => {
        if (!isDomainError(error) || !mayIgnore(error)) throw error;
      });
    }
  };
  return {
    ...forwardingTo(disk),
    async open(path, mode, options) {
      if (mode === 'create') {
        // This keeps a sealed segment complete even if the journal is lost.
        await writeBack(folderOf(path), () => true);
        await revoke(path);
      }
      const file = await disk.open(path, mode, options);
      return new JournaledFile(file, path, journal, options?.durableWrites === true ? writeBytesMax : undefined);
    },
    async rename(source, target) {
      // A directory must take its backlog along. One whose files fail must still be able to make way for a new log.
      await writeBack(source, (error) => !isOutOfRoom(error));
      await revoke(target);
      await disk.rename(source, target);
    },
    async writeFileAtomic(path, bytes) {
      // This keeps a log's checkpoint from being ahead of its segments, so that it can open even if the journal is lost.
      await writeBack(folderOf(path), () => true);
      await disk.writeFileAtomic(path, bytes);
    },
  };
}

export class JournaledFile implements DiskFile {
  readonly path: string;
  readonly writesAreDurable: boolean;
  readonly #file: DiskFile;
  readonly #journal: Journal;
  readonly #writeBytesMax: number | undefined;

  /** Without `writeBytesMax`, writes are neither durable nor journaled. */
  constructor(file: DiskFile, path: string, journal: Journal, writeBytesMax: number | undefined) {
    this.path = path;
    this.writesAreDurable = writeBytesMax !== undefined;
    this.#file = file;
    this.#journal = journal;
    this.#writeBytesMax = writeBytesMax;
  }

  /** Whether this write would go through the journal now. */
  isJournaled(position: number, length: number): boolean {
    return length > 0 && length <= (this.#writeBytesMax ?? 0) && this.#journal.accepts(this.path, position, length);
  }

  /** An alternative to `write` that creates no promise. The writer's entry must satisfy `isJournaled`. */
  enqueue(writer: JournalWriter): void {
    this.#journal.enqueue(writer);
  }

  async write(buffers: readonly Uint8Array[], position: number): Promise<void> {
    const { path } = this;
    let length = 0;
    for (const buffer of buffers) length += buffer.length;
    if (this.isJournaled(position, length) && (await this.#journal.append({ path, position, buffers, length }))) return;
    const backlog = this.#journal.backlogs.get(path);
    if (backlog?.end === position && backlog.length > 0) await backlog.writeThrough(this.#file, buffers);
    else if (backlog !== undefined && position < backlog.end) await this.#rewrite(backlog, buffers, position);
    else if (this.writesAreDurable) await writeDurably(this.#file, buffers, position);
    else await this.#file.write(buffers, position);
  }

  async read(position: number, length: number, into?: Uint8Array): Promise<Uint8Array> {
    // A write-back may finish during the read, so the backlog's part is copied first.
    const recent = this.#copyBacklog(position, position + length);
    if (recent?.position === position && recent.bytes.length === length) return recent.bytes;
    const stored = await this.#file.read(position, length, into);
    if (recent === undefined) return stored;
    const bytes = new Uint8Array(Math.max(stored.length, recent.position + recent.bytes.length - position));
    bytes.set(stored);
    bytes.set(recent.bytes, recent.position - position);
    return bytes;
  }

  async size(): Promise<number> {
    const backlog = this.#journal.backlogs.get(this.path);
    const end = backlog === undefined || backlog.length === 0 ? 0 : backlog.end;
    return Math.max(await this.#file.size(), end);
  }

  async truncate(size: number): Promise<void> {
    const backlog = this.#journal.backlogs.get(this.path);
    if (backlog !== undefined && size < backlog.end) await this.#journal.revoke(backlog);
    await this.#file.truncate(size);
  }

  sync(): Promise<void> {
    const sync = (): Promise<void> => this.#file.sync();
    return this.#journal.backlogs.get(this.path)?.betweenWrites(sync) ?? sync();
  }

  close(): Promise<void> {
    return this.#file.close();
  }

  /**
   * A log's recovery writes its tail again to be sure that it is durable. What only the journal has is left out, so that
   * the log can open on a full disk.
   */
  #rewrite(backlog: Backlog, buffers: readonly Uint8Array[], position: number): Promise<void> {
    return backlog.betweenWrites(async () => {
      const bytes = concatBytes(buffers);
      const isCovered = !backlog.isDoubtful && position + bytes.length <= backlog.end;
      const length = isCovered ? backlog.extent.position - position : bytes.length;
      if (length > 0) await writeDurably(this.#file, [bytes.subarray(0, length)], position);
    });
  }

  /** Returns the part of the backlog between these positions, if there is any. */
  #copyBacklog(from: number, to: number): Extent | undefined {
    const extent = this.#journal.backlogs.get(this.path)?.extent;
    if (extent === undefined) return undefined;
    const start = Math.max(from, extent.position);
    const end = Math.min(to, extent.position + extent.bytes.length);
    if (start >= end) return undefined;
    return { position: start, bytes: extent.bytes.slice(start - extent.position, end - extent.position) };
  }
}
