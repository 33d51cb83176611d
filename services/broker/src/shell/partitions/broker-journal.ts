/** Opens the broker's journal, and the disk through which its logs use it. */

import { type Journal, type JournalOptions, journaledDisk, openJournal } from '@fleetmq/log';
import { type Disk, DomainError, isDomainError } from '@fleetmq/shared';
import type { BrokerConfig } from '../../config.ts';
import { admitWriteBack } from '../disk-headroom.ts';

type JournalPorts = Omit<JournalOptions, 'checkpointBytes' | 'checkpointMs' | 'admit'> & {
  readonly freeBytes?: (() => Promise<number>) | undefined;
};

/** Rejects with CORRUPT_LOG if the journal is corrupt. */
export async function openBrokerJournal(
  { journal: settings, data, limits }: BrokerConfig,
  ports: JournalPorts,
): Promise<{ readonly journal: Journal; readonly logDisk: Disk }> {
  const { 'write-bytes': writeBytes, 'checkpoint-bytes': checkpointBytes, 'checkpoint-ms': checkpointMs } = settings;
  const { freeBytes } = ports;
  const admit =
    freeBytes && (async (bytes: number) => admitWriteBack(await freeBytes(), bytes, limits['disk-headroom-bytes']));
  try {
    const journal = await openJournal({ ...ports, checkpointBytes, checkpointMs, admit });
    return { journal, logDisk: journaledDisk(ports.disk, journal, writeBytes) };
  } catch (cause) {
    if (!isDomainError(cause) || cause.code !== 'CORRUPT_LOG') throw cause;
    const advice =
      `To start anyway, move ${data.folder}/journal elsewhere. Partitions with other replicas will copy the records ` +
      'from them; the others lose those of the last seconds before the crash';
    throw new DomainError('CORRUPT_LOG', `the journal is corrupt: ${cause.message}. ${advice}`, { cause });
  }
}
