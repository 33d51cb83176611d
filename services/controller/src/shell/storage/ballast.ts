/**
 * Keeps a file whose only purpose is to be deleted when another program has filled the disk to the last byte. The space
 * lets the controller start, win an election and commit the commands that free more. CockroachDB's ballast file is the
 * same idea.
 */

import {
  type Clock,
  type Disk,
  isDomainError,
  type Logger,
  type Random,
  SupervisedTask,
  type Timers,
} from '@fleetmq/shared';

interface BallastOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  /** Aborts when the data directory is lost, after which the file is left alone. */
  readonly lost?: AbortSignal;
}

export const ballastTaskName = 'maintaining the reserve file';
const fileName = 'disk-reserve';
const ballastBytes = 1024 * 1024;
const checkMs = 2_000;

/** Creates or deletes the file as the free space requires, once before it resolves and then periodically. */
export async function keepBallast({
  disk,
  clock,
  timers,
  random,
  logger,
  lost,
}: BallastOptions): Promise<SupervisedTask> {
  let exists = (await disk.list('')).includes(fileName);
  async function adjust(): Promise<void> {
    const freeBytes = await disk.freeBytes();
    if (exists && freeBytes < ballastBytes / 2) {
      await disk.remove(fileName);
      exists = false;
      logger.warn({ freeBytes }, 'disk full; released the reserve file');
    } else if (!exists && freeBytes > 4 * ballastBytes) {
      // A file system that compresses would store zeros in no space.
      await disk.writeFileAtomic(fileName, random.bytes(ballastBytes));
      exists = true;
    }
  }
  const task = new SupervisedTask({ name: ballastTaskName, clock, logger, signal: lost }, adjust);
  await task.run().catch((error: unknown) => {
    if (!isDomainError(error)) throw error;
  });
  return task.start({ timers, delayMs: checkMs });
}
