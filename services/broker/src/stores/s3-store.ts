/**
 * Stores objects in an S3 bucket. The AWS SDK is slow to load and hashes every upload, so it runs on a worker thread,
 * which starts with the first call. If the thread dies, its calls fail and the next call starts a new one.
 */
import type { Worker } from 'node:worker_threads';
import { isTestedNode } from '@fleetmq/rpc';
import { startThread } from '@fleetmq/shared/node';
import {
  type Budget,
  type ByteRange,
  type ListOptions,
  ObjectFailure,
  type ObjectStore,
  type StoredObject,
} from '../shell/store/object-store.ts';
import type { ObjectVersion, VersionedStore } from '../shell/store/versioned-store.ts';
import { joinPieces } from './s3-body.ts';
import { checkedKey, deleteInBatches, StoreCalls } from './store-calls.ts';

export interface S3Options {
  readonly bucket: string;
  /** Empty, or ends with `/`. */
  readonly prefix: string;
  readonly endpoint: string | undefined;
  readonly region: string | undefined;
  /** An attempt fails if it cannot connect, or transfers nothing, for this long. */
  readonly idleMs?: number;
  /** A read that fails transiently is retried for this long, and at least twice. */
  readonly retryMs?: number;
}

export interface PageRequest {
  readonly prefix: string;
  readonly size: number;
  readonly after?: string;
  readonly token?: string | undefined;
}

export interface S3Page {
  /** The objects in the store's order, and then the directories. */
  readonly objects: readonly StoredObject[];
  /** Continues the listing. The last page has none. */
  readonly token: string | undefined;
}

export type VersionRequest =
  | { readonly what: 'policy'; readonly key: string }
  | { readonly what: 'list'; readonly prefix: string; readonly after: string; readonly limit: number }
  | { readonly what: 'get' | 'lock'; readonly version: ObjectVersion };

export type S3Job =
  | { readonly kind: 'survey'; readonly keys: readonly string[] }
  | { readonly kind: 'versions'; readonly request: VersionRequest }
  | { readonly kind: 'put'; readonly key: string; readonly bytes: Uint8Array<ArrayBuffer> }
  | { readonly kind: 'get'; readonly key: string; readonly range: ByteRange | undefined }
  | ({ readonly kind: 'list' } & PageRequest)
  | { readonly kind: 'delete'; readonly keys: readonly string[] };

/** A request without a job aborts the earlier one with the same ID. */
export interface S3Request {
  readonly id: number;
  readonly job?: S3Job;
}

export interface S3Response {
  readonly id: number;
  readonly result?: unknown;
  readonly failure?: string;
  readonly isObjectFailure?: boolean;
}

export interface S3ThreadOptions extends S3Options {
  readonly isTestedNode: boolean;
}

/**
 * The slots fit in the SDK's 50 connections. The idle timeout detects a dead store, so `runMs` only ends a transfer that
 * trickles, or a credential source that hangs.
 */
const limits = { runningMax: { reads: 32, uploads: 16 }, waitMs: 60_000, runMs: 30 * 60_000 };
/** S3 accepts 1,000, but a slow store must delete them all within the idle timeout. */
const keysPerDelete = 250;
/** Even the smallest page is large enough to show whether the store sorts its listings. */
const pageSizes = { min: 20, max: 1_000 };

export class S3Store implements ObjectStore, AsyncDisposable {
  readonly versions: VersionedStore = {
    survey: (keys, signal) => this.#call('inspect the bucket', signal, () => ({ kind: 'survey', keys }), 'reads'),
    policy: (key, signal) => this.#readVersions({ what: 'policy', key }, signal),
    list: (prefix, after, limit, signal) => this.#readVersions({ what: 'list', prefix, after, limit }, signal),
    get: (version, signal) => this.#readVersions({ what: 'get', version }, signal),
    lockedUntilMs: (version, signal) => this.#readVersions({ what: 'lock', version }, signal),
  };
  readonly #options: S3Options;
  readonly #calls: StoreCalls;
  readonly #inFlight = new Map<number, (response: S3Response) => void>();
  #worker: Worker | undefined;
  #nextId = 0;
  /** Some stores list in no order. Their listings can neither start after a key nor stop at a limit. */
  #isSorted = true;

  constructor(options: S3Options) {
    this.#options = options;
    this.#calls = new StoreCalls(`s3://${options.bucket}/${options.prefix}`.slice(0, -1), limits);
  }

  put(key: string, pieces: readonly Uint8Array[], signal: AbortSignal): Promise<void> {
    return this.#call(`write ${key}`, signal, () => ({ kind: 'put', key: checkedKey(key), bytes: joinPieces(pieces) }));
  }

  get(key: string, signal: AbortSignal, range?: ByteRange, budget?: Budget): Promise<Uint8Array | undefined> {
    return this.#call(`read ${key}`, signal, () => ({ kind: 'get', key: checkedKey(key), range }), budget);
  }

  async list(prefix: string, signal: AbortSignal, options: ListOptions = {}, budget?: Budget): Promise<StoredObject[]> {
    const { after = '', limit = Infinity } = options;
    const isSorted = this.#isSorted;
    const size = Math.min(Math.max(limit, pageSizes.min), pageSizes.max);
    const objects = new Map<string, StoredObject>();
    let previous = after;
    for await (const page of this.#pages(
      isSorted ? { prefix, after, size } : { prefix, size: pageSizes.max },
      signal,
      budget,
    )) {
      for (const object of page) {
        if (object.key > after) objects.set(object.key, object);
        if (object.key.endsWith('/')) continue;
        this.#isSorted &&= object.key >= previous;
        previous = object.key;
      }
      if (isSorted !== this.#isSorted) return this.list(prefix, signal, options, budget);
      if (isSorted && objects.size >= limit) break;
    }
    return [...objects.values()].sort((left, right) => (left.key < right.key ? -1 : 1)).slice(0, limit);
  }

  async *scan(prefix: string, signal: AbortSignal): AsyncGenerator<string[]> {
    for await (const page of this.#pages({ prefix, size: pageSizes.max }, signal))
      yield page.map(({ key }) => key).filter((key) => !key.endsWith('/'));
  }

  delete(keys: readonly string[], signal: AbortSignal): Promise<void> {
    const files = keys.filter((key) => !key.endsWith('/'));
    return deleteInBatches(files, keysPerDelete, (batch) =>
      this.#call('delete objects', signal, () => ({ kind: 'delete', keys: batch.map(checkedKey) })),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#calls.close();
    await this.#worker?.terminate();
  }

  async *#pages(request: PageRequest, signal: AbortSignal, budget?: Budget): AsyncGenerator<readonly StoredObject[]> {
    let token: string | undefined;
    const buildJob = (): S3Job => ({ ...request, kind: 'list', prefix: checkedKey(request.prefix), token });
    do {
      const page = await this.#call<S3Page>(`list ${request.prefix || 'its contents'}`, signal, buildJob, budget);
      yield page.objects;
      token = page.token;
    } while (token !== undefined);
  }

  #readVersions<Result>(request: VersionRequest, signal: AbortSignal): Promise<Result> {
    return this.#call('inspect old versions', signal, () => ({ kind: 'versions', request }), 'reads');
  }

  /** The job is built only once the call has a slot, so a waiting put holds no copy. */
  #call<Result>(action: string, signal: AbortSignal, buildJob: () => S3Job, budget?: Budget): Promise<Result> {
    const work = async (abandoned: AbortSignal): Promise<Result> => {
      const job = buildJob();
      const id = this.#nextId++;
      this.#worker ??= this.#start();
      const worker = this.#worker;
      worker.postMessage({ id, job } satisfies S3Request, job.kind === 'put' ? [job.bytes.buffer] : []);
      abandoned.addEventListener('abort', () => worker.postMessage({ id } satisfies S3Request));
      const { result, failure, isObjectFailure } = await new Promise<S3Response>((resolve) =>
        this.#inFlight.set(id, resolve),
      );
      this.#inFlight.delete(id);
      if (failure !== undefined) throw isObjectFailure ? new ObjectFailure(failure) : new Error(failure);
      return result as Result;
    };
    return this.#calls.run(action, signal, work, budget);
  }

  #start(): Worker {
    const url = new URL('./s3-thread.ts', import.meta.url);
    const workerData: S3ThreadOptions = { ...this.#options, isTestedNode };
    const worker = startThread(url, { workerData });
    worker.on('message', (response: S3Response) => this.#inFlight.get(response.id)?.(response));
    const onEnd = (reason: unknown): void => {
      if (this.#worker !== worker) return;
      this.#worker = undefined;
      for (const [id, settle] of this.#inFlight) settle({ id, failure: `the S3 client's thread exited (${reason})` });
    };
    worker.on('error', onEnd);
    worker.on('exit', onEnd);
    worker.unref();
    return worker;
  }
}
