/** Chooses the stores that the settings name. Messages never repeat a URL, because a mistyped one may hold a secret. */
import { readFile, stat } from 'node:fs/promises';
import { hostname } from 'node:os';
import { dirname, isAbsolute, relative, resolve, sep } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { DomainError } from '@fleetmq/shared';
import { LinkedPath } from '@fleetmq/shared/node';
import type { BrokerConfig } from '../config.ts';
import type { BackupPorts } from '../shell/backup/backup.ts';
import type { ObjectStore } from '../shell/store/object-store.ts';
import { DirectoryStore } from './directory-store.ts';
import { S3Store } from './s3-store.ts';

const credentialsAdvice = 'must not contain credentials; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY instead';

/** Does not wait for the stores. Throws INVALID_CONFIG for a URL that cannot work. */
export function openStores({ backup, data }: BrokerConfig, opened: AsyncDisposableStack): BackupPorts {
  const { url, 'restore-url': restoreUrl } = backup;
  const open = (each: string | undefined): ObjectStore | undefined =>
    each === undefined ? undefined : opened.use(openStore({ ...backup, url: each }, data.folder));
  const ports = {
    backupStore: open(url),
    hostName: hostname(),
    location: () => locationOf(data.folder),
    sharesDisk: watchDevice(url, data.folder),
  };
  try {
    if (url !== undefined && url.replace(/\/+$/, '') === restoreUrl?.replace(/\/+$/, ''))
      throw invalid('is the same as backup.url, which is written to; remove one of them');
    return { ...ports, restoreStore: open(restoreUrl) };
  } catch (error) {
    throw new DomainError('INVALID_CONFIG', (error as Error).message.replace(/^backup\.url/, 'backup.restore-url'));
  }
}

/** A cloned VM may keep its host name and its paths, but not its boot ID, which only Linux has. */
async function locationOf(dataFolder: string): Promise<string> {
  const bootId = await readFile('/proc/sys/kernel/random/boot_id', 'utf8').catch(() => '');
  const directory = await stat(dataFolder).catch(() => undefined);
  return [hostname(), bootId.trim(), directory?.dev, directory?.ino, resolve(dataFolder)].join(' ');
}

/** The result returns what the previous look has found, because a hung mount must not delay its caller. */
function watchDevice(url: string | undefined, dataFolder: string): (() => boolean) | undefined {
  if (!url?.startsWith('file:')) return undefined;
  const deviceOf = (path: string): Promise<number> =>
    stat(path).then(
      ({ dev }) => dev,
      () => (dirname(path) === path ? Number.NaN : deviceOf(dirname(path))),
    );
  const directory = directoryOf('', namesOf(new URL(url).pathname), dataFolder);
  const paths = [directory, dataFolder].map((path) => new LinkedPath(path));
  let [isShared, isLooking] = [false, false];
  const look = (): boolean => {
    if (isLooking) return isShared;
    isLooking = true;
    void Promise.all(paths.map((path) => path.locate().then(deviceOf))).then(([store, data]) => {
      [isShared, isLooking] = [store === data, false];
    });
    return isShared;
  };
  look();
  return look;
}

/** Does no I/O. Throws INVALID_CONFIG for a URL that cannot work. */
export function openStore(
  config: BrokerConfig['backup'] & { readonly url: string },
  dataFolder: string,
): ObjectStore & AsyncDisposable {
  const { url } = config;
  // `new URL` would silently resolve `..` segments.
  const [, scheme, host = '', path = ''] = /^(s3|file):\/\/([^/]*)(.*)$/is.exec(url) ?? [];
  if (scheme === undefined) {
    const isPath = /^([a-z]:\\)?[^:@?~]+$/i.test(url);
    const example = isPath ? `; for this directory, write ${pathToFileURL(url)}` : '';
    throw invalid(`must have the form s3://bucket/prefix or file:///absolute/path${example}`);
  }
  const isS3 = scheme.toLowerCase() === 's3';
  if (host.includes('@') || (host.includes(':') && path.includes('@'))) throw invalid(credentialsAdvice);
  if (/[?#]/.test(url)) throw invalid('must not have a query or a fragment; in a name, write ? as %3F and # as %23');
  const names = namesOf(path);
  if (!isS3) return new DirectoryStore(directoryOf(host, names, dataFolder));

  if (!/^[a-z0-9][\w.-]*$/i.test(host)) {
    throw invalid(
      "must start with a bucket name, as in s3://bucket/prefix; a server's address goes in backup.s3.endpoint",
    );
  }
  const { endpoint, region } = config.s3;
  if (endpoint !== undefined) checkEndpoint(endpoint);
  return new S3Store({ bucket: host, prefix: names.map((name) => `${name}/`).join(''), endpoint, region });
}

function namesOf(path: string): string[] {
  let names: string[];
  try {
    names = decodeURIComponent(path).split('/');
  } catch {
    throw invalid('has invalid percent-encoding; write a percent sign as %25');
  }
  if (names.includes('.') || names.includes('..'))
    throw invalid('must not have "." or ".." segments; write the full path');
  if (names.some((name) => /\p{Cc}/u.test(name))) throw invalid('must not contain control characters');
  return names.filter((name) => name !== '');
}

function directoryOf(host: string, names: readonly string[], dataFolder: string): string {
  if ((host !== '' && host.toLowerCase() !== 'localhost') || names.length === 0) {
    throw invalid('must name a directory by its absolute path, with three slashes, as in file:///mnt/backup');
  }
  if (process.platform === 'win32' && !/^[a-z]:$/i.test(names[0] ?? '')) {
    throw invalid('must start with a drive letter on Windows, as in file:///D:/backup');
  }
  const directory = fileURLToPath(`file:///${names.map(encodeURIComponent).join('/')}`);
  const fromData = relative(dataFolder, directory);
  if (fromData.split(sep)[0] !== '..' && !isAbsolute(fromData)) {
    throw invalid(`is inside the data directory ${resolve(dataFolder)} and would be lost with it; choose another disk`);
  }
  return directory;
}

function checkEndpoint(endpoint: string): void {
  if (endpoint.includes('@')) throw invalid(credentialsAdvice, 'backup.s3.endpoint');
  if (/[?#]/.test(endpoint)) throw invalid('must not have a query or a fragment', 'backup.s3.endpoint');
}

function invalid(problem: string, setting = 'backup.url'): DomainError {
  return new DomainError('INVALID_CONFIG', `${setting} ${problem}`);
}
