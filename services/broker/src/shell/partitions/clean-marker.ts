/**
 * The mark of a clean stop: a file that is there exactly when the last life of this folder closed all its logs in order. It
 * is taken away, durably, before anything else is done with the folder; a crash therefore always looks like one (P14). It holds
 * the broker epoch of that life, by which the controllers know a folder that was restored from an older image (KIP-966).
 */
import type { BrokerEpoch, Disk } from '@fleetmq/shared';

const fileName = 'clean';

/**
 * Broker epoch of the life that stopped cleanly, 0 if the mark does not say it, as those of older versions; undefined: the last
 * stop was not clean. The mark is gone when this resolves.
 */
export async function takeCleanMark(disk: Disk): Promise<BrokerEpoch | undefined> {
  const mark = await disk.readFile(fileName);
  if (mark === undefined) return undefined;
  await disk.remove(fileName);
  await disk.syncFolder('');
  const text = new TextDecoder().decode(mark).trim();
  return (/^\d{1,15}$/.test(text) ? Number(text) : 0) as BrokerEpoch;
}

export async function leaveCleanMark(disk: Disk, brokerEpoch: BrokerEpoch): Promise<void> {
  await disk.writeFileAtomic(fileName, new TextEncoder().encode(`${brokerEpoch}\n`));
}
