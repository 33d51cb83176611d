/** Rebuilds a log's producer state from a snapshot and the frames after it. */
import type { Offset } from '@fleetmq/shared';
import { fileName, salvageAdvice } from '../files.ts';
import { DamagedRangeError } from '../repair/damage.ts';
import type { LogFolder } from '../segment.ts';
import type { HeaderVisitor, Segments } from '../segments.ts';
import { decodeProducers, noteFrame, type ProducerMemory } from './producer-snapshot.ts';

export interface ProducerSources {
  readonly segments: Segments;
  /** The offsets of the snapshots on disk, in ascending order. */
  readonly snapshots: readonly Offset[];
}

/** Fills `memory` with the producer state as of `upTo`. Throws the errors of `producerVisitor`. */
export async function replayProducers(
  { segments, snapshots }: ProducerSources,
  memory: ProducerMemory,
  upTo: Offset,
): Promise<void> {
  const { disk, path, checksum } = segments.folder;
  const first = segments.list[0]?.baseOffset ?? upTo;
  let from: Offset = first;
  memory.clear();
  for (const offset of [...snapshots].reverse()) {
    if (offset > upTo || offset < first) continue;
    const bytes = await disk.readFile(`${path}/${fileName(offset, 'producers')}`);
    if (!decodeProducers(bytes, offset, memory, checksum)) continue;
    from = offset;
    break;
  }
  await segments.scan(from, upTo, producerVisitor(memory, segments.folder));
}

/**
 * Notes each frame in `memory`. It throws CORRUPT_LOG for unidentifiable bytes while a transaction is open, because they
 * may have been its marker, and the transaction would then get the outcome of its producer's next one.
 */
export function producerVisitor(memory: ProducerMemory, folder: LogFolder): HeaderVisitor {
  return {
    visit: (cursor) => noteFrame(memory, cursor, folder.checksum),
    skip(damage) {
      if (!memory.transactions.open().next().done && !folder.isSalvaging) {
        const reason = `${damage.reason}; they may have ended a transaction; ${salvageAdvice(folder)}`;
        throw new DamagedRangeError({ ...damage, reason });
      }
      folder.producersLackFrom = Math.min(damage.startOffset, folder.producersLackFrom ?? damage.startOffset);
    },
  };
}
