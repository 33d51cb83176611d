/** Warns before a process runs out of file descriptors. It learns about them from /proc, so it is silent except on Linux. */
import { readdir, readFile } from 'node:fs/promises';
import type { Logger } from '@fleetmq/shared';

/** Below this limit, a modest number of segments and connections can exhaust it between two checks. */
const lowLimit = 4096;
/** The share of the limit at which the alert `FleetMQOpenFilesHigh` fires too. */
const highShare = 0.8;
const advice = 'raise LimitNOFILE (ulimit -n) or lower the limits';

/** The process's limit. Undefined if the limit is unknown or there is none. */
export async function openFilesLimit(limitsFile = '/proc/self/limits'): Promise<number | undefined> {
  const text = await readFile(limitsFile, 'utf8').catch(() => '');
  const found = /^Max open files +(\d+)/m.exec(text)?.[1];
  return found === undefined ? undefined : Number(found);
}

export async function countOpenFiles(): Promise<number> {
  return (await readdir('/proc/self/fd')).length;
}

/**
 * Logs one line if the limit is known and lower than `needed`, which is what the service would use at all its configured limits.
 * Few services get there, so this is a warning only if the limit is low.
 */
export async function checkOpenFiles(needed: number, logger: Logger, limitsFile?: string): Promise<void> {
  const allowed = (await openFilesLimit(limitsFile)) ?? Number.POSITIVE_INFINITY;
  if (allowed >= needed) return;
  logger[allowed < lowLimit ? 'warn' : 'info'](
    { allowed, needed },
    `the open-file limit is ${allowed}, but the configured limits may need ${needed}: ${advice}`,
  );
}

/** Returns a check to call periodically. It warns each time that the number of open files rises above 80% of the limit. */
export function openFilesWatch(
  logger: Logger,
  count: () => Promise<number> = countOpenFiles,
  limit: () => Promise<number | undefined> = openFilesLimit,
): () => Promise<void> {
  let allowed: number | undefined;
  let wasHigh = false;
  return async () => {
    // At the limit, neither can be read, so the last known limit is kept and stands for both.
    allowed = (await limit()) ?? allowed;
    if (allowed === undefined) return;
    const open = (await count().catch(() => undefined)) ?? allowed;
    const isHigh = open > allowed * highShare;
    if (isHigh && !wasHigh) logger.warn({ open, allowed }, `the process is near its open-file limit: ${advice}`);
    wasHigh = isHigh;
  };
}
