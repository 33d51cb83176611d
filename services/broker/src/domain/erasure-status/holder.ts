/** A holder is a place that may still have erased data. Its date is never in the past. */
import type { Deadlines, Schedule } from './deadlines.ts';

export interface Holder {
  /** See `ErasureHolder` in proto/client/backup.proto. */
  readonly kind: string;
  readonly brokerId?: number;
  readonly untilMs: number | undefined;
  readonly description: string;
}

/** What every decision about one request needs. */
export interface Inquiry extends Deadlines {
  readonly nowMs: number;
  readonly schedule: Schedule;
}

/** The year 3000. Kafka writes "no limit" as the largest integer, which no timestamp can hold. */
export const horizonMs = 32_503_680_000_000;

const namesMax = 3;
const lagAdvice = 'Set max.compaction.lag.ms on the topic to get a date.';

export function undated(kind: string, description: string): Holder {
  return { kind, untilMs: undefined, description };
}

/** The advice is added to the description if `untilMs` is unlimited or has passed. */
export function dated(
  kind: string,
  description: string,
  untilMs: number,
  { nowMs }: Inquiry,
  advice: { readonly unlimited?: string; readonly overdue?: string } = {},
): Holder {
  const { unlimited = lagAdvice, overdue = 'If that lasts, run fleetmq cluster health.' } = advice;
  if (untilMs > horizonMs) return undated(kind, `${description} ${unlimited}`);
  if (untilMs < nowMs) return undated(kind, `${description} The removal is overdue or not yet confirmed. ${overdue}`);
  return { kind, untilMs: Math.ceil(untilMs), description };
}

/** `where` is a broker's data directory or the store, and the paths are relative to it. */
export function unknownFileHolders(where: string, paths: readonly string[]): Holder[] {
  if (paths.length === 0) return [];
  const names = listOf(paths.map((path) => JSON.stringify(path)));
  const text = `${where} has ${names}, which FleetMQ does not know. Check what that is, and delete it or move it elsewhere.`;
  return [undated('unknown-file', text)];
}

export function listOf(names: readonly string[]): string {
  return names.slice(0, namesMax).join(', ') + (names.length > namesMax ? ` and ${names.length - namesMax} more` : '');
}

/** Returns undefined if a holder has no date. */
export function goneByMs(holders: readonly Holder[], nowMs: number): number | undefined {
  const latestMs = holders.reduce((latest, { untilMs = Number.POSITIVE_INFINITY }) => Math.max(latest, untilMs), nowMs);
  return Number.isFinite(latestMs) ? latestMs : undefined;
}
