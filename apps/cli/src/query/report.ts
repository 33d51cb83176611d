/** What `fleetmq query` says about its progress and its outcome. A result that is cut short must never pass for a complete one. */
import type { Query, QueryProgress, StopReason } from '@fleetmq/client';
import { Cancelled, CommandError, exitCode } from '../failure.ts';
import { formatBytes } from '../output/words.ts';

const barWidth = 20;

/** `1,200 records`. */
export function quantity(count: number, noun: string): string {
  return `${count.toLocaleString('en-US')} ${noun}${count === 1 ? '' : 's'}`;
}

/** One line. Gaps come before the totals, because a narrow terminal cuts off the end. */
export function describeProgress(progress: QueryProgress): string {
  const { fraction, isLive, failedRecords, lateRecords, deletedOffsets } = progress;
  const bar = '█'.repeat(Math.floor(fraction * barWidth)).padEnd(barWidth, '░');
  const gaps = Object.entries({ failed: failedRecords, late: lateRecords, deleted: deletedOffsets })
    .filter(([, count]) => count > 0)
    .map(([word, count]) => `${count.toLocaleString('en-US')} ${word}, `);
  return `${isLive ? 'live:' : `${bar} ${percentOf(progress)}`} ${gaps.join('')}${describeTotals(progress)}`;
}

export function describeTotals({ matchedRecords, scannedRecords, scannedBytes }: QueryProgress): string {
  const scanned = `${quantity(scannedRecords, 'record')} (${formatBytes(scannedBytes)})`;
  return `${matchedRecords.toLocaleString('en-US')} matched, ${scanned} scanned`;
}

/** The records that the result leaves out, apart from those that the filter rejected. */
export function describeGaps(progress: QueryProgress): string[] {
  const { scannedRecords, failedRecords, firstFailure, aggregateFailures = [], lateRecords, deletedOffsets } = progress;
  const isExplained = aggregateFailures.some(({ records }) => records === failedRecords);
  return [
    failedRecords > 0 && !isExplained && describeFailures(failedRecords, firstFailure),
    ...aggregateFailures.map(
      ({ column, records, first }) => `warning: ${column} left out ${quantity(records, 'record')}; the first: ${first}`,
    ),
    failedRecords > 0 &&
      failedRecords === scannedRecords &&
      'warning: EVERY RECORD FAILED, so do not rely on this result; check the field names and types',
    lateRecords > 0 && `warning: left out ${quantity(lateRecords, 'late record')} whose window was already closed`,
    deletedOffsets > 0 && `warning: the query missed ${quantity(deletedOffsets, 'offset')} deleted while it ran`,
  ].filter((line) => line !== false);
}

export function describeFailures(count: number, first: string | undefined): string {
  return `warning: an expression failed for ${quantity(count, 'record')}; the first: ${first}`;
}

/** Why a query stopped, by the option's name. */
const stopFlags: Readonly<Record<StopReason, string>> = {
  end: 'end',
  limit: 'limit',
  scanBytesMax: 'scan-max',
  timeMaxMs: 'time-max',
};

/** The fields that follow the results in JSON. `isTrimmed` is true if `--limit` left out rows of an aggregate. */
export function summaryOf({ stopReason, pageToken, progress }: Query<unknown>, isTrimmed: boolean): object {
  const { isLive: _, ...totals } = progress;
  const reason = stopReason === 'end' && isTrimmed ? 'limit' : stopReason;
  return { complete: reason === 'end', stopReason: reason ? stopFlags[reason] : 'interrupted', pageToken, ...totals };
}

/** The error for a query that stopped before the end of its history, unless it stopped at its limit. */
export function errorIfIncomplete(
  { stopReason, pageToken, progress }: Query<unknown>,
  isAggregate: boolean,
): Error | undefined {
  if (stopReason === 'end' || stopReason === 'limit' || progress.isLive) return undefined;
  const share = `${percentOf(progress)} of the records`;
  const resume = pageToken && `the same command with --page-token ${pageToken}`;
  if (stopReason === undefined) return new Cancelled(`interrupted after ${share}`, resume);
  const flag = `--${stopFlags[stopReason]}`;
  return new CommandError({
    exitCode: exitCode.failed,
    code: 'INCOMPLETE',
    message: isAggregate
      ? `these rows cover only ${share}: the query stopped at ${flag}`
      : `stopped at ${flag} after ${share}`,
    advice: resume ?? `raise or remove ${flag}, or narrow the query with --from and --until`,
  });
}

/** Rounded down, so that only a finished scan shows 100%. */
function percentOf({ fraction }: QueryProgress): string {
  return `${Math.floor(fraction * 100)}%`;
}
