/**
 * The clean shutdown marker, a file that exists only if the last incarnation to use this directory closed all its logs
 * cleanly. It is durably removed before anything else touches the directory, so a crash always looks like a crash
 * (P14). It contains that incarnation's broker epoch, which lets the controllers detect a directory restored from an
 * older image (KIP-966).
 */
import type { BrokerEpoch, Disk } from '@fleetmq/shared';

const fileName = 'clean';

/**
 * Removes the marker and returns the broker epoch of the incarnation that shut down cleanly. Returns 0 if the marker
 * has no epoch, as in older versions, and undefined if the last shutdown was not clean.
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
