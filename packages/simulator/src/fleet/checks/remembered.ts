/**
 * Compares a log's producer state with the batches that it holds. A forgotten batch would be duplicated by a retry, and
 * a batch that is remembered but missing would be acknowledged and lost (P15).
 */
import type { Replica } from '@fleetmq/broker/sim';
import type { FrameCursor } from '@fleetmq/record';
import { attribute, readBatchHeader } from '@fleetmq/record';

export class RememberedBatches {
  /** Batches that were looked at, by their first offset. */
  readonly #producers = new Map<number, string>();
  /** Those that any replica has had, where they may have been compacted. */
  readonly #compacted: Map<number, string> | undefined;
  /** The newest one of each producer. */
  readonly #newest = new Map<bigint, { readonly offset: number; readonly epoch: number }>();

  constructor(compacted: Map<number, string> | undefined) {
    this.#compacted = compacted;
  }

  /** One more batch of the log, in order. */
  note({ bytes, batchStart, end, trailer }: FrameCursor): void {
    const { producerId, producerEpoch, baseSequence, attributes } = readBatchHeader(bytes, batchStart, end);
    if (producerId === 0n || (attributes & attribute.control) !== 0) return;
    this.#producers.set(trailer.baseOffset, keyOf(producerId, baseSequence));
    this.#compacted?.set(trailer.baseOffset, keyOf(producerId, baseSequence));
    this.#newest.set(producerId, { offset: trailer.baseOffset, epoch: producerEpoch });
  }

  /** What the log has forgotten, or remembers wrongly, of the producers whose batches were looked at; undefined when nothing. */
  wrongIn({ log }: Replica, from: number, upTo: number): string | undefined {
    if (log === undefined || log.isRestoring) return undefined;
    for (const [producerId, { offset: newest, epoch }] of this.#newest) {
      const { producerEpoch = 0, batches = [] } = log.producerState(producerId) ?? {};
      // Its transaction has ended since: nothing of that epoch can come again.
      if (producerEpoch > epoch) continue;
      const last = batches.at(-1)?.baseOffset ?? -1;
      if (last < newest) return `producer ${producerId} has a batch at ${newest}, the log remembers ${last}`;
      if (last >= log.endOffset)
        return `a batch of producer ${producerId} at ${last}, the log ends at ${log.endOffset}`;
      for (const { baseOffset, baseSequence } of batches) {
        if (baseOffset < from || baseOffset >= upTo) continue;
        // Of each producer compaction keeps the last five batches, and those above the watermark count, too: where they are cut off,
        // an older one is among the last five again that is there no more.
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
