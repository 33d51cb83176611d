/**
 * Finds out whether a bucket has ever been versioned, with whatever permissions the broker has. Only the bucket's own setting can
 * show that it has not: on MinIO, writes and deletes under suspended versioning look like those in a bucket that never had any.
 * Only the worker thread may load this module.
 *
 * Sources: S3's reference for GetBucketVersioning, HeadObject and Object Lock, and the headers of Google Cloud Storage's XML API.
 */
import { GetBucketVersioningCommand, GetObjectLockConfigurationCommand, HeadObjectCommand } from '@aws-sdk/client-s3';
import type { BucketSurvey } from '../domain/erasure-status/bucket-survey.ts';
import { isRefusal, type S3Failure } from './s3-failures.ts';
import { absent, type BucketCall, listVersions } from './s3-versions.ts';

export async function surveyBucket(keys: readonly string[], call: BucketCall): Promise<BucketSurvey> {
  const { versioning, isGoogle } = await readSetting(call);
  if (versioning === 'never') return { versioning, isGoogle, listsVersions: false };
  const isVersioned = versioning === 'versioned' || (await showsVersioning(keys, call));
  return { versioning: isVersioned ? 'versioned' : 'unknown', isGoogle, listsVersions: await listsAny(keys, call) };
}

/** The request has the endpoint that the SDK chose, from whichever source. The headers identify Google behind another name. */
export function isGoogleExchange(request: { hostname: string }, response: { headers: object }): boolean {
  const hasGoogleHeader = Object.keys(response.headers).some((name) => /^x-(goog|guploader)-/i.test(name));
  return hasGoogleHeader || /(^|\.)googleapis\.com\.?$/i.test(request.hostname);
}

async function readSetting({
  client,
  bucket: Bucket,
  abortSignal,
}: BucketCall): Promise<Pick<BucketSurvey, 'versioning' | 'isGoogle'>> {
  const command = new GetBucketVersioningCommand({ Bucket });
  let isGoogle = false;
  // At this position, a middleware also sees the responses that become errors.
  command.middlewareStack.add(
    (next) => async (args) => {
      const output = await next(args);
      isGoogle = isGoogleExchange(args.request as { hostname: string }, output.response as { headers: object });
      return output;
    },
    { step: 'deserialize', priority: 'low' },
  );
  const setting = await client.send(command, { abortSignal }).catch(refused);
  if (setting === undefined) return { versioning: 'unknown', isGoogle };
  if (!setting.Status) return { versioning: 'never', isGoogle };
  return { versioning: ['Enabled', 'Suspended'].includes(setting.Status) ? 'versioned' : 'unknown', isGoogle };
}

/** Object Lock requires versioning, and only a versioned bucket returns version IDs. The absence of both proves nothing. */
async function showsVersioning(keys: readonly string[], call: BucketCall): Promise<boolean> {
  const { client, bucket: Bucket, root, abortSignal } = call;
  const lock = await client.send(new GetObjectLockConfigurationCommand({ Bucket }), { abortSignal }).catch(refused);
  if (lock?.ObjectLockConfiguration?.ObjectLockEnabled === 'Enabled') return true;
  for (const key of keys) {
    const object = await client.send(new HeadObjectCommand({ Bucket, Key: root + key }), { abortSignal }).catch(absent);
    if (object?.VersionId !== undefined) return true;
  }
  return false;
}

/** A store that ignores `?versions` returns an ordinary listing, which the SDK reads as a listing without any version. */
async function listsAny(keys: readonly string[], call: BucketCall): Promise<boolean> {
  for (const prefix of keys) {
    const versions = await listVersions({ prefix, after: '', limit: 1 }, call).catch(refused);
    if (versions === undefined) return false;
    if (versions.length > 0) return true;
  }
  return false;
}

/** A `catch` handler for a request that the credentials may not make, or that the store does not implement. */
function refused(error: S3Failure): undefined {
  if (isRefusal(error)) return undefined;
  throw error;
}
