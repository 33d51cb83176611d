/**
 * Compares a log's producer state with the batches that it holds. A forgotten batch would be duplicated by a retry, and
 * a batch that is remembered but missing would be acknowledged and lost (P15).
 */
import type { Replica } from '@fleetmq/broker/sim';
import type { FrameCursor } from '@fleetmq/record';
import { attribute, readBatchHeader } from '@fleetmq/record';

export class RememberedBatches {
  /** The inspected batches, by base offset. */
  readonly #producers = new Map<number, string>();
  /** For a compacted log: the batches that any replica has ever had. */
  readonly #compacted: Map<number, string> | undefined;
  /** The newest batch of each producer. */
  readonly #newest = new Map<bigint, { readonly offset: number; readonly epoch: number }>();

  constructor(compacted: Map<number, string> | undefined) {
    this.#compacted = compacted;
  }

  /** Adds the log's next batch. */
  note({ bytes, batchStart, end, trailer }: FrameCursor): void {
    const { producerId, producerEpoch, baseSequence, attributes } = readBatchHeader(bytes, batchStart, end);
    if (producerId === 0n || (attributes & attribute.control) !== 0) return;
    this.#producers.set(trailer.baseOffset, keyOf(producerId, baseSequence));
    this.#compacted?.set(trailer.baseOffset, keyOf(producerId, baseSequence));
    this.#newest.set(producerId, { offset: trailer.baseOffset, epoch: producerEpoch });
  }

  /** Describes missing or wrong state for the producers of the inspected batches, or returns undefined. */
  wrongIn({ log }: Replica, from: number, upTo: number): string | undefined {
    if (log === undefined || log.isRestoring) return undefined;
    for (const [producerId, { offset: newest, epoch }] of this.#newest) {
      const { producerEpoch = 0, batches = [] } = log.producerState(producerId) ?? {};
      // The transaction has since ended, so no batch of that epoch can be retried.
      if (producerEpoch > epoch) continue;
      const last = batches.at(-1)?.baseOffset ?? -1;
      if (last < newest) return `producer ${producerId} has a batch at ${newest}, the log remembers ${last}`;
      if (last >= log.endOffset)
        return `a batch of producer ${producerId} at ${last}, the log ends at ${log.endOffset}`;
      for (const { baseOffset, baseSequence } of batches) {
        if (baseOffset < from || baseOffset >= upTo) continue;
        // Compaction keeps each producer's last five batches, including those above the high watermark. If those are
        // truncated, an older batch that was already removed can be among the last five again.
        const found = this.#producers.get(baseOffset) ?? this.#compacted?.get(baseOffset);
        const remembered = keyOf(producerId, baseSequence);
        if (found !== remembered) return `offset ${baseOffset} holds ${found}, the log remembers ${remembered}`;
      }
    }
    return undefined;
  }
}

function keyOf(producerId: bigint, baseSequence: number): string {
  return `sequence ${baseSequence} of producer ${producerId}`;
}
