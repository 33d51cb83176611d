import type { Disk } from './ports.ts';

/** Returns a disk's methods as properties, so that a wrapper can override some of them. */
export function forwardingTo(disk: Disk): Disk {
  return {
    open: (path, mode, options) => disk.open(path, mode, options),
    list: (folder) => disk.list(folder),
    readFile: (path) => disk.readFile(path),
    writeFileAtomic: (path, bytes) => disk.writeFileAtomic(path, bytes),
    makeFolder: (path) => disk.makeFolder(path),
    rename: (source, target) => disk.rename(source, target),
    remove: (path) => disk.remove(path),
    syncFolder: (path) => disk.syncFolder(path),
    freeBytes: () => disk.freeBytes(),
    ...(disk.stat && { stat: disk.stat.bind(disk) }),
  };
}
