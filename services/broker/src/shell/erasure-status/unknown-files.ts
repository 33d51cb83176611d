/** Finds the files and objects that have no row in domain/erasure-status/file-kinds.ts. It reads only directories. */
import type { Disk } from '@fleetmq/shared';
import { kindOf } from '../../domain/erasure-status/file-kinds.ts';
import { type LogId, logAt } from '../partitions/log-folders.ts';
import type { Archive } from '../store/archive.ts';
import { ignoreDomainError } from '../store/best-effort.ts';

export interface DataPlace {
  readonly disk: Disk;
  readonly listServerDirectory?: (() => Promise<readonly string[]>) | undefined;
}

/** The status names only a few. */
const pathsMax = 100;
const brokerDirectory = /^(partitions|journal|backup|strays|kept|partitions\/[0-9a-f]{32}-\d+(\/keys)?)$/;
const serverDirectory = /^((broker|controller|gateway)-\d+|controller-\d+\/raft|security|lost\+found)$/;
const storeDirectories = ['points', 'metadata', 'chunks', 'tails', 'restores', 'heartbeats'] as const;

/** It enters only the wanted logs. */
async function unknownFiles(disk: Disk, isWanted: (log: LogId) => boolean, directory = ''): Promise<string[]> {
  const found: string[] = [];
  for (const name of await disk.list(directory)) {
    if (found.length >= pathsMax) break;
    const path = directory === '' ? name : `${directory}/${name}`;
    const log = logAt(path);
    if (brokerDirectory.test(path)) {
      if (log === undefined || isWanted(log)) found.push(...(await unknownFiles(disk, isWanted, path)));
    } else if (kindOf('broker', path) === undefined && !(await isEmptyLostAndFound(disk, path))) found.push(path);
  }
  return found;
}

/** Returns the unknown paths in a broker's data directory, and in its server's if it has one. */
export async function unknownPaths(place: DataPlace, isWanted: (log: LogId) => boolean): Promise<string[]> {
  const own = await unknownFiles(place.disk, isWanted);
  return [...own, ...unknownSiblings((await place.listServerDirectory?.()) ?? [])];
}

/** Takes the paths in a server's directory, and returns them relative to its broker's. */
function unknownSiblings(names: readonly string[]): string[] {
  const isKnown = (path: string): boolean => {
    const [name = '', inController] = path.split('/');
    const kind = inController === undefined ? kindOf('server', name) : kindOf('controller', inController);
    return kind !== undefined || serverDirectory.test(path);
  };
  return names.flatMap((name) => (isKnown(name) ? [] : `../${name}`));
}

/** Many file systems have this directory at their root, and usually only root may list it. */
async function isEmptyLostAndFound(disk: Disk, path: string): Promise<boolean> {
  return path === 'lost+found' && !(await disk.list(path).catch(ignoreDomainError))?.length;
}

/**
 * The keys are relative to the cluster's directory. It stops listing a directory once it has seen `namesMax` of its objects.
 * Tiered topics are holders anyway, so their objects are not listed.
 */
export async function unknownObjects(archive: Archive, namesMax: number, signal: AbortSignal): Promise<string[]> {
  const root = `${archive.clusterId}/`;
  const directories = [...storeDirectories, 'remote' as const].map((name) => archive.keyOf(name, ''));
  const isUnknown = (key: string): boolean => !directories.includes(key) && kindOf('store', key) === undefined;
  const listed = await archive.store.list(root, signal, { limit: pathsMax }, 'reads');
  const found = listed.map(({ key }) => key).filter(isUnknown);
  for (const directory of storeDirectories) {
    let seen = 0;
    for await (const names of archive.scan(directory, signal)) {
      found.push(...names.map((name) => archive.keyOf(directory, name)).filter(isUnknown));
      seen += names.length;
      if (found.length >= pathsMax || seen >= namesMax) break;
    }
  }
  return found.map((key) => key.slice(root.length));
}
