/** Finds out whether a versioned bucket may have erased data in the objects that expiry has deleted, and how they are locked. */
import { DomainError, mapConcurrently } from '@fleetmq/shared';
import { History } from '../../domain/backup/history.ts';
import { formatPoint, type PointName, parseChunk, parsePoint, parseStamp } from '../../domain/backup/names.ts';
import type { BucketSurvey } from '../../domain/erasure-status/bucket-survey.ts';
import { hasLeftovers, isClean, type VersionEvidence } from '../../domain/erasure-status/store-holders.ts';
import { Archive, type Directory } from '../store/archive.ts';
import type { ObjectVersion, VersionedStore } from '../store/versioned-store.ts';
import { chunkPrefixes } from './backup-evidence.ts';
import type { TopicInquiry } from './inquiry.ts';

interface Bucket {
  readonly archive: Archive;
  readonly versions: VersionedStore;
  readonly signal: AbortSignal;
}

const listedMax = 100_000;
/** Tails are listed oldest first, and only the first is evidence. The others add their locks. */
const tailsMax = 1_000;
/** Each lock takes a request or two. Beyond this number, those of the oldest and the newest objects are read. */
const locksMax = 200;
const locksAtOnce = 8;

/** Returns undefined for a store that is not a bucket. */
export async function surveyBucket(archive: Archive, signal: AbortSignal): Promise<BucketSurvey | undefined> {
  const { versions } = archive.store;
  if (versions === undefined) return undefined;
  // An object has a version ID only if it was written under versioning, so this looks at an old object and at a new one.
  const newest = await archive.list('points', parsePoint, signal, { limit: 1 });
  const pointKeys = newest.map((name) => archive.keyOf('points', formatPoint(name)));
  return await versions.survey([archive.termKey, ...pointKeys], signal);
}

/**
 * Returns undefined if no old version has the data or is known to get it. `cleanHistory` is the backup's history once its current
 * objects are known to lack the data. Rejects with BACKUP_STORE_FAILED if the bucket cannot be inspected.
 */
export async function versionEvidence(
  archive: Archive,
  survey: BucketSurvey,
  cleanHistory: History | undefined,
  inquiry: TopicInquiry,
  signal: AbortSignal,
): Promise<VersionEvidence | undefined> {
  const versions = archive.store.versions as VersionedStore;
  const bucket = { archive, versions, signal };
  const tails = await list(bucket, 'tails', { limit: tailsMax });
  const listings = Array.from(chunkPrefixes(inquiry.scope), (prefix) => list(bucket, 'chunks', { prefix }));
  const chunks = (await Promise.all(listings)).flat();
  if (cleanHistory !== undefined && (await isGone(bucket, cleanHistory, { chunks, tails }, inquiry))) return undefined;
  const isVersioned =
    survey.versioning === 'versioned' || [...chunks, ...tails].some(({ versionId }) => versionId !== 'null');
  // The backup itself is still a holder, and the listing decides once it no longer is.
  if (cleanHistory === undefined && !isVersioned) return undefined;
  const policy = await versions.policy(archive.termKey, signal);
  if (!policy.hasLocks) return { ...policy, lockedUntilMs: 0 };
  const suspects = [
    ...chunks.filter(({ writtenMs }) => writtenMs <= inquiry.rewrittenMs),
    ...tails.filter(({ writtenMs }) => writtenMs <= inquiry.uploadedMs),
  ].sort((left, right) => left.writtenMs - right.writtenMs);
  const sample = suspects.toSpliced(locksMax / 2, suspects.length - locksMax);
  const locks = await mapConcurrently(sample, locksAtOnce, (version) => versions.lockedUntilMs(version, signal));
  return { ...policy, lockedUntilMs: Math.max(0, ...locks) };
}

/** Returns whether the bucket has any version of an object with records in this archive. */
export async function hasRecordVersions(archive: Archive, signal: AbortSignal): Promise<boolean> {
  const bucket = { archive, versions: archive.store.versions as VersionedStore, signal };
  for (const directory of ['chunks', 'tails', 'remote'] as const)
    if ((await list(bucket, directory, { limit: 1 })).length > 0) return true;
  return false;
}

async function isGone(
  bucket: Bucket,
  current: History,
  { chunks, tails }: Record<'chunks' | 'tails', readonly ObjectVersion[]>,
  inquiry: TopicInquiry,
): Promise<boolean> {
  const { archive, versions, signal } = bucket;
  const expired = await list(bucket, 'points', { after: formatPoint(current.points[0] as PointName) });
  const names = [...current.points.toReversed(), ...namesOf(expired, parsePoint)];
  const get = (key: string): Promise<Uint8Array | undefined> => {
    const version = expired.find((each) => each.key === key);
    return version === undefined ? archive.store.get(key, signal) : versions.get(version, signal);
  };
  const withExpired = new Archive({ ...archive.store, get }, archive.clusterId, archive.checksum);
  const oldest = await withExpired.readPoint(names.at(-1) as PointName, signal);
  if (!isClean(oldest, inquiry.scope, inquiry)) return false;
  if (hasLeftovers(oldest, new History(names), namesOf(chunks, parseChunk), namesOf(tails, parseStamp)[0]))
    return false;
  if (Math.max(expired.length, chunks.length) < listedMax) return true;
  throw new DomainError(
    'BACKUP_STORE_FAILED',
    `the backup has over ${listedMax} versions of points or of the topic's chunks`,
  );
}

function list(
  { archive, versions, signal }: Bucket,
  directory: Directory,
  { prefix = '', after = '', limit = listedMax },
): Promise<ObjectVersion[]> {
  return versions.list(archive.keyOf(directory, prefix), after && archive.keyOf(directory, after), limit, signal);
}

function namesOf<Name>(versions: readonly ObjectVersion[], parse: (name: string) => Name | undefined): Name[] {
  return versions.flatMap(({ key }) => parse(key.slice(key.lastIndexOf('/') + 1)) ?? []);
}
