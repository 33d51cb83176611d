/**
 * Decides what can prove that a bucket has no old version of erased data. A refused request is never proof, and the operator's
 * statement counts only where the store provides no evidence of its own.
 */

export interface BucketSurvey {
  /** `never` is what the bucket's setting says. `versioned` includes suspended versioning. */
  readonly versioning: 'never' | 'versioned' | 'unknown';
  /** Whether the store has listed the versions of an existing object. It is not asked if `versioning` is `never`. */
  readonly listsVersions: boolean;
  /** Whether the store is Google Cloud Storage. */
  readonly isGoogle: boolean;
}

/**
 * - `unversioned`: there are no old versions.
 * - `listable`: a listing of versions decides.
 * - `unlistable`: the bucket is versioned, and its versions cannot be listed.
 * - `unknown`: nothing shows whether it is versioned.
 */
export type BucketVerdict = 'unversioned' | 'listable' | 'unlistable' | 'unknown';

export function judgeBucket({ versioning, listsVersions }: BucketSurvey, isStatedUnversioned: boolean): BucketVerdict {
  if (versioning === 'never') return 'unversioned';
  if (listsVersions) return 'listable';
  if (versioning === 'versioned') return 'unlistable';
  return isStatedUnversioned ? 'unversioned' : 'unknown';
}
