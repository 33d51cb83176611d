/** Corrupts and reads the replicas of a repair trial directly on their disks, bypassing the code under test. */
import type { MemoryDisk } from '@fleetmq/log/testing';
import { FrameCursor } from '@fleetmq/record';
import type { Random } from '@fleetmq/shared';
import { nodeChecksum } from '@fleetmq/shared/node';
import { chooseDamage, type Damage, damaged } from '../../rot.ts';
import { segmentsOf } from '../checks/committed.ts';
import { storedSegment } from '../checks/stored-segment.ts';
import { oneOf } from '../operations.ts';

type Partition = Parameters<typeof segmentsOf>[1];

interface StoredFrame {
  readonly path: string;
  readonly position: number;
  readonly bytes: Uint8Array;
  readonly offsets: readonly number[];
  readonly leaderEpoch: number;
  readonly isEmpty: boolean;
}

const sectorBytes = 512;
const damageKinds = ['flip', 'flip', 'flip', 'zero', 'zero', 'cut', 'lost'] as const;

/**
 * Corrupts one batch on every disk, and a few more on some of them. The damage may reach neighboring batches. Returns the
 * offsets that are intact on no disk, in order. The brokers must have shut down cleanly.
 */
export function corrupt(disks: readonly MemoryDisk[], partition: Partition, random: Random): number[] {
  const replicas = disks.map((disk) => ({ disk, frames: framesOn(disk, partition) }));
  const offsets = [...new Set(replicas.flatMap(({ frames }) => frames.flatMap((frame) => frame.offsets)))];
  for (const share of [1, 0.6, 0.6, 0.3]) {
    const offset = oneOf(random, offsets);
    for (const { disk, frames } of replicas) {
      const frame = frames.find((each) => each.offsets.includes(offset));
      if (frame !== undefined && random.next() < share) corruptFrame(disk, frame, random);
    }
  }
  const intactFrames = replicas.flatMap(({ disk, frames }) => frames.filter((frame) => isIntact(disk, frame)));
  const intact = new Set(intactFrames.flatMap((frame) => frame.offsets));
  return offsets.filter((offset) => !intact.has(offset));
}

/** Describes each offset that has a valid frame. Replicas may divide the offsets that were given up into different frames. */
export function describeOffsets(disk: MemoryDisk, partition: Partition): string[] {
  return framesOn(disk, partition).flatMap(({ bytes, offsets, leaderEpoch, isEmpty }) => {
    const content = isEmpty ? 'no record' : `checksum ${nodeChecksum.crc32(bytes).toString(16)}`;
    return offsets.map((offset) => `offset ${offset} has epoch ${leaderEpoch} and ${content}`);
  });
}

function framesOn(disk: MemoryDisk, partition: Partition): StoredFrame[] {
  const frames: StoredFrame[] = [];
  for (const path of segmentsOf(disk, partition)) {
    const cursor = new FrameCursor(storedSegment(disk, path));
    while (cursor.next() === 'frame' && cursor.hasValidChecksum(nodeChecksum)) {
      const { baseOffset, endOffset, leaderEpoch, recordCount } = cursor.trailer;
      const offsets = Array.from({ length: endOffset - baseOffset }, (_, index) => baseOffset + index);
      const bytes = cursor.bytes.slice(cursor.start, cursor.end);
      frames.push({ path, position: cursor.start, bytes, offsets, leaderEpoch, isEmpty: recordCount === 0 });
    }
  }
  return frames;
}

function corruptFrame(disk: MemoryDisk, { path, position, bytes }: StoredFrame, random: Random): void {
  if (disk.peek(path) === undefined) return;
  const damage = chooseDamage(oneOf(random, damageKinds), bytes.length, random);
  if (damage.kind === 'lost') disk.lose(path);
  else disk.damage(path, (file) => damaged(file, shifted(damage, position)));
}

/** Moves corruption that was chosen for a frame to the frame's position in its file. */
function shifted(damage: Damage, position: number): Damage {
  if (damage.kind === 'flip') return { ...damage, bits: damage.bits.map((bit) => bit + 8 * position) };
  if (damage.kind === 'cut') return { ...damage, size: damage.size + position };
  if (damage.kind === 'lost') return damage;
  const from = damage.from + position - (position % sectorBytes);
  return { ...damage, from, to: from + sectorBytes };
}

function isIntact(disk: MemoryDisk, { path, position, bytes }: StoredFrame): boolean {
  const stored = disk.peek(path)?.subarray(position, position + bytes.length);
  return stored !== undefined && Buffer.compare(stored, bytes) === 0;
}
