/**
 * Wraps a disk to measure the duration of each sync and synchronous write, for metrics. Other calls pass straight
 * through.
 */
import { type Clock, type Disk, type DiskFile, forwardingTo } from '@fleetmq/shared';

export function timedDisk(disk: Disk, clock: Clock, onSync: (durationMs: number) => void): Disk {
  return {
    ...forwardingTo(disk),
    open: async (path, mode, options) => timedFile(await disk.open(path, mode, options), clock, onSync),
  };
}

function timedFile(file: DiskFile, clock: Clock, onSync: (durationMs: number) => void): DiskFile {
  const timed = async (work: () => Promise<void>): Promise<void> => {
    const startMs = clock.monotonicMs();
    await work();
    onSync(clock.monotonicMs() - startMs);
  };
  const { writesAreDurable = false } = file;
  return {
    path: file.path,
    writesAreDurable,
    write(buffers, position) {
      const write = (): Promise<void> => file.write(buffers, position);
      return writesAreDurable ? timed(write) : write();
    },
    read: (position, length, into) => file.read(position, length, into),
    sync: () => timed(() => file.sync()),
    truncate: (size) => file.truncate(size),
    size: () => file.size(),
    close: () => file.close(),
  };
}
