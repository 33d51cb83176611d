/** Rebuilds a log's producer state from a snapshot and the frames after it. */
import type { Offset } from '@fleetmq/shared';
import { fileName } from '../files.ts';
import type { Segments } from '../segments.ts';
import { decodeProducers, noteFrame, type ProducerMemory } from './producer-snapshot.ts';

export interface ProducerSources {
  readonly segments: Segments;
  /** The offsets of the snapshots on disk, in ascending order. */
  readonly snapshots: readonly Offset[];
}

/** Fills `memory` with the producer state as of `upTo`. Throws CORRUPT_LOG if a frame that it needs is corrupt. */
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
  await segments.scan(from, upTo, (cursor) => noteFrame(memory, cursor, checksum));
}
