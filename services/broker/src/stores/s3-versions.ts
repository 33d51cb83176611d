/**
 * Reads a versioned bucket's rules, versions and locks. It never takes a refused request to mean that the bucket has no rule or no lock.
 * Only the worker thread may load this module.
 */
import {
  type DefaultRetention,
  GetBucketLifecycleConfigurationCommand,
  GetObjectCommand,
  GetObjectLegalHoldCommand,
  GetObjectLockConfigurationCommand,
  GetObjectRetentionCommand,
  type LifecycleRule,
  ListObjectVersionsCommand,
  type S3Client,
} from '@aws-sdk/client-s3';
import type { ObjectVersion, VersionPolicy } from '../shell/store/versioned-store.ts';
import { type S3Failure, statusOf } from './s3-failures.ts';
import type { VersionRequest } from './s3-store.ts';

export interface BucketCall {
  readonly client: S3Client;
  readonly bucket: string;
  readonly root: string;
  readonly abortSignal: AbortSignal;
}

const dayMs = 86_400_000;

export function readVersions(request: VersionRequest, call: BucketCall): Promise<unknown> {
  if (request.what === 'policy') return policyOf(call.root + request.key, call);
  if (request.what === 'list') return listVersions(request, call);
  return request.what === 'lock' ? lockedUntilMs(request.version, call) : download(request.version, call);
}

async function policyOf(key: string, call: BucketCall): Promise<VersionPolicy> {
  const { client, bucket: Bucket, abortSignal } = call;
  const directory = key.slice(0, key.lastIndexOf('/') + 1);
  const [lifecycle, lock] = await Promise.all([
    client.send(new GetBucketLifecycleConfigurationCommand({ Bucket }), { abortSignal }).catch(absent),
    client.send(new GetObjectLockConfigurationCommand({ Bucket }), { abortSignal }).catch(absent),
  ]);
  const retention = lock?.ObjectLockConfiguration?.Rule?.DefaultRetention;
  const eventHoldMs = periodMs(retention?.DefaultEventHold);
  return {
    keptMs: Math.min(...(lifecycle?.Rules ?? []).map((rule) => keptDays(rule, directory))) * dayMs,
    hasLocks: lock?.ObjectLockConfiguration?.ObjectLockEnabled === 'Enabled',
    lockMs: Math.max(periodMs(retention), eventHoldMs),
    hasDefaultEventHold: eventHoldMs > 0,
  };
}

function periodMs({ Days = 0, Years = 0 }: Pick<DefaultRetention, 'Days' | 'Years'> = {}): number {
  return (Days + Math.ceil(365.25 * Years)) * dayMs;
}

/** A rule counts only if it deletes every old version in the directory. */
function keptDays(
  { Status, Prefix, Filter = {}, NoncurrentVersionExpiration = {} }: LifecycleRule,
  directory: string,
): number {
  const {
    Prefix: prefix = Prefix ?? '',
    Tag,
    Tags,
    ObjectSizeGreaterThan,
    ObjectSizeLessThan,
  } = { ...Filter, ...Filter.And };
  const { NoncurrentDays = Number.POSITIVE_INFINITY, NewerNoncurrentVersions } = NoncurrentVersionExpiration;
  const isPartial = Tag?.Key || Tags?.length || ObjectSizeGreaterThan || ObjectSizeLessThan || NewerNoncurrentVersions;
  return Status === 'Enabled' && directory.startsWith(prefix) && !isPartial ? NoncurrentDays : Number.POSITIVE_INFINITY;
}

export async function listVersions(
  { prefix, after, limit }: Omit<Extract<VersionRequest, { what: 'list' }>, 'what'>,
  { client, bucket: Bucket, root, abortSignal }: BucketCall,
): Promise<ObjectVersion[]> {
  const versions: ObjectVersion[] = [];
  let KeyMarker = after === '' ? undefined : root + after;
  let VersionIdMarker: string | undefined;
  while (versions.length < limit) {
    const command = new ListObjectVersionsCommand({ Bucket, Prefix: root + prefix, KeyMarker, VersionIdMarker });
    const page = await client.send(command, { abortSignal });
    for (const { Key = '', VersionId: versionId = 'null', LastModified } of page.Versions ?? []) {
      const key = Key.slice(root.length);
      if (key > after && !key.endsWith('/')) versions.push({ key, versionId, writtenMs: LastModified?.getTime() ?? 0 });
    }
    if (page.IsTruncated === false) break;
    if (!page.NextKeyMarker || (page.NextKeyMarker === KeyMarker && page.NextVersionIdMarker === VersionIdMarker))
      throw Object.assign(new Error('the listing of versions cannot be continued'), { name: 'InvalidListing' });
    KeyMarker = page.NextKeyMarker;
    VersionIdMarker = page.NextVersionIdMarker;
  }
  return versions.sort((left, right) => (left.key < right.key ? -1 : 1)).slice(0, limit);
}

async function download({ key, versionId }: ObjectVersion, call: BucketCall): Promise<Uint8Array | undefined> {
  const { client, bucket: Bucket, root, abortSignal } = call;
  const command = new GetObjectCommand({ Bucket, Key: root + key, VersionId: versionId });
  const response = await client.send(command, { abortSignal }).catch(absent);
  // The copy has its own buffer, which the thread can transfer.
  return response?.Body && new Uint8Array(await response.Body.transformToByteArray());
}

/** HeadObject would save a request, but it silently omits a lock that the credentials may not read. */
async function lockedUntilMs({ key, versionId }: ObjectVersion, call: BucketCall): Promise<number> {
  const { client, bucket: Bucket, root, abortSignal } = call;
  const object = { Bucket, Key: root + key, VersionId: versionId };
  const hold = await client.send(new GetObjectLegalHoldCommand(object), { abortSignal }).catch(absent);
  if (hold?.LegalHold?.Status === 'ON') return Number.POSITIVE_INFINITY;
  const lock = await client.send(new GetObjectRetentionCommand(object), { abortSignal }).catch(absent);
  // Such a date only starts to count when the hold is released.
  if (lock?.Retention?.EventHold === 'ON') return Number.POSITIVE_INFINITY;
  return lock?.Retention?.RetainUntilDate?.getTime() ?? 0;
}

/** A `catch` handler for a configuration or a version that does not exist. */
export function absent(error: S3Failure): undefined {
  if (statusOf(error) === 404 || error.name === 'NoSuchObjectLockConfiguration') return undefined;
  throw error;
}
