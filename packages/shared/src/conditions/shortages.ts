/**
 * What a host can run out of, with the setting and the remedy for each. The Node layer attaches a shortage to the system's
 * error, so a condition about any failure that it causes gives this remedy instead of blaming the disk.
 */
import { type Finding, type Subject, shortageRunbook, warningShare } from './condition.ts';

export interface Shortage {
  /** A plural noun for the units of the resource. */
  readonly what: string;
  /** Completes a sentence that starts with the node's name. */
  readonly state: string;
  readonly setting?: string;
  readonly remedy: string;
  /** Whether it belongs to a file system, and so concerns only the nodes that store data. */
  readonly isOfFileSystem?: true;
}

export const shortages = {
  openFiles: {
    what: 'open files',
    state: 'has too many open files, and no file descriptors left',
    setting: 'LimitNOFILE',
    remedy: 'raise LimitNOFILE (ulimit -n), or lower limits.connections or limits.open-segments',
  },
  systemFiles: {
    what: 'system-wide open files',
    state: 'is on a machine that has run out of file descriptors',
    setting: 'fs.file-max',
    remedy: 'raise the sysctl fs.file-max, or stop the program that holds the files',
  },
  inodes: {
    what: 'inodes',
    state: 'cannot create files, because its file system has run out of inodes',
    remedy: 'delete files or unused topics, or enlarge the file system; "df -i" shows its inodes',
    isOfFileSystem: true,
  },
  quota: {
    what: 'bytes of quota',
    state: 'has exceeded its disk quota',
    remedy: 'raise the quota of the user or the volume, or delete records',
    isOfFileSystem: true,
  },
  fileSize: {
    what: 'bytes per file',
    state: 'has reached the file size limit',
    setting: 'LimitFSIZE',
    remedy: 'raise LimitFSIZE (ulimit -f) or lower segment.bytes, and then restart the node',
    isOfFileSystem: true,
  },
  readOnly: {
    what: 'writes',
    state: 'cannot write, because its file system is read-only',
    remedy: 'look for the cause in the kernel log, remount the file system read-write, and restart the node',
    isOfFileSystem: true,
  },
  tasks: {
    what: 'processes and threads',
    state: 'cannot start another process or thread',
    setting: 'TasksMax',
    remedy: "raise TasksMax (a container's pids.max) or LimitNPROC (ulimit -u)",
  },
  memory: {
    what: 'MiB of memory',
    state: 'has run out of memory',
    setting: 'MemoryMax',
    remedy:
      "raise MemoryMax (a container's memory limit), the machine's memory or any memory.limit-bytes, or reduce the load",
  },
  heap: {
    what: 'MiB of JavaScript heap',
    state: 'has run out of JavaScript heap',
    setting: '--max-old-space-size',
    remedy: 'raise --max-old-space-size in NODE_OPTIONS, or reduce the load',
  },
  maps: {
    what: 'memory maps',
    state: 'has run out of memory maps',
    setting: 'vm.max_map_count',
    remedy: 'raise the sysctl vm.max_map_count',
  },
  ports: {
    what: 'local ports',
    state: 'has run out of local ports for outgoing connections',
    setting: 'net.ipv4.ip_local_port_range',
    remedy: 'widen the sysctl net.ipv4.ip_local_port_range, or stop the program that holds the ports',
  },
} as const satisfies Record<string, Shortage>;

export interface Usage {
  readonly shortage: Shortage;
  readonly used: number;
  readonly max: number;
}

const causesMax = 16;

/** Returns the shortage that caused the error, directly or through its causes. */
export function shortageOf(error: unknown): Shortage | undefined {
  let each = error;
  for (let depth = 0; depth < causesMax && each instanceof Error; depth++) {
    if ('shortage' in each) return each.shortage as Shortage;
    each = each.cause;
  }
  return undefined;
}

/** Gives a finding the remedy and the runbook of the shortage that caused it, if one did. */
export function causedBy(shortage: Shortage | undefined, finding: Finding): Finding {
  return shortage === undefined ? finding : { ...finding, remedy: shortage.remedy, runbook: shortageRunbook };
}

export function shortageFinding(node: Subject, shortage: Shortage): Finding {
  const { state, setting, what } = shortage;
  const message = `${node} ${state}${hintOf(setting)}`;
  // An error changes the exit code of `cluster health`, so it is only for a shortage that makes writes fail.
  const stopsWrites = shortage.isOfFileSystem || shortage === shortages.openFiles || shortage === shortages.systemFiles;
  if (!stopsWrites) return causedBy(shortage, { code: 'NEAR_CAPACITY', setting, key: what, message });
  // Without a key, this is the same condition as a caller's refusal at that setting.
  const key = setting === undefined ? what : undefined;
  return causedBy(shortage, { code: 'LIMIT_REACHED', impairs: 'node', setting, key, message });
}

/** Returns NEAR_CAPACITY from 80% on. A maximum of 0 means that the platform does not count the resource. */
export function usageFindings(node: Subject, { shortage, used, max }: Usage): Finding[] {
  if (!(max > 0 && used >= max * warningShare)) return [];
  const { what, setting } = shortage;
  const message = `${node} uses at least 80% of its ${max} ${what}${hintOf(setting)}`;
  return [causedBy(shortage, { code: 'NEAR_CAPACITY', setting, key: what, message })];
}

function hintOf(setting: string | undefined): string {
  return setting === undefined ? '' : ` (see ${setting})`;
}

/** `name` is a noun, such as "log retention". */
export function taskFailing(node: Subject, name: string, problem: Error | string | undefined): Finding[] {
  if (problem === undefined) return [];
  const message = `${name} is failing on ${node}: ${typeof problem === 'string' ? problem : problem.message}`;
  return [causedBy(shortageOf(problem), { code: 'TASK_FAILING', key: name, message })];
}
