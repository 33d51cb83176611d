/** Real memory limits, with either version of Linux's cgroups. */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const isVersion2 = existsSync('/sys/fs/cgroup/cgroup.controllers');

/** Creates the group that contains a run's limited groups. In version 2, its parent must be the root or have no processes. */
export function createRunGroup(name: string): string {
  const own = /:memory:(.*)/.exec(readFileSync('/proc/self/cgroup', 'utf8'))?.[1];
  const group = join('/sys/fs/cgroup', isVersion2 ? '' : `memory${own}`, name);
  mkdirSync(group);
  if (isVersion2) writeFileSync(join(group, 'cgroup.subtree_control'), '+memory');
  return group;
}

/** Fails while any of its processes remains. */
export function removeGroup(group: string): void {
  for (const entry of readdirSync(group, { withFileTypes: true })) {
    if (entry.isDirectory()) removeGroup(join(group, entry.name));
  }
  rmdirSync(group);
}

/** Creates a group with a limit and without swap, and returns the words that run a command in it. */
export function createLimitedGroup(group: string, bytes: number): string[] {
  mkdirSync(group);
  writeFileSync(join(group, isVersion2 ? 'memory.max' : 'memory.limit_in_bytes'), String(bytes));
  const swap = join(group, isVersion2 ? 'memory.swap.max' : 'memory.swappiness');
  if (existsSync(swap)) writeFileSync(swap, '0');
  return ['sh', '-c', 'echo $$ > "$0/cgroup.procs" && exec "$@"', group];
}
