/**
 * Lets the credentials change while the broker runs. The AWS SDK keeps those that do not expire, and its shared files, forever,
 * and calls a failing source for every request. This caches them instead, and loads them again when they are about to expire,
 * when one of those files changes, or when the store refuses a request.
 *
 * Requests share one load, loads back off while they bring nothing better, and credentials are used until they expire.
 * Only the worker thread may load this module.
 */
import { stat } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { S3Client, type S3ClientConfig } from '@aws-sdk/client-s3';
import { refusesCredentials, type S3Failure } from './s3-failures.ts';

type Credentials = Awaited<ReturnType<S3Client['config']['credentials']>>;

const checkEveryMs = 1_000;
/** A store that refuses everything must not cause a call to STS or a `credential_process` for each request. */
const reloadEveryMs = 5_000;
/** The SDK's own margin. */
const renewAheadMs = 300_000;
/** The longest backoff is shorter while requests fail for lack of credentials. */
const backoff = { baseMs: 1_000, maxMs: 60_000, urgentMaxMs: 5_000 };
const loadTimeoutMs = 60_000;

export class ReloadingCredentials {
  /** The SDK's calls to STS take their region and handler from this. */
  readonly #config: S3ClientConfig;
  #files = '';
  #checking: Promise<void> | undefined;
  #checkedAtMs = Number.NEGATIVE_INFINITY;
  #reloadedAtMs = Number.NEGATIVE_INFINITY;
  #last: Credentials | undefined;
  #loading: Promise<void> | undefined;
  /** Set while the loads fail, or return credentials that are about to expire. */
  #setback:
    | { readonly count: number; readonly atMs: number; readonly error: unknown; readonly wasValid: boolean }
    | undefined;

  constructor(config: S3ClientConfig) {
    this.#config = config;
  }

  /** The SDK would cache a result that does not look expired, instead of calling this for each request. */
  readonly provide = async (): Promise<Credentials> => ({ ...(await this.#resolve()), expiration: new Date(0) });

  /** Makes the client retry a refused request once, if there are other credentials by then. */
  retryRefusals(client: S3Client): void {
    client.middlewareStack.add(
      (next) => async (args) => {
        const used = await this.#resolve();
        try {
          return await next(args);
        } catch (error) {
          if (!refusesCredentials(error as S3Failure)) throw error;
          await this.#onRefusal();
          const current = await this.#resolve().catch(() => used);
          if (identityOf(current) === identityOf(used)) throw error;
          return next(args);
        }
      },
      { step: 'initialize' },
    );
  }

  async #resolve(): Promise<Credentials> {
    // Without credentials, there is nothing to lose by looking for a new file.
    if (!this.#lastsFor(0) || performance.now() - this.#checkedAtMs >= checkEveryMs) await this.#checkFiles();
    const isUrgent = !this.#lastsFor(0);
    const isWanted = this.#setback !== undefined || !this.#lastsFor(renewAheadMs);
    if (isWanted && this.#loading === undefined && this.#isRetryDue(isUrgent)) this.#load();
    while (!this.#lastsFor(0) && this.#loading !== undefined) await this.#loading;
    // A file may be half written, or a source briefly down. If a source returns expired credentials, the store judges them.
    const error = this.#setback?.error;
    if (this.#last === undefined || (error !== undefined && !this.#lastsFor(0))) throw error;
    return this.#last;
  }

  async #onRefusal(): Promise<void> {
    await this.#checkFiles();
    if (this.#loading === undefined && performance.now() - this.#reloadedAtMs >= reloadEveryMs) {
      this.#reloadedAtMs = performance.now();
      this.#load();
    }
    await this.#loading;
  }

  #checkFiles(): Promise<void> {
    this.#checking ??= describeFiles().then(async (files) => {
      if (files !== this.#files) {
        this.#files = files;
        this.#setback = undefined;
        this.#load();
        // A file's key is there at once, and a slow source must not hold up requests that have valid credentials.
        await Promise.race([this.#loading, sleep(checkEveryMs)]);
      }
      this.#checkedAtMs = performance.now();
      this.#checking = undefined;
    });
    return this.#checking;
  }

  #lastsFor(durationMs: number): boolean {
    return this.#last !== undefined && (this.#last.expiration?.getTime() ?? Infinity) > Date.now() + durationMs;
  }

  #isRetryDue(isUrgent: boolean): boolean {
    if (this.#setback === undefined) return true;
    const { count, atMs, error } = this.#setback;
    // Short-lived credentials that have expired since a successful load are renewed at once.
    if (isUrgent && error === undefined && this.#setback.wasValid) return true;
    const waitMs = Math.min(backoff.baseMs * 2 ** (count - 1), isUrgent ? backoff.urgentMaxMs : backoff.maxMs);
    return performance.now() - atMs >= waitMs;
  }

  /** Starts a load, which replaces any that is in flight. */
  #load(): void {
    const settle = (credentials: Credentials | undefined, error?: unknown): void => {
      if (this.#loading !== loading) return;
      this.#loading = undefined;
      const count = (this.#setback?.count ?? 0) + 1;
      this.#last = credentials ?? this.#last;
      const isDone = credentials !== undefined && this.#lastsFor(renewAheadMs);
      this.#setback = isDone ? undefined : { count, atMs: performance.now(), error, wasValid: this.#lastsFor(0) };
    };
    const loading = loadCredentials(this.#config).then(settle, (error) => settle(undefined, error));
    this.#loading = loading;
  }
}

async function loadCredentials(config: S3ClientConfig): Promise<Credentials> {
  const { promise: timeout, reject } = Promise.withResolvers<never>();
  const timer = setTimeout(
    () => reject(new Error(`the source of the credentials did not respond in ${loadTimeoutMs} ms`)),
    loadTimeoutMs,
  );
  try {
    // The SDK exposes its chain of sources only through a client.
    return await Promise.race([
      new S3Client({ ...config, ignoreCache: true } as S3ClientConfig).config.credentials(),
      timeout,
    ]);
  } finally {
    clearTimeout(timer);
  }
}

function identityOf({ accessKeyId, secretAccessKey, sessionToken }: Credentials): string {
  return `${accessKeyId} ${secretAccessKey} ${sessionToken}`;
}

/** Returns a text that changes with the SDK's shared files, also if a link is pointed at another file, as in Kubernetes. */
async function describeFiles(): Promise<string> {
  const { AWS_SHARED_CREDENTIALS_FILE, AWS_CONFIG_FILE } = process.env;
  const paths = [AWS_SHARED_CREDENTIALS_FILE || '~/.aws/credentials', AWS_CONFIG_FILE || '~/.aws/config'];
  const versions = paths.map(async (path) => {
    const { ino, size, ctimeMs } = await stat(path.startsWith('~/') ? join(homedir(), path.slice(2)) : path);
    return `${ino} ${size} ${ctimeMs}`;
  });
  return (await Promise.all(versions.map((version) => version.catch(() => 'none')))).join();
}
