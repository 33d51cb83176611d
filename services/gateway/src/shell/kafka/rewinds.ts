/**
 * When one partition of a request is refused, KafkaJS rewinds the sequence numbers of all of them. Its next batch for a
 * partition that was written then looks like a retry, and a log would acknowledge it without storing it.
 *
 * No client retries a request that has failed permanently, so on the same connection such a batch must be new.
 */
import { errorCodes, retryKeyOf } from '@fleetmq/kafka';

const permanentCodes: ReadonlySet<unknown> = new Set([
  errorCodes.INVALID_RECORD,
  errorCodes.INVALID_TIMESTAMP,
  errorCodes.MESSAGE_TOO_LARGE,
  errorCodes.TOPIC_AUTHORIZATION_FAILED,
]);
const partitionsMax = 10_000;

export interface SentBatch {
  readonly key: string;
  readonly records: Uint8Array;
  readonly errorCode: number | undefined;
}

export class Rewinds {
  /** The `retryKeyOf` each partition's last written batch, if that was part of a failed request. Oldest first. */
  readonly #written = new Map<string, string>();

  onResponse(
    results: readonly (readonly { readonly errorCode?: number | undefined }[])[],
    batches: () => readonly SentBatch[],
  ): void {
    const hasFailed = results.some((topic) => topic.some(({ errorCode }) => permanentCodes.has(errorCode)));
    if (!hasFailed && this.#written.size === 0) return;
    for (const { key, records, errorCode } of batches()) {
      if (errorCode !== undefined) continue;
      this.#written.delete(key);
      if (hasFailed) this.#written.set(key, retryKeyOf(records));
      if (this.#written.size > partitionsMax) this.#written.delete(this.#written.keys().next().value as string);
    }
  }

  isRewound(key: string, records: Uint8Array): boolean {
    return this.#written.has(key) && this.#written.get(key) === retryKeyOf(records);
  }
}
