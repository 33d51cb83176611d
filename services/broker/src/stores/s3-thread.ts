/**
 * The worker thread of `S3Store`. It makes the requests, retries reads, and tells a missing object from an unreadable one.
 * The process holds a second copy of every module that this imports, so it must not import the RPC or runtime packages whole.
 */
import type { IncomingMessage } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { type MessagePort, parentPort, workerData } from 'node:worker_threads';
import {
  DeleteObjectCommand,
  DeleteObjectsCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
} from '@aws-sdk/client-s3';
import { type ByteRange, ObjectFailure } from '../shell/store/object-store.ts';
import { readBody } from './s3-body.ts';
import { createClient } from './s3-client.ts';
import { explainFailure, isRefusal, isTransient, type S3Failure, statusOf } from './s3-failures.ts';
import { noteFinishedUpload } from './s3-garbage.ts';
import type { PageRequest, S3Job, S3Options, S3Page, S3Request, S3Response, S3ThreadOptions } from './s3-store.ts';
import { surveyBucket } from './s3-survey.ts';
import { readVersions } from './s3-versions.ts';
import { isValidKey } from './store-calls.ts';

// The SDK's warnings would break the broker's JSON log. This affects only this thread.
process.removeAllListeners('warning');
console.warn = () => {};

const port = parentPort as MessagePort;
const {
  bucket,
  prefix: root,
  endpoint,
  idleMs = 10_000,
  retryMs = 6_000,
  isTestedNode,
} = workerData as S3ThreadOptions;
const permissions = {
  put: 's3:PutObject',
  get: 's3:GetObject',
  list: 's3:ListBucket',
  delete: 's3:DeleteObject',
  survey: 's3:GetObject',
  versions: 'the actions that read versions, locks and lifecycle rules',
};
const attemptsMin = 3;
/** A store that refuses this many single deletes in a row is not asked for the rest of the batch. */
const refusalsMax = 20;

let proxy: string | undefined;
/** Whether the last read succeeded. If it did not, a refused connection is reported at once. */
let wasReachable = false;
const client = await createClient(workerData as S3Options, idleMs, (used) => {
  proxy = used;
});
const running = new Map<number, AbortController>();

port.on('message', async ({ id, job }: S3Request) => {
  if (job === undefined) return running.get(id)?.abort();
  const controller = new AbortController();
  running.set(id, controller);
  try {
    const result = await perform(job, controller.signal);
    port.postMessage(
      { id, result } satisfies S3Response,
      result instanceof Uint8Array ? [result.buffer as ArrayBuffer] : [],
    );
  } catch (error) {
    const isObjectFailure = error instanceof ObjectFailure;
    const failure = isObjectFailure ? error.message : explain(error as S3Failure, job.kind);
    port.postMessage({ id, failure, isObjectFailure } satisfies S3Response);
  } finally {
    running.delete(id);
    if (job.kind === 'put') noteFinishedUpload(job.bytes.length);
  }
});

function explain(error: S3Failure, kind: S3Job['kind']): string {
  return explainFailure(error, { bucket, endpoint, proxy, permission: permissions[kind] });
}

async function perform(job: S3Job, abortSignal: AbortSignal): Promise<unknown> {
  if (job.kind === 'survey') return surveyBucket(job.keys, { client, bucket, root, abortSignal });
  if (job.kind === 'versions') return readVersions(job.request, { client, bucket, root, abortSignal });
  if (job.kind === 'get') return get(job.key, job.range, abortSignal);
  if (job.kind === 'list') return retried(() => listPage(job, abortSignal), abortSignal);
  if (job.kind === 'delete') await deleteAll(job.keys, abortSignal);
  else
    await client.send(new PutObjectCommand({ Bucket: bucket, Key: root + job.key, Body: job.bytes }), { abortSignal });
  return undefined;
}

/** The SDK's own retries end within a second, and do not cover an object's body. */
async function retried<Result>(read: () => Promise<Result>, signal: AbortSignal): Promise<Result> {
  const deadlineMs = performance.now() + retryMs;
  for (let attempts = 0, delayMs = 100; ; delayMs = Math.min(2 * delayMs, 1_000)) {
    try {
      const result = await read();
      wasReachable = true;
      return result;
    } catch (error) {
      const failure = error as S3Failure;
      if (!isTransient(failure) || (failure.code === 'ECONNREFUSED' && !wasReachable)) throw error;
      attempts += failure.$metadata?.attempts ?? 1;
      if (attempts >= attemptsMin && performance.now() >= deadlineMs) {
        wasReachable = false;
        throw error;
      }
    }
    await sleep(delayMs, undefined, { signal });
  }
}

async function get(
  key: string,
  range: ByteRange | undefined,
  signal: AbortSignal,
  isRetry = false,
): Promise<Uint8Array<ArrayBuffer> | undefined> {
  try {
    return await retried(() => download(key, range, signal), signal);
  } catch (error) {
    const failure = error as S3Failure;
    const status = statusOf(failure) ?? 0;
    if (status === 429 || status > 500) throw error;
    // Stores also return 403 or a bare 404 for a missing key, but so does a wrong server. Only a listing tells.
    const list = (): Promise<S3Page> => listPage({ prefix: key, size: 1_000 }, signal);
    const page = await (isTransient(failure) ? list() : retried(list, signal)).catch(() => Promise.reject(error));
    if (status === 403 || status === 404) {
      if (page.token === undefined && !page.objects.some((object) => object.key === key)) return undefined;
      // The object may have been written since the first request.
      if (!isRetry) return get(key, range, signal, true);
    }
    throw new ObjectFailure(explain(failure, 'get'));
  }
}

async function download(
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
    const bytes = await readBody(response.Body as IncomingMessage, isTestedNode);
    // A proxy's maintenance page must not pass for a corrupt object, which readers may then skip.
    if (response.ETag === undefined && response.ContentType?.startsWith('text/html'))
      throw Object.assign(new Error('the response is a web page instead of the object'), { name: 'WebPage' });
    if (range === undefined) return bytes;
    // A server may ignore the range and return the whole object.
    const start = response.ContentRange === undefined ? range.start : 0;
    return bytes.subarray(start, start + range.length);
  } catch (error) {
    if ((error as S3Failure).name === 'NoSuchKey') return undefined;
    if (statusOf(error as S3Failure) === 416) return new Uint8Array();
    throw error;
  }
}

async function listPage({ prefix, after = '', size, token }: PageRequest, abortSignal: AbortSignal): Promise<S3Page> {
  const command = new ListObjectsV2Command({
    Bucket: bucket,
    Prefix: root + prefix,
    Delimiter: '/',
    StartAfter: after > prefix && token === undefined ? root + after : undefined,
    MaxKeys: size,
    ContinuationToken: token,
  });
  const {
    IsTruncated,
    NextContinuationToken,
    Contents = [],
    CommonPrefixes = [],
  } = await client.send(command, { abortSignal });
  // Another kind of server, or a listing that cannot be continued, must not look like a smaller backup.
  if (IsTruncated === undefined || (IsTruncated && (NextContinuationToken || token) === token)) {
    throw Object.assign(new Error("the response is not a valid S3 listing; check the store's endpoint"), {
      name: 'InvalidListing',
    });
  }
  // Some tools mark a directory with an empty object of its name.
  const files = Contents.filter(({ Key }) => !Key?.endsWith('/'));
  const objects = [...files, ...CommonPrefixes.map(({ Prefix }) => ({ Key: Prefix, Size: 0 }))]
    .map(({ Key = '', Size = 0 }) => ({ key: Key.slice(root.length), size: Size }))
    .filter(({ key }) => key !== '' && isValidKey(key));
  return { objects, token: IsTruncated ? NextContinuationToken : undefined };
}

type Refusal = readonly [key: string, failure: S3Failure];

async function deleteAll(keys: readonly string[], abortSignal: AbortSignal): Promise<void> {
  const Objects = keys.map((key) => ({ Key: root + key }));
  const command = new DeleteObjectsCommand({ Bucket: bucket, Delete: { Objects, Quiet: true } });
  let refusals: Refusal[];
  try {
    const { Errors = [] } = await client.send(command, { abortSignal });
    refusals = Errors.filter(({ Code }) => Code !== 'NoSuchKey').map(({ Key = '', Code, Message }) => [
      Key.slice(root.length),
      { name: Code, message: Message },
    ]);
  } catch (error) {
    // Some stores cannot delete in batches, and some refuse a whole batch because of one object.
    if (!isRefusal(error as S3Failure)) throw error;
    refusals = await deleteSingly(keys, abortSignal);
  }
  const [first, ...others] = refusals;
  if (first !== undefined)
    throw new ObjectFailure(`${first[0]}${others.length > 0 ? ' and others' : ''}: ${explain(first[1], 'delete')}`);
}

async function deleteSingly(keys: readonly string[], abortSignal: AbortSignal): Promise<Refusal[]> {
  const refusals: Refusal[] = [];
  let inARow = 0;
  for (const key of keys) {
    try {
      await client.send(new DeleteObjectCommand({ Bucket: bucket, Key: root + key }), { abortSignal });
      inARow = 0;
    } catch (error) {
      const failure = error as S3Failure;
      if (!isRefusal(failure)) throw error;
      if (statusOf(failure) === 404) continue;
      refusals.push([key, failure]);
      if (++inARow === refusalsMax) break;
    }
  }
  return refusals;
}
