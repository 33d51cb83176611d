/**
 * Decides which batches of a connection may start a producer's sequence numbers in a log that does not know the producer,
 * as after its topic was recreated. Kafka lets any batch do that, and so can lose a first batch that fails while the second
 * is in flight: the log accepts the second, and then refuses the retry of the first.
 *
 * Here, a batch must not follow one that is unacknowledged. A client retries from its oldest batch, so a sequence number
 * that does not increase shows that there is no such batch.
 */
import type { BatchSequence } from '@fleetmq/kafka';

const partitionsMax = 10_000;

export class SequenceStarts {
  /** The latest batch of each partition, while it is in flight or is expected to be retried. */
  readonly #unsettled = new Map<string, BatchSequence>();

  /** Call this for every batch, in request order. Returns whether it is its producer's oldest unacknowledged one. */
  begin(key: string, batch: BatchSequence): boolean {
    const previous = this.#unsettled.get(key);
    this.#unsettled.delete(key);
    this.#unsettled.set(key, batch);
    if (this.#unsettled.size > partitionsMax) this.#unsettled.delete(this.#unsettled.keys().next().value as string);
    return previous?.producerId !== batch.producerId || batch.baseSequence <= previous.baseSequence;
  }

  /** The batch was written, or its client will not send it again. */
  settle(key: string, batch: BatchSequence): void {
    if (this.#unsettled.get(key) === batch) this.#unsettled.delete(key);
  }
}
