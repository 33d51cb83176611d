/** What `fleetmq erase` prints. It never gives a date for all the data while any part of it has none. */
import type { EraseResult } from '@fleetmq/client';
import { type Block, type Column, table } from '../output/print.ts';

export type Mode = 'erase' | 'dry-run' | 'status';

/** A topic whose call has failed has only `notErased`. */
export interface TopicOutcome extends Partial<EraseResult> {
  readonly topic: string;
  readonly notErased: readonly string[];
}

export interface Report {
  readonly topics: readonly TopicOutcome[];
  /** Whether nothing holds any of the data. */
  readonly isGone: boolean;
  readonly goneByMs: number | undefined;
}

const nothingFound =
  'nothing matches. Unless it was erased before, check the spelling, and select what a backend wrote with --key or --key-prefix.';
const countTitles = { erase: 'ERASED', 'dry-run': 'WOULD ERASE', status: 'NOT ERASED' } as const;
const chunkOutcomes = {
  erase: "records of the jobs' output were erased too.",
  'dry-run': "records of the jobs' output would be erased too.",
  status: "of these are records of the jobs' output.",
} as const;

export function reportOf(mode: Mode, outcomes: readonly TopicOutcome[]): Report {
  const topics = outcomes.map((outcome) => {
    const isLeft = outcome.notErased.length > 0 || (mode === 'status' && outcome.count !== 0);
    return isLeft ? { ...outcome, goneByMs: undefined } : outcome;
  });
  const dates = topics.flatMap(({ goneByMs }) => goneByMs ?? []);
  const goneByMs = dates.length === topics.length ? Math.max(...dates) : undefined;
  return { topics, isGone: topics.every(isGone), goneByMs };
}

export function describeReport(mode: Mode, report: Report): Block[] {
  const columns: Column<TopicOutcome>[] = [
    { title: 'NAME', value: ({ topic }) => topic },
    { title: countTitles[mode], value: ({ count }) => count ?? '-', align: 'right' },
    { title: 'GONE BY', value: (outcome) => (isGone(outcome) ? 'gone' : dateOf(outcome.goneByMs)) },
  ];
  const details = report.topics.flatMap(({ topic, count, chunkCount, notErased, holders = [] }) => [
    ...(chunkCount === undefined ? [] : [`${topic}: ${chunkCount} ${chunkOutcomes[mode]}`]),
    ...(count === 0 && chunkCount === undefined && mode !== 'status' ? [`${topic}: ${nothingFound}`] : []),
    ...notErased.map((text) => `${topic}: not erased: ${text}`),
    ...holders
      .filter(({ untilMs }) => mode === 'status' || untilMs === undefined)
      .map(
        ({ untilMs, description }) =>
          `${topic}: ${untilMs === undefined ? '' : 'until '}${dateOf(untilMs)}: ${description}`,
      ),
  ]);
  return [table(report.topics, columns), '', ...details, summaryOf(mode, report)];
}

function summaryOf(mode: Mode, { topics, isGone, goneByMs }: Report): string {
  if (mode === 'dry-run') return 'This was a dry run, so nothing was erased.';
  const erasedAtMs = Math.min(...topics.map(({ erasedAtMs = 0 }) => erasedAtMs));
  if (isGone)
    return `What was erased by ${new Date(erasedAtMs).toISOString()} is gone from every disk and from the backup.`;
  if (goneByMs !== undefined) return `What has been erased will be gone everywhere by ${dateOf(goneByMs)}.`;
  if (mode === 'status' && topics.some(({ count = 0 }) => count > 0))
    return 'Some of the data has not been erased. To erase it, run this command without --status.';
  return 'Some of the data has no date, for the reasons above.';
}

function isGone({ holders, goneByMs }: TopicOutcome): boolean {
  return holders?.length === 0 && goneByMs !== undefined;
}

/** Rounds up to a minute. */
function dateOf(timeMs: number | undefined): string {
  if (timeMs === undefined) return 'no date';
  return new Date(Math.ceil(timeMs / 60_000) * 60_000).toISOString().replace(':00.000Z', 'Z');
}
