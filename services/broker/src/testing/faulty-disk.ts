/** A disk whose next writes or syncs fail on request, for files with a matching path. */
import { type Disk, type DiskFile, DomainError, forwardingTo } from '@fleetmq/shared';

export class FaultyDisk {
  /** Matches the paths of segments whose syncs fail. */
  failSyncOf: RegExp | undefined;
  /** Matches the paths of files whose writes fail because the disk is full. */
  fullFor: RegExp | undefined;
  /** The error for those writes. LIMIT_EXCEEDED simulates too many open files. */
  fullCode: 'DISK_FULL' | 'LIMIT_EXCEEDED' = 'DISK_FULL';
  /** Matches the paths of segments that cannot be read. */
  failReadOf: RegExp | undefined;
  /** Writes to segments wait for this promise. */
  hanging: Promise<void> | undefined;
  /** Awaited before a write fails because the disk is full. */
  beforeFull: () => Promise<void> = () => Promise.resolve();

  readonly wrap = (disk: Disk): Disk => ({
    ...forwardingTo(disk),
    open: async (path, mode, options) => this.#wrapFile(await disk.open(path, mode, options)),
    writeFileAtomic: async (path, bytes) => {
      if (this.fullFor?.test(path) === true) throw new DomainError(this.fullCode, `${path}: no room`);
      await disk.writeFileAtomic(path, bytes);
    },
    rename: async (source, target) => {
      if (this.fullFor?.test(target) === true) {
        await this.beforeFull();
        throw new DomainError(this.fullCode, `${target}: no room`);
      }
      await disk.rename(source, target);
    },
  });

  #wrapFile(file: DiskFile): DiskFile {
    return {
      path: file.path,
      write: async (buffers, position) => {
        if (this.fullFor?.test(file.path) === true) {
          await this.beforeFull();
          throw new DomainError(this.fullCode, `${file.path}: no room`);
        }
        if (file.path.endsWith('.log')) await this.hanging;
        await file.write(buffers, position);
      },
      sync: async () => {
        if (this.failSyncOf?.test(file.path) === true) throw new DomainError('STORAGE_FAILED', `${file.path}: EIO`);
        await file.sync();
      },
      read: async (position, length, into) => {
        if (this.failReadOf?.test(file.path) === true) throw new DomainError('STORAGE_FAILED', `${file.path}: EIO`);
        return file.read(position, length, into);
      },
      truncate: (size) => file.truncate(size),
      size: () => file.size(),
      close: () => file.close(),
    };
  }
}
