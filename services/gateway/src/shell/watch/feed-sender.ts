/** Sends the updates of one feed of a Watch, and remembers how far it has come, so that the feed can continue after a refusal. */
import type { Claim } from '@fleetmq/shared';
import type { WatchParams } from '../../wire/watch/requests.ts';
import { responseTo, type Update } from '../../wire/watch/watch-response.ts';
import { type MergedStream, pollBytesPerFeed, type Sending } from '../feeds/merged-stream.ts';

export class FeedSender implements Disposable {
  /** That of the last update which the transport has taken, or empty. */
  cursor = '';
  readonly #stream: MergedStream;
  readonly #params: WatchParams;
  readonly #index: number;
  #sentBytes = 0;
  #refusedBytes = 0;
  /** Keeps the memory that it has waited for until the update has been read again. */
  #reserved: Claim | undefined;

  constructor(stream: MergedStream, params: WatchParams, index: number) {
    this.#stream = stream;
    this.#params = params;
    this.#index = index;
  }

  /** Whether the last update has found no memory. */
  get wasRefused(): boolean {
    return this.#refusedBytes > 0;
  }

  /** Throws LIMIT_EXCEEDED if there is no memory for the update. */
  send(update: Update): Sending {
    const { cursor, isNews } = update;
    const response = responseTo(this.#index, update, this.#params.asText);
    const bytes = response.size;
    this.#reserved?.release();
    this.#refusedBytes = bytes;
    const sending = this.#stream.send(response, isNews);
    this.#refusedBytes = 0;
    if (sending !== undefined) return sending.then(() => this.#onSent(cursor, bytes));
    this.#onSent(cursor, bytes);
    return undefined;
  }

  /** Resolves once `claim` has reserved the memory of the update that was refused. */
  waitForMemory(claim: Claim, signal: AbortSignal): Promise<void> {
    const bytes = this.#refusedBytes;
    this.#refusedBytes = 0;
    this.#reserved = claim;
    return claim.wait(bytes, signal);
  }

  [Symbol.dispose](): void {
    this.#reserved?.release();
  }

  #onSent(cursor: string, bytes: number): void {
    this.cursor = cursor;
    this.#sentBytes += bytes;
    if (this.#params.maxWaitMs > 0 && this.#sentBytes >= pollBytesPerFeed) this.#stream.end();
  }
}
