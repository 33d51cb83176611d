/**
 * Meters one node's clients against the quotas in the metadata. Each limit is a token bucket that holds one second of
 * its rate and can go into debt.
 */
import type { QuotaEntry, SecurityView } from '@fleetmq/metadata';
import { type Clock, TokenBucket } from '@fleetmq/shared';
import { LRUCache } from 'lru-cache';

export type QuotaLimit = 'produceBytesPerSecond' | 'consumeBytesPerSecond' | 'requestMsPerSecond';

export interface QuotaClient extends Pick<QuotaEntry, 'user' | 'clientId'> {
  /** Each subject has the quota of the user that created its token, in a bucket of its own. */
  readonly subject?: string | undefined;
}

/** Past this, the bucket that was used longest ago is forgotten. */
const bucketsMax = 10_000;
const subjectBucketsMax = 100_000;

export class Quotas {
  readonly #security: () => SecurityView;
  readonly #clock: Clock;
  readonly #buckets = new LRUCache<string, TokenBucket>({ max: bucketsMax });
  /** These are apart, so that a crowd cannot erase a user's debt. Unlike `max`, `maxSize` allocates nothing in advance. */
  readonly #subjectBuckets = new LRUCache<string, TokenBucket>({
    maxSize: subjectBucketsMax,
    sizeCalculation: () => 1,
  });
  #entries: readonly QuotaEntry[] = [];

  constructor(security: () => SecurityView, clock: Clock) {
    this.#security = security;
    this.#clock = clock;
  }

  get isEmpty(): boolean {
    return this.#security().list('quota').length === 0;
  }

  get bucketCount(): number {
    return this.#buckets.size + this.#subjectBuckets.size;
  }

  /** Adds usage, which may be 0, and returns how many milliseconds the client must wait to be within its quota again. */
  charge(client: QuotaClient, limit: QuotaLimit, amount: number): number {
    const quota = this.#find(client, limit);
    if (quota === undefined) return 0;
    // A client ID without a quota of its own shares the user's bucket, so inventing IDs gains nothing.
    const key = `${limit}\n${client.user}\n${quota.clientId}\n${client.subject ?? ''}`;
    const buckets = client.subject ? this.#subjectBuckets : this.#buckets;
    const nowMs = this.#clock.monotonicMs();
    const bucket = buckets.get(key) ?? new TokenBucket({ burst: quota[limit], perSecond: quota[limit] }, nowMs);
    buckets.set(key, bucket);
    bucket.take(nowMs, amount);
    return bucket.debtMs(nowMs);
  }

  /** As in Kafka, each limit comes from the most specific quota that sets it. */
  #find(client: QuotaClient, limit: QuotaLimit): QuotaEntry | undefined {
    const security = this.#security();
    // A debt that arose under an old rate must not outlast a correction.
    if (this.#entries !== security.list('quota')) {
      this.#buckets.clear();
      this.#subjectBuckets.clear();
    }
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
