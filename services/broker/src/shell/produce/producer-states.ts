/** Describes the producers that a log remembers. */
import type { PartitionLog } from '@fleetmq/log';
import { sequenceModulus } from '@fleetmq/record';

interface PartitionProducer {
  readonly producerId: bigint;
  readonly producerEpoch: number;
  readonly lastSequence: number | undefined;
  readonly lastAppendTimeMs: bigint;
  readonly transactionStartOffset: bigint | undefined;
}

export function producersOf(log: PartitionLog): PartitionProducer[] {
  const starts = new Map(Array.from(log.openTransactions(), (open) => [open.producerId, BigInt(open.firstOffset)]));
  return Array.from(log.producerStates(), ([producerId, state]) => {
    const last = state.batches.at(-1);
    return {
      producerId,
      producerEpoch: state.producerEpoch,
      lastSequence: last && (last.baseSequence + last.recordCount - 1) % sequenceModulus,
      lastAppendTimeMs: BigInt(state.lastAppendTimeMs),
      transactionStartOffset: starts.get(producerId),
    };
  });
}
