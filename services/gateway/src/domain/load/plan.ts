/**
 * Divides a segment's records into batches. The same records and layout always produce the same batches, which lets
 * brokers recognize a replay.
 *
 * A round has at most one batch per partition, and its own producer epoch in which sequence numbers start at 0. A load
 * therefore stores no sequence numbers, and a broker that fences a batch has already stored both that batch and a later
 * one.
 */
import { BatchBuilder } from '@fleetmq/record';
import { type Checksum, partitionOfKey, StepMeter, type Steps } from '@fleetmq/shared';
import type { BatchLayout, Checkpoint } from './checkpoint.ts';
import type { LoadRecord } from './rows.ts';
import { sizeOf } from './segment.ts';

export interface PlannedBatch {
  readonly partition: number;
  readonly records: LoadRecord[];
  bytes: number;
}

export type Round = readonly PlannedBatch[];

export interface BuiltBatch {
  readonly partition: number;
  readonly bytes: Uint8Array;
}

export interface Spread {
  /** The number of records that the load has stored before these. */
  readonly firstIndex: number;
  /** Differs between loads, so that small ones do not all go to the same partition. */
  readonly seed: number;
  /** Overrides both the keys and the round robin. */
  readonly partition?: number | undefined;
}

/** Records without a key are assigned to partitions round robin, in runs of this length. */
const runLength = 1_000;

export function* planRounds(records: readonly LoadRecord[], layout: BatchLayout, spread: Spread): Steps<Round[]> {
  const meter = new StepMeter();
  const { partitionCount, batchBytes } = layout;
  const rounds: PlannedBatch[][] = [];
  const open = new Map<number, { readonly round: number; readonly batch: PlannedBatch }>();
  let index = spread.firstIndex;
  for (const record of records) {
    const run = spread.seed + Math.floor(index++ / runLength);
    const partition =
      spread.partition ??
      (record.key === undefined ? run % partitionCount : partitionOfKey(record.key, partitionCount));
    const size = sizeOf(record);
    let last = open.get(partition);
    if (last === undefined || last.batch.bytes + size > batchBytes) {
      last = { round: (last?.round ?? -1) + 1, batch: { partition, records: [], bytes: 0 } };
      open.set(partition, last);
      if (last.round === rounds.length) rounds.push([]);
      rounds[last.round]?.push(last.batch);
    }
    last.batch.records.push(record);
    last.batch.bytes += size;
    if (meter.add()) yield;
  }
  return rounds;
}

export function planCrc(rounds: readonly Round[], checksum: Checksum): number {
  const shape = rounds.map((round) => round.map(({ partition, records }) => [partition, records.length]));
  return checksum.crc32(new TextEncoder().encode(JSON.stringify(shape)));
}

export function* buildRounds(
  rounds: readonly Round[],
  { producerId, epoch }: Checkpoint,
  checksum: Checksum,
): Steps<BuiltBatch[][]> {
  const meter = new StepMeter();
  const built: BuiltBatch[][] = [];
  for (const [index, round] of rounds.entries()) {
    const producer = { producerId: BigInt(producerId), producerEpoch: epoch + index };
    const batches: BuiltBatch[] = [];
    for (const { partition, records, bytes } of round) {
      const builder = new BatchBuilder({ recordBytesMax: bytes, initialBytes: bytes });
      for (const { key, value, headers, timestampMs } of records) {
        builder.append(key, value, headers, timestampMs);
        if (meter.add(value?.length)) yield;
      }
      batches.push({ partition, bytes: builder.build(producer, checksum).bytes });
    }
    built.push(batches);
  }
  return built;
}
