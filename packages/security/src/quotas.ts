/**
 * Meters one node's clients against the quotas in the metadata. Each limit is a token bucket that holds one second of
 * its rate and can go into debt.
 */
import type { QuotaEntry, SecurityView } from '@fleetmq/metadata';
import { type Clock, TokenBucket } from '@fleetmq/shared';
import { LRUCache } from 'lru-cache';

export type QuotaLimit = 'produceBytesPerSecond' | 'consumeBytesPerSecond' | 'requestMsPerSecond';
export type QuotaClient = Pick<QuotaEntry, 'user' | 'clientId'>;

/** Past this, the bucket that was used longest ago is forgotten. */
const bucketsMax = 10_000;

export class Quotas {
  readonly #security: () => SecurityView;
  readonly #clock: Clock;
  readonly #buckets = new LRUCache<string, TokenBucket>({ max: bucketsMax });
  #entries: readonly QuotaEntry[] = [];

  constructor(security: () => SecurityView, clock: Clock) {
    this.#security = security;
    this.#clock = clock;
  }

  get isEmpty(): boolean {
    return this.#security().list('quota').length === 0;
  }

  get bucketCount(): number {
    return this.#buckets.size;
  }

  /** Adds usage, which may be 0, and returns how many milliseconds the client must wait to be within its quota again. */
  charge(client: QuotaClient, limit: QuotaLimit, amount: number): number {
    const quota = this.#find(client, limit);
    if (quota === undefined) return 0;
    // A client ID without a quota of its own shares the user's bucket, so inventing IDs gains nothing.
    const key = `${limit}\n${client.user}\n${quota.clientId}`;
    const nowMs = this.#clock.monotonicMs();
    const bucket = this.#buckets.get(key) ?? new TokenBucket({ burst: quota[limit], perSecond: quota[limit] }, nowMs);
    this.#buckets.set(key, bucket);
    bucket.take(nowMs, amount);
    return bucket.debtMs(nowMs);
  }

  /** As in Kafka, each limit comes from the most specific quota that sets it. */
  #find(client: QuotaClient, limit: QuotaLimit): QuotaEntry | undefined {
    const security = this.#security();
    // A debt that arose under an old rate must not outlast a correction.
    if (this.#entries !== security.list('quota')) this.#buckets.clear();
    this.#entries = security.list('quota');
    for (const user of [client.user, '']) {
      for (const clientId of [client.clientId, '']) {
        const quota = security.get({ kind: 'quota', user, clientId });
        if (quota !== undefined && quota[limit] > 0) return quota;
      }
    }
    return undefined;
  }
}
