/** The worker thread of `S3Store`, and the only module that loads the AWS SDK. */
import { createHash } from 'node:crypto';
import { IncomingMessage } from 'node:http';
import { type MessagePort, parentPort, workerData } from 'node:worker_threads';
import {
  DeleteObjectCommand,
  DeleteObjectsCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client,
} from '@aws-sdk/client-s3';
import type { ByteRange, ListOptions, StoredObject } from '../shell/backup/object-store.ts';
import { explainFailure, type S3Failure } from './s3-failures.ts';
import { joinPieces, type S3Job, type S3Options, type S3Request, type S3Response } from './s3-store.ts';

// The SDK's warnings would break the broker's JSON log. This affects only this thread.
process.removeAllListeners('warning');
console.warn = () => {};

const port = parentPort as MessagePort;
const { bucket, prefix: root, endpoint, region, idleMs = 10_000 } = workerData as S3Options;
const permissions = { put: 's3:PutObject', get: 's3:GetObject', list: 's3:ListBucket', delete: 's3:DeleteObject' };

const client = new S3Client({
  region: region ?? (await new S3Client({}).config.region().catch(() => 'us-east-1')),
  ...(endpoint !== undefined && { endpoint }),
  forcePathStyle: Boolean(endpoint ?? process.env['AWS_ENDPOINT_URL_S3'] ?? process.env['AWS_ENDPOINT_URL']),
  followRegionRedirects: true,
  // Many S3-compatible stores reject the checksums that the SDK adds by default.
  requestChecksumCalculation: 'WHEN_REQUIRED',
  responseChecksumValidation: 'WHEN_REQUIRED',
  maxAttempts: 3,
  requestHandler: { connectionTimeout: idleMs, socketTimeout: idleMs },
});

// The SDK's own timeout does not reliably cover a response's body.
client.middlewareStack.add(
  (next) => async (args) => {
    const output = await next(args);
    const { body } = output.response as { body?: unknown };
    if (body instanceof IncomingMessage && !body.complete) {
      body.setTimeout(idleMs, () => body.destroy(Object.assign(new Error('stalled'), { name: 'TimeoutError' })));
    }
    return output;
  },
  { step: 'deserialize', priority: 'low' },
);

const running = new Map<number, AbortController>();

port.on('message', async ({ id, job }: S3Request) => {
  if (job === undefined) return running.get(id)?.abort();
  const controller = new AbortController();
  running.set(id, controller);
  try {
    const result = await perform(job, controller.signal);
    port.postMessage({ id, result } satisfies S3Response, result instanceof Uint8Array ? [result.buffer] : []);
  } catch (error) {
    const failure = explainFailure(error as S3Failure, { bucket, endpoint, permission: permissions[job.kind] });
    const { failedKeys } = error as { failedKeys?: string };
    port.postMessage({ id, failure: failedKeys ? `${failedKeys}: ${failure}` : failure } satisfies S3Response);
  } finally {
    running.delete(id);
  }
});

async function perform(
  job: S3Job,
  abortSignal: AbortSignal,
): Promise<Uint8Array<ArrayBuffer> | StoredObject[] | undefined> {
  if (job.kind === 'get') return get(job.key, job.range, abortSignal);
  if (job.kind === 'list') return list(job.prefix, job, abortSignal);
  if (job.kind === 'delete') await deleteAll(job.keys, abortSignal);
  else
    await client.send(new PutObjectCommand({ Bucket: bucket, Key: root + job.key, Body: job.bytes }), { abortSignal });
  return undefined;
}

async function get(
  key: string,
  range: ByteRange | undefined,
  abortSignal: AbortSignal,
): Promise<Uint8Array<ArrayBuffer> | undefined> {
  // HTTP cannot express an empty range.
  const Range = range && `bytes=${range.start}-${range.start + Math.max(1, range.length) - 1}`;
  try {
    const response = await client.send(new GetObjectCommand({ Bucket: bucket, Key: root + key, Range }), {
      abortSignal,
    });
    const pieces: Uint8Array[] = await (response.Body as IncomingMessage).toArray();
    const bytes = joinPieces(pieces);
    if (range === undefined) return bytes;
    // A server may ignore the range and return the whole object.
    const start = response.ContentRange === undefined ? range.start : 0;
    return bytes.subarray(start, start + range.length);
  } catch (error) {
    const { name, $metadata } = error as S3Failure;
    if (name === 'NoSuchKey') return undefined;
    if ($metadata?.httpStatusCode === 416) return new Uint8Array();
    throw error;
  }
}

async function list(
  prefix: string,
  { after, limit = Infinity }: ListOptions,
  abortSignal: AbortSignal,
): Promise<StoredObject[]> {
  const objects: StoredObject[] = [];
  let token: string | undefined;
  while (objects.length < limit) {
    const command = new ListObjectsV2Command({
      Bucket: bucket,
      Prefix: root + prefix,
      Delimiter: '/',
      StartAfter: after !== undefined && after > prefix ? root + after : undefined,
      MaxKeys: Math.min(1_000, limit - objects.length),
      ContinuationToken: token,
    });
    const page = await client.send(command, { abortSignal });
    // Another kind of server, or a listing that cannot be continued, must not look like a smaller backup.
    if (page.IsTruncated === undefined || (page.IsTruncated && (page.NextContinuationToken ?? token) === token)) {
      throw new Error('the response is not a valid S3 listing; check backup.s3.endpoint');
    }
    // Some tools mark a directory with an empty object of its name.
    const files = (page.Contents ?? []).filter(({ Key }) => !Key?.endsWith('/'));
    const directories = (page.CommonPrefixes ?? []).map(({ Prefix }) => ({ Key: Prefix, Size: 0 }));
    for (const { Key = '', Size = 0 } of [...files, ...directories]) {
      const key = Key.slice(root.length);
      if (key > (after ?? '')) objects.push({ key, size: Size });
    }
    if (!page.IsTruncated) break;
    token = page.NextContinuationToken;
  }
  return objects.sort((left, right) => (left.key < right.key ? -1 : 1)).slice(0, limit);
}

async function deleteAll(keys: readonly string[], abortSignal: AbortSignal): Promise<void> {
  const Objects = keys.map((key) => ({ Key: root + key }));
  const command = new DeleteObjectsCommand({ Bucket: bucket, Delete: { Objects, Quiet: true } });
  // This request needs a checksum. The SDK sends a CRC32, but older S3-compatible stores accept only an MD5.
  command.middlewareStack.add(
    (next) => (args) => {
      const { headers, body } = args.request as { headers: Record<string, string>; body: string };
      for (const name of Object.keys(headers)) if (/^x-amz-(sdk-)?checksum-/i.test(name)) delete headers[name];
      headers['content-md5'] = createHash('md5').update(body).digest('base64');
      return next(args);
    },
    { step: 'build', priority: 'low' },
  );
  try {
    const { Errors = [] } = await client.send(command, { abortSignal });
    const [first, ...others] = Errors.filter(({ Code }) => Code !== 'NoSuchKey');
    if (first === undefined) return;
    const failedKeys = `${first.Key?.slice(root.length)}${others.length > 0 ? ` and ${others.length} more` : ''}`;
    throw Object.assign(new Error(first.Message), { name: first.Code, failedKeys });
  } catch (error) {
    // Some stores cannot delete in batches.
    if ((error as S3Failure).name !== 'NotImplemented') throw error;
    for (const { Key } of Objects) {
      await client.send(new DeleteObjectCommand({ Bucket: bucket, Key }), { abortSignal }).catch((error: S3Failure) => {
        if (error.name !== 'NoSuchKey') throw error;
      });
    }
  }
}
