/**
 * A disk whose power can be cut: an ext4 image in a file, mounted through a loop device. It is removed with its slot.
 */
import * as fs from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { DomainError } from '@fleetmq/shared';
import { run } from '../chaos/command.ts';
import { loopsOn } from '../chaos/slot.ts';
import { hangMs } from '../hang-limit.ts';

export class ImageDisk {
  /** The mount point. */
  readonly folder: string;
  readonly #image: string;

  private constructor(folder: string) {
    this.folder = folder;
    this.#image = `${folder}.ext4`;
  }

  /** Creates `folder`, and stores the image next to it. */
  static async create(folder: string, sizeMiB: number): Promise<ImageDisk> {
    const disk = new ImageDisk(folder);
    await makeImage(disk.#image, sizeMiB);
    fs.mkdirSync(folder);
    await mountImage(disk.#image, folder);
    return disk;
  }

  /** Remounts the image after a power cut, which replays its journal. Every process that used it must have exited. */
  async recover(): Promise<void> {
    await insist(() => run('umount', [this.folder]));
    // While anything holds the file system that was shut down, a new mount would reuse it.
    await insist(async () => {
      if (loopsOn(this.#image).length > 0) throw new DomainError('NOT_AVAILABLE', `${this.#image} is still in use`);
    });
    await mountImage(this.#image, this.folder);
  }
}

/** Makes unmounts below `folder` propagate to the mount namespaces that copy this machine's mounts. */
export async function shareMounts(folder: string): Promise<void> {
  await run('mount', ['--bind', folder, folder]);
  await run('mount', ['--make-shared', folder]);
}

/** Creates a sparse ext4 image. */
export async function makeImage(image: string, sizeMiB: number): Promise<void> {
  await run('truncate', ['-s', `${sizeMiB}M`, image]);
  // Disable lazy initialization, so that no kernel thread has work to do later.
  await run('mkfs.ext4', ['-q', '-F', '-m', '0', '-E', 'lazy_itable_init=0,lazy_journal_init=0', image]);
}

export async function mountImage(image: string, folder: string): Promise<void> {
  await run('mount', ['-o', 'loop', image, folder]);
}

/** Retries `action`, because a file system or loop device can stay busy briefly after its last user exits. */
async function insist(action: () => Promise<unknown>): Promise<void> {
  const deadlineMs = performance.now() + hangMs;
  for (;;) {
    try {
      await action();
      return;
    } catch (error) {
      if (performance.now() > deadlineMs) throw error;
      await delay(20);
    }
  }
}
