/** Measures how much of the host's limits this process uses. A platform or sandbox that lacks a file has no such measurement. */
import { readdirSync, statSync } from 'node:fs';
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8';
import { shortages, type Usage } from '@fleetmq/shared';
import { type MemoryLimit, usedBytesOf } from './host-memory.ts';
import { largestWrittenFile } from './shortage-log.ts';
import { cgroupsOf, cgroupUsedBytes, numberIn, type ReadText, unlessAbsent } from './system-files.ts';

const mebibyte = 2 ** 20;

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

/** Measures each cgroup that has a hard limit, and the process's own limit if that is another one, such as the machine's memory. */
export function memoryUsage(read: ReadText, limit?: MemoryLimit): Usage[] {
  const readings = cgroupsOf('memory', read).flatMap((directory) => {
    const maxBytes = numberIn(read(`${directory}/memory.max`) ?? read(`${directory}/memory.limit_in_bytes`));
    // Version 1 shows the absence of a limit as a huge number.
    if (maxBytes === 0 || !Number.isSafeInteger(maxBytes)) return [];
    return { usedBytes: cgroupUsedBytes(directory, read), maxBytes };
  });
  if (limit !== undefined && !readings.some(({ maxBytes }) => maxBytes === limit.bytes)) {
    const ownBytes = 1024 * numberIn(read('/proc/self/status'), /^RssAnon:\s*(\d+)/m);
    readings.push({ usedBytes: usedBytesOf(limit, ownBytes), maxBytes: limit.bytes });
  }
  return readings.map(({ usedBytes, maxBytes }) => ({
    shortage: shortages.memory,
    used: usedBytes / mebibyte,
    max: Math.round(maxBytes / mebibyte),
  }));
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
