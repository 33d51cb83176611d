/** A machine's own ext4 disk. A tmpfs would not do, because its files count towards the memory limit. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, statfsSync } from 'node:fs';
import { basename, join } from 'node:path';

const sectorBytes = 512;

export class Disk {
  readonly path: string;
  readonly #device: string;

  constructor(path: string) {
    this.path = path;
    mkdirSync(path);
    // Otherwise the kernel initializes the disk in the background, which would count as the server's writes.
    const options = ['-q', '-m', '0', '-N', '20000', '-E', 'lazy_itable_init=0'];
    execFileSync('mkfs.ext4', [...options, `${path}.img`, '2G']);
    execFileSync('mount', ['-o', 'loop', `${path}.img`, path]);
    this.#device = basename(execFileSync('findmnt', ['-n', '-o', 'SOURCE', path], { encoding: 'utf8' }).trim());
  }

  /** What has reached the device, including the file system's journal. */
  get writtenBytes(): number {
    const fields = readFileSync(`/sys/block/${this.#device}/stat`, 'utf8').trim().split(/\s+/);
    return Number(fields[6]) * sectorBytes;
  }

  get usedBytes(): number {
    const { blocks, bfree, bsize } = statfsSync(this.path);
    return (blocks - bfree) * bsize;
  }

  /** Takes all free space, as another program might. The command fails once it has. */
  fill(): void {
    spawnSync('fallocate', ['-l', '2G', join(this.path, 'ballast')]);
  }

  remove(name: 'ballast' | 'data'): void {
    rmSync(join(this.path, name), { recursive: true });
  }
}
