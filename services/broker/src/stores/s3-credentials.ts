/**
 * Lets the credentials change while the broker runs. The AWS SDK renews those that expire, but keeps any others, and its
 * shared files, forever. This consults its sources again when one of those files changes or the store refuses a request.
 * Only the worker thread may load this module.
 */
import { stat } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { S3Client, type S3ClientConfig } from '@aws-sdk/client-s3';
import { refusesCredentials, type S3Failure } from './s3-failures.ts';

type Provider = S3Client['config']['credentials'];
type Credentials = Awaited<ReturnType<Provider>>;

const checkEveryMs = 1_000;
/** A store that refuses everything must not cause a call to STS or a `credential_process` for each request. */
const reloadEveryMs = 5_000;

export class ReloadingCredentials {
  /** The SDK's calls to STS take their region and handler from this. */
  readonly #config: S3ClientConfig;
  #provider: Provider | undefined;
  #files = '';
  #checking: Promise<void> | undefined;
  #checkedAtMs = Number.NEGATIVE_INFINITY;
  #reloadedAtMs = Number.NEGATIVE_INFINITY;
  #last: Credentials | undefined;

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
          await this.#check(true);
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
    if (this.#last === undefined || performance.now() - this.#checkedAtMs >= checkEveryMs) await this.#check(false);
    try {
      this.#last = await (this.#provider as Provider)();
    } catch (error) {
      // A file may be half written, or a source briefly down.
      if (this.#last === undefined || (this.#last.expiration?.getTime() ?? Infinity) <= Date.now()) throw error;
    }
    return this.#last;
  }

  async #check(isRefused: boolean): Promise<void> {
    this.#checking ??= describeFiles().then((files) => {
      if (files !== this.#files) this.#reload();
      [this.#files, this.#checkedAtMs, this.#checking] = [files, performance.now(), undefined];
    });
    await this.#checking;
    if (!isRefused || performance.now() - this.#reloadedAtMs < reloadEveryMs) return;
    this.#reloadedAtMs = performance.now();
    this.#reload();
  }

  #reload(): void {
    // The SDK exposes its chain of sources only through a client.
    this.#provider = new S3Client({ ...this.#config, ignoreCache: true } as S3ClientConfig).config.credentials;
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
