/**
 * Reads Linux's /proc and cgroup files. Those reads never wait for a disk, so they are synchronous, and work while the thread
 * pool is stuck. A platform or sandbox that lacks a file has no such measurement, which is not a failure.
 *
 * Sources: proc(5), cgroup_namespaces(7), and the kernel's documentation of cgroup v1 and v2.
 */
import { readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { errnoOf } from './errno.ts';

/** Returns a file's text, or undefined if the platform lacks the file. */
export type ReadText = (path: string) => string | undefined;

const absentCodes = new Set(['ENOENT', 'ENOTDIR', 'EACCES', 'EPERM', 'ENOSYS', 'ENOTSUP', 'EINVAL']);

export const readSystemFile: ReadText = (path) => unlessAbsent(() => readFileSync(path, 'latin1'));

export function unlessAbsent<Result>(read: () => Result): Result | undefined {
  if (process.platform !== 'linux') return undefined;
  try {
    return read();
  } catch (error) {
    if (absentCodes.has(errnoOf(error) ?? '')) return undefined;
    throw error;
  }
}

/**
 * Returns the directories of this process's cgroup and its ancestors, outermost first. Any of them may set a limit. A container
 * sees only the part of the tree that is mounted in it.
 */
export function cgroupsOf(controller: 'pids' | 'memory', read: ReadText): string[] {
  const text = read('/proc/self/cgroup') ?? '';
  const legacyPath = new RegExp(`^\\d+:(?:\\w+,)*${controller}(?:,\\w+)*:(/.*)$`, 'm').exec(text)?.[1];
  const path = legacyPath ?? /^0::(\/.*)$/m.exec(text)?.[1];
  if (path === undefined) return [];
  const root = legacyPath === undefined ? '/sys/fs/cgroup' : `/sys/fs/cgroup/${controller}`;
  const mounted = cgroupMountedAt(root, read);
  const visiblePath = `${path}/`.startsWith(`${mounted}/`) ? path.slice(mounted.length) : path;
  const names = visiblePath.split('/').filter(Boolean);
  // The process is outside the root of its cgroup namespace, so the visible cgroups are not its ancestors.
  if (names.includes('..')) return [];
  return Array.from({ length: names.length + 1 }, (_, depth) => posix.join(root, ...names.slice(0, depth)));
}

/** A later mount hides an earlier one. The file writes a space or a backslash as an octal escape. */
function cgroupMountedAt(directory: string, read: ReadText): string {
  const mounts = (read('/proc/self/mountinfo') ?? '').split('\n').map((line) => line.split(' '));
  const path = mounts.findLast((fields) => fields[4] === directory)?.[3] ?? '/';
  return path.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));
}

/** Returns what all processes in a cgroup use, without the page cache, which fills any limit and which the kernel evicts as needed. */
export function cgroupUsedBytes(directory: string, read: ReadText): number {
  const stat = read(`${directory}/memory.stat`);
  // Version 1 counts the cgroups below this one only in its totals.
  const sharedBytes = numberIn(stat, /^total_shmem (\d+)/m) || numberIn(stat, /^shmem (\d+)/m);
  return numberIn(stat, /^(?:anon|total_rss) (\d+)/m) + sharedBytes;
}

/** Returns 0 for a missing file, and for a word such as "unlimited" or "max". */
export function numberIn(text: string | undefined, pattern = /^(\d+)/): number {
  return Number(pattern.exec(text ?? '')?.[1] ?? 0);
}
