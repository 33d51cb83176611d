/**
 * Measures how much of the host's limits this process uses, from Linux's /proc and cgroup files. Those reads never wait for a
 * disk, so they are synchronous, and work while the thread pool is stuck. A platform or sandbox that lacks a file has no such
 * measurement, which is not a failure.
 *
 * Sources: proc(5), and the kernel's documentation of cgroup v1 and v2.
 */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { posix } from 'node:path';
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8';
import { shortages, type Usage } from '@fleetmq/shared/internal';
import { errnoOf } from './errno.ts';
import { largestWrittenFile } from './shortage-log.ts';

/** Returns a file's text, or undefined if the platform lacks the file. */
export type ReadText = (path: string) => string | undefined;

const mebibyte = 2 ** 20;
const absentCodes = new Set(['ENOENT', 'ENOTDIR', 'EACCES', 'EPERM', 'ENOSYS', 'ENOTSUP', 'EINVAL']);

export const readSystemFile: ReadText = (path) => unlessAbsent(() => readFileSync(path, 'latin1'));

function unlessAbsent<Result>(read: () => Result): Result | undefined {
  if (process.platform !== 'linux') return undefined;
  try {
    return read();
  } catch (error) {
    if (absentCodes.has(errnoOf(error) ?? '')) return undefined;
    throw error;
  }
}

/** From Linux 6.2 on, the directory's size is the count, which saves listing thousands of entries. */
function countDescriptors(): number | undefined {
  return unlessAbsent(() => statSync('/proc/self/fd').size || readdirSync('/proc/self/fd').length);
}

export function fileUsage(read: ReadText, count = countDescriptors): Usage[] {
  const limits = read('/proc/self/limits');
  const system = read('/proc/sys/fs/file-nr');
  return [
    { shortage: shortages.openFiles, used: count() ?? 0, max: numberIn(limits, /^Max open files +(\d+)/m) },
    { shortage: shortages.fileSize, used: largestWrittenFile(), max: numberIn(limits, /^Max file size +(\d+)/m) },
    { shortage: shortages.systemFiles, used: numberIn(system, /^(\d+)/), max: numberIn(system, /(\d+)\s*$/) },
  ];
}

export function taskUsage(read: ReadText): Usage[] {
  return cgroupsOf('pids', read).flatMap((directory) => {
    const max = numberIn(read(`${directory}/pids.max`));
    return max === 0 ? [] : { shortage: shortages.tasks, used: numberIn(read(`${directory}/pids.current`)), max };
  });
}

/** Leaves out the page cache, which fills any limit and which the kernel evicts as needed. */
export function memoryUsage(read: ReadText): Usage[] {
  return cgroupsOf('memory', read).flatMap((directory) => {
    const maxBytes = numberIn(read(`${directory}/memory.max`) ?? read(`${directory}/memory.limit_in_bytes`));
    // Version 1 shows the absence of a limit as a huge number.
    if (maxBytes === 0 || !Number.isSafeInteger(maxBytes)) return [];
    const stat = read(`${directory}/memory.stat`);
    const bytes = numberIn(stat, /^(?:anon|total_rss) (\d+)/m) + numberIn(stat, /^(?:total_)?shmem (\d+)/m);
    return { shortage: shortages.memory, used: bytes / mebibyte, max: Math.round(maxBytes / mebibyte) };
  });
}

export function mapUsage(read: ReadText): Usage[] {
  const used = (read('/proc/self/maps') ?? '').split('\n').length - 1;
  return [{ shortage: shortages.maps, used, max: numberIn(read('/proc/sys/vm/max_map_count')) }];
}

/** V8 aborts when the old generation is full. Its own figure for the limit includes the young one, so a flag takes precedence. */
export function heapLimitBytes(): number {
  const flags = [process.env['NODE_OPTIONS'], ...process.execArgv].join(' ');
  const flagged = [...flags.matchAll(/--max[-_]old[-_]space[-_]size[= ](\d+)/g)].at(-1)?.[1];
  return Number(flagged ?? 0) * mebibyte || getHeapStatistics().heap_size_limit;
}

export function heapUsage(): Usage[] {
  const max = Math.round(heapLimitBytes() / mebibyte);
  const old = getHeapSpaceStatistics().filter(({ space_name }) => !space_name.startsWith('new_'));
  return [{ shortage: shortages.heap, used: old.reduce((sum, each) => sum + each.space_used_size, 0) / mebibyte, max }];
}

/**
 * Returns the directories of this process's cgroup and its ancestors, any of which may set a limit. A container may see its
 * own cgroup as the root, and the others then do not exist.
 */
function cgroupsOf(controller: 'pids' | 'memory', read: ReadText): string[] {
  const text = read('/proc/self/cgroup') ?? '';
  const legacyPath = new RegExp(`^\\d+:${controller}:(/.*)$`, 'm').exec(text)?.[1];
  const path = legacyPath ?? /^0::(\/.*)$/m.exec(text)?.[1];
  if (path === undefined) return [];
  const root = legacyPath === undefined ? '/sys/fs/cgroup' : `/sys/fs/cgroup/${controller}`;
  const names = posix.normalize(path).split('/').filter(Boolean);
  return Array.from({ length: names.length + 1 }, (_, depth) => posix.join(root, ...names.slice(0, depth)));
}

/** Returns 0 for a missing file, and for a word such as "unlimited" or "max". */
function numberIn(text: string | undefined, pattern = /^(\d+)/): number {
  return Number(pattern.exec(text ?? '')?.[1] ?? 0);
}
