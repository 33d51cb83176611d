/** Warns if the open-file limit is lower than the service's settings may require. */
import { readFile } from 'node:fs/promises';
import type { Logger } from '@fleetmq/shared';

/** Logs one warning if it may not. `limitsFile` is of this process; only Linux has it, elsewhere nothing is said. */
export async function checkOpenFiles(needed: number, logger: Logger, limitsFile = '/proc/self/limits'): Promise<void> {
  const text = await readFile(limitsFile, 'utf8').catch(() => '');
  const found = /^Max open files +(\d+)/m.exec(text)?.[1];
  const allowed = found === undefined ? Number.POSITIVE_INFINITY : Number(found);
  if (allowed >= needed) return;
  logger.warn(
    { allowed, needed },
    `the open-file limit is ${allowed}, but the configured limits may need ${needed}: raise LimitNOFILE (ulimit -n) or lower the limits`,
  );
}
