/**
 * Decodes received batches in order. Large compressed batches are decompressed on another thread if the codec has one,
 * and the next ones start while the application processes the current one, so that it seldom waits.
 *
 * Batches and their errors are delivered in buffer order, whichever finishes first. At most `aheadMax` batches are
 * decompressed ahead, each within the 4 MiB limit of one batch. A batch that a seek or a pause has dropped is discarded
 * together with its decompressed bytes.
 */
import { type OpenBatch, type OpenBatchOptions, openBatchInBackground } from '@fleetmq/record';
import type { ReceiveBuffer } from './buffer.ts';
import type { BufferedBatch } from './record.ts';

/** Two batches keep the thread busy while the application moves from one batch to the next. */
const aheadMax = 2;

export class BatchOpener {
  readonly #options: OpenBatchOptions;
  readonly #buffer: ReceiveBuffer;
  readonly #begun = new WeakMap<BufferedBatch, OpenBatch | Promise<OpenBatch>>();

  constructor(options: OpenBatchOptions, buffer: ReceiveBuffer) {
    this.#options = options;
    this.#buffer = buffer;
  }

  /** Decodes `bytes`, the contents of `buffered`, which was just removed from the buffer. */
  open(buffered: BufferedBatch, bytes: Uint8Array): OpenBatch | Promise<OpenBatch> {
    const batch = this.#begun.get(buffered) ?? openBatchInBackground(bytes, this.#options);
    // Decoding ahead only helps on another thread. Doing it synchronously would just delay the caller.
    if (batch instanceof Promise) for (let i = 0; i < aheadMax; i++) this.#begin(this.#buffer.peek(i));
    return batch;
  }

  #begin(buffered: BufferedBatch | undefined): void {
    if (buffered?.bytes === undefined || this.#begun.has(buffered)) return;
    try {
      const batch = openBatchInBackground(buffered.bytes, this.#options);
      this.#begun.set(buffered, batch);
      if (batch instanceof Promise) batch.catch(() => undefined); // `open` reports the error later.
    } catch {
      // `open` throws the same error when it reaches this batch.
    }
  }
}
