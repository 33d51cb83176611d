/** What the checks need to know about a restore that borrows remote logs. */
import { Archive, rangeFromProto, readRanges, shiftProducerId } from '@fleetmq/broker/sim';
import type { RestorePlan } from '@fleetmq/gen/broker/archive';
import { nodeChecksum } from '@fleetmq/shared/node';
import { type Frame, framesOf, type Ledger } from '../backup/ledger.ts';
import { type Objects, storeOf } from '../backup/store.ts';

export const doneMeansCopied = 'a restore is done only when it no longer needs its source';

/** Adds the frames that the plan borrows to the restoring cluster's ledger, with the producer IDs that they must get. */
export async function expectBorrowed(ledger: Ledger, plan: RestorePlan, objects: Objects): Promise<void> {
  const { signal } = new AbortController();
  const archive = new Archive(storeOf(objects), plan.summary?.clusterId ?? '', nodeChecksum);
  const history = await archive.history(signal);
  const shifted = (frame: Frame): Frame =>
    frame.producerId === 0n ? frame : { ...frame, producerId: shiftProducerId(frame.producerId, plan.producerIdShift) };
  for (const { topic, ranges, borrowedPartitions } of plan.topics) {
    for (const range of ranges.filter(({ partition }) => borrowedPartitions.includes(partition)).map(rangeFromProto)) {
      const frames: Frame[] = [];
      const borrowed = { ...range, endOffset: range.remote?.endOffset ?? 0 };
      for await (const event of readRanges([borrowed], { archive, history, signal }))
        if (event.missing === undefined) frames.push(...framesOf(event.frames).map(shifted));
      ledger.borrow({ topic: topic?.state?.name ?? '', partition: range.partition }, frames);
    }
  }
}
