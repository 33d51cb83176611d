/** Applies the defaults and limits of a QuerySpec, and refuses options that contradict each other. */
import { IsolationLevel } from '@fleetmq/gen/client/consumer';
import type { QuerySpec } from '@fleetmq/gen/streaming/stream';
import { durationFromProto } from '@fleetmq/metadata/wire';
import type { QueryPlan, QueryText } from '@fleetmq/query';
import { DomainError } from '@fleetmq/shared';
import type { SelectionParams } from './selection.ts';

/** Infinity means no limit. */
export interface Budgets {
  readonly results: number;
  readonly scanBytes: number;
  readonly timeMs: number;
  /** Whether the request set each budget. Otherwise it is the gateway's limit. */
  readonly isRequested: Readonly<Record<'scan_bytes_max' | 'time_max', boolean>>;
}

const defaultResults = 1_000;
const resultsMax = 1_000_000;
const timeMaxMs = 10 * 60_000;
const windowMaxMs = 10 * 366 * 24 * 3_600_000;

export function queryTextOf({ filter, select, groupBy, window }: QuerySpec): QueryText {
  const windowMs = durationFromProto(window, 'window');
  if (windowMs !== undefined && !(Number.isInteger(windowMs) && windowMs >= 1 && windowMs <= windowMaxMs)) {
    throw invalid(`window must be a whole number of milliseconds between 1 ms and 10 years, not ${windowMs} ms`);
  }
  return { filter, select, groupBy, windowMs: windowMs ?? 0 };
}

export function selectionOf(spec: QuerySpec, { isAggregate }: QueryPlan): SelectionParams {
  const { topics, partitions, start, until, pageToken: token, follow, newestFirst } = spec;
  if (topics.length === 0 && !spec.validateOnly) throw invalid('a query needs at least one topic');
  if (follow && newestFirst) throw invalid('follow cannot be combined with newest_first');
  if (follow && until !== undefined) throw invalid('follow cannot be combined with until');
  const forRecords = { limit: spec.limit > 0, newest_first: newestFirst, page_token: token.length > 0 };
  for (const [field, isSet] of Object.entries(forRecords)) {
    if (isAggregate && isSet) throw invalid(`an aggregate query returns all its groups, so it cannot have ${field}`);
  }
  const mode = follow ? 'follow' : newestFirst ? 'backward' : 'forward';
  return { topics, partitions, start, until, token, mode, isolationLevel: isolationLevelOf(spec) };
}

export function isolationLevelOf({
  isolationLevel = IsolationLevel.READ_COMMITTED,
}: Pick<QuerySpec, 'isolationLevel'>): IsolationLevel {
  if (Object.values<number>(IsolationLevel).includes(isolationLevel)) return isolationLevel;
  throw invalid(`isolation_level must be READ_COMMITTED or READ_UNCOMMITTED, not ${isolationLevel}`);
}

export function budgetsOf({ limit, scanBytesMax, timeMax, follow }: QuerySpec, gatewayBytesMax: number): Budgets {
  const timeMs = durationFromProto(timeMax, 'time_max') ?? 0;
  if (limit > resultsMax) throw invalid(`limit is ${limit}, but the maximum is ${resultsMax}`);
  if (scanBytesMax > gatewayBytesMax) {
    throw invalid(
      `scan_bytes_max is ${scanBytesMax}, but this gateway allows ${gatewayBytesMax} (see query.scan-bytes)`,
    );
  }
  if (timeMs > timeMaxMs && !follow)
    throw invalid(`time_max is ${timeMs} ms, but the maximum is 10 min without follow`);
  const unlimited = Number.POSITIVE_INFINITY;
  return {
    results: limit || (follow ? unlimited : defaultResults),
    scanBytes: Number(scanBytesMax) || gatewayBytesMax,
    timeMs: timeMs || (follow ? unlimited : timeMaxMs),
    isRequested: { scan_bytes_max: scanBytesMax > 0n, time_max: timeMs > 0 },
  };
}

function invalid(message: string): DomainError {
  return new DomainError('INVALID_REQUEST', message);
}
