/** An open file on the in-memory disk. */
import { concatBytes, type DiskFile, DomainError, type FileStatus } from '@fleetmq/shared';
import type { Inode } from './memory-inode.ts';

export type OperationKind = 'open' | 'write' | 'read' | 'sync' | 'truncate' | 'rename' | 'remove' | 'sync-folder';

export interface DiskOperation {
  readonly kind: OperationKind;
  readonly path: string;
  /** The size of a write. */
  readonly bytes: number;
}

/** How many bytes of an operation succeed, and the error that ends it. */
export interface Admission {
  readonly bytes: number;
  readonly error: DomainError | undefined;
}

/** Applies the disk's injected faults and capacity limit. */
interface Gate {
  admit(operation: DiskOperation, growth: number): Admission;
}

export class MemoryFile implements DiskFile {
  readonly path: string;
  readonly writesAreDurable: boolean;
  readonly #disk: Gate;
  readonly #inode: Inode;
  #isClosed = false;

  constructor(disk: Gate, path: string, inode: Inode, writesAreDurable: boolean) {
    this.#disk = disk;
    this.path = path;
    this.#inode = inode;
    this.writesAreDurable = writesAreDurable;
  }

  async write(buffers: readonly Uint8Array[], position: number): Promise<void> {
    const bytes = concatBytes(buffers);
    const admitted = this.#admit('write', bytes.length, position + bytes.length - this.#inode.content.length);
    if (admitted.bytes > 0) this.#inode.apply({ position, bytes: bytes.subarray(0, admitted.bytes) });
    if (admitted.error !== undefined) throw admitted.error;
    if (this.writesAreDurable) await this.sync();
  }

  async read(position: number, length: number, into?: Uint8Array): Promise<Uint8Array> {
    this.#expect('read');
    const bytes = this.#inode.content.subarray(position, position + length);
    if (into === undefined) return bytes.slice();
    into.set(bytes);
    return into.subarray(0, bytes.length);
  }

  async sync(): Promise<void> {
    this.#expect('sync');
    this.#inode.sync();
  }

  async truncate(size: number): Promise<void> {
    this.#expect('truncate');
    if (size !== this.#inode.content.length) this.#inode.apply({ size });
  }

  async size(): Promise<number> {
    this.#checkOpen();
    return this.#inode.content.length;
  }

  async stat(): Promise<FileStatus> {
    return this.#inode.status;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
  }

  #admit(kind: OperationKind, bytes: number, growth: number): Admission {
    this.#checkOpen();
    return this.#disk.admit({ kind, path: this.path, bytes }, growth);
  }

  #expect(kind: OperationKind): void {
    const { error } = this.#admit(kind, 0, 0);
    if (error !== undefined) throw error;
  }

  #checkOpen(): void {
    if (this.#isClosed) throw new DomainError('STORAGE_FAILED', `${this.path} is closed`);
  }
}
