/** The port through which a broker reads what a bucket keeps of deleted objects. Its methods fail like those of `ObjectStore`. */
import type { BucketSurvey } from '../../domain/erasure-status/bucket-survey.ts';

export interface VersionPolicy {
  /** How long the lifecycle rules keep a deleted object. Infinite without a rule. */
  readonly keptMs: number;
  /** Whether the bucket has Object Lock. */
  readonly hasLocks: boolean;
  /** The shortest time for which it locks a new object, or 0. */
  readonly lockMs: number;
  /** Whether it puts every new object under an event hold. */
  readonly hasDefaultEventHold: boolean;
}

export interface ObjectVersion {
  readonly key: string;
  /** It is the text `null` for an object that was written while versioning was off or suspended. */
  readonly versionId: string;
  /** By the store's clock, in milliseconds since 1970. */
  readonly writtenMs: number;
}

export interface VersionedStore {
  /** Asks for the bucket's settings, and looks at these existing objects. A missing permission for the former is not a failure. */
  survey(keys: readonly string[], signal: AbortSignal): Promise<BucketSurvey>;
  /** Returns the policy for the directory of this object. */
  policy(key: string, signal: AbortSignal): Promise<VersionPolicy>;
  /** Lists current and old versions in the order of their keys, without delete markers. `after` may be empty. */
  list(prefix: string, after: string, limit: number, signal: AbortSignal): Promise<ObjectVersion[]>;
  get(version: ObjectVersion, signal: AbortSignal): Promise<Uint8Array | undefined>;
  /** Returns the retain-until date, which is 0 without a lock, and infinite under a legal hold or an event hold. */
  lockedUntilMs(version: ObjectVersion, signal: AbortSignal): Promise<number>;
}
