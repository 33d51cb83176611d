/** Collects what a cluster logs at the levels warn and error. */
import { silentLogger } from '@fleetmq/shared';

export function complaintLog() {
  const lines = [];
  const note = (fields, message) => lines.push(`${message}: ${fields.err?.stack ?? JSON.stringify(fields)}`);
  const logger = { ...silentLogger, warn: note, error: note, child: () => logger };
  return { logger, take: () => [...new Set(lines.splice(0))] };
}
