/** The port through which a broker reads what a bucket keeps of deleted objects. Its methods fail like those of `ObjectStore`. */

export interface VersionPolicy {
  /** How long the lifecycle rules keep a deleted object. Infinite without a rule. */
  readonly keptMs: number;
  /** Whether the bucket has Object Lock. */
  readonly hasLocks: boolean;
  /** Its default retention, or 0. */
  readonly lockMs: number;
}

export interface ObjectVersion {
  readonly key: string;
  readonly versionId: string;
  /** By the store's clock, in milliseconds since 1970. */
  readonly writtenMs: number;
}

export interface VersionedStore {
  /** Returns the policy for the directory of this existing object, or undefined if the bucket has never been versioned. */
  policy(key: string, signal: AbortSignal): Promise<VersionPolicy | undefined>;
  /** Lists current and old versions in the order of their keys, without delete markers. `after` may be empty. */
  list(prefix: string, after: string, limit: number, signal: AbortSignal): Promise<ObjectVersion[]>;
  get(version: ObjectVersion, signal: AbortSignal): Promise<Uint8Array | undefined>;
  /** Returns the retain-until date, which is 0 without a lock, and infinite under a legal hold or an event hold. */
  lockedUntilMs(version: ObjectVersion, signal: AbortSignal): Promise<number>;
}
