/** The options of `query()` and `events()`. Their types are checked here, and their expressions by the gateway. */
import { DomainError } from '@fleetmq/shared';
import { checkPosition, nonEmptyString } from '../consumer/arguments.ts';
import { readingRules } from '../consumer/options.ts';
import { checkOptions, is, type Rule, type Rules } from '../options/check-options.ts';
import { withOutageDefault } from '../options/defaults.ts';
import type { Isolation, Position } from '../rpc/offsets.ts';
import { unavailableRule } from '../rpc/outages.ts';
import type { ClientPorts } from '../rpc/ports.ts';
import type { Serde } from '../values/serde.ts';
import type { QueryProgress } from './progress.ts';

/** How a query or event feed stays connected, and how it is cancelled. */
export interface StreamOptions {
  /**
   * How long the client tries to reconnect after losing its gateway. Default 120,000 ms. The first connection has the
   * client's `timeoutMs` instead, unless this is Infinity. In the web client, neither default runs while an event feed
   * or a query with `follow` is offline. In Node, the default of those two is Infinity.
   */
  readonly unavailableTimeoutMs?: number | undefined;
  /** Called with the error before each attempt to reconnect. If it throws, the loop fails. */
  readonly onRetry?: ((error: DomainError) => void) | undefined;
  /** Aborting it ends the stream and makes the loop throw `CANCELLED`. */
  readonly signal?: AbortSignal | undefined;
}

/** Which records to read, and how to decode them. */
export interface RecordSelection<Key, Value> extends StreamOptions {
  /** The topic to read. */
  readonly topic?: string | undefined;
  /** Up to 100 topics to read, instead of `topic`. */
  readonly topics?: readonly string[] | undefined;
  /** Reads only these partitions of each topic. */
  readonly partitions?: readonly number[] | undefined;
  /**
   * A CEL filter over `value` (the parsed JSON), `text`, `bytes`, `key`, `headers`, `timestamp`, `offset`, `partition`
   * and `topic`, such as `value.delay > 60 && key.startsWith("LH")`. A record for which it fails does not match, and is
   * counted.
   */
  readonly where?: string | undefined;
  /** `'committed'` (default) hides open and aborted transactions, and `'uncommitted'` reads every record. */
  readonly isolation?: Isolation | undefined;
  /** Decodes the keys of returned records. By default they are `Uint8Array`s. It has no effect on expressions. */
  readonly key?: Serde<Key> | undefined;
  /** Decodes the values of returned records. By default they are `Uint8Array`s. It has no effect on expressions. */
  readonly value?: Serde<Value> | undefined;
}

/** The options of `client.query`. It needs `topic` or `topics`. */
export interface QueryOptions<Key = Uint8Array, Value = Uint8Array> extends RecordSelection<Key, Value> {
  /**
   * Returns rows with these columns instead of records. Each is a CEL expression, or an aggregate such as `count()`,
   * `avg(x)`, `count_distinct(x)` or `percentile(x, 0.95)`, with an optional ` as NAME`.
   */
  readonly select?: readonly string[] | undefined;
  /**
   * Returns one row for each combination of these expressions' values, up to 10,000. Each may have an ` as NAME`.
   * `select` then defaults to `count()`.
   */
  readonly groupBy?: readonly string[] | undefined;
  /**
   * Also groups by tumbling windows of this length, by record timestamp. The column `window` holds each window's start.
   */
  readonly windowMs?: number | undefined;
  /**
   * The oldest position to read, also with `newestFirst`: `'earliest'` (default), `'latest'`, an offset or a `Date`.
   */
  readonly from?: Position | undefined;
  /**
   * Where to stop: `'end'` (default) for the end offsets as of the start, or before an offset or a `Date`. Dates are
   * compared with each record's timestamp, so the range is exact even if the records are out of order.
   */
  readonly until?: 'end' | number | Date | undefined;
  /** Reads backward, from `until` to `from`. Not allowed with `follow` or aggregates. */
  readonly newestFirst?: boolean | undefined;
  /**
   * Continues with new records after the history, without a gap or a duplicate. Aggregates change about once a second.
   */
  readonly follow?: boolean | undefined;
  /** Stops after this many results. By default there is no limit. Not allowed with aggregates. */
  readonly limit?: number | undefined;
  /** Stops after reading about this many bytes of history, as stored. By default there is no budget. */
  readonly scanBytesMax?: number | undefined;
  /** Stops after this many milliseconds, at most 600,000 without `follow`. By default there is no budget. */
  readonly timeMaxMs?: number | undefined;
  /**
   * Continues an earlier query from its `pageToken`. The topics, `partitions`, `from`, `until`, `newestFirst` and
   * `follow` must be the same as before.
   */
  readonly pageToken?: string | undefined;
  /**
   * Called about four times a second while the history is read, then at least every 5 s with `follow`, and when the
   * query stops. It runs only while the loop is waiting for a result. If it throws, the loop fails.
   */
  readonly onProgress?: ((progress: QueryProgress) => void) | undefined;
}

/** Any one of these options makes a query return rows. */
export type RowOptions =
  { readonly select: readonly string[] } | { readonly groupBy: readonly string[] } | { readonly windowMs: number };

/** A query without these options returns records. */
export type NoRowOptions = { readonly [Name in 'select' | 'groupBy' | 'windowMs']?: undefined };

/** A category of cluster events. */
export type ClusterEventCategory = 'topic' | 'leader' | 'broker' | 'group';

/** The options of `client.events`. It needs topics, `cluster` or both. */
export interface EventsOptions<Key = Uint8Array, Value = Uint8Array> extends RecordSelection<Key, Value> {
  /** The categories of cluster events to receive. Topics and groups that the caller may not describe are left out. */
  readonly cluster?: readonly ClusterEventCategory[] | undefined;
  /** Where to start in each partition: `'latest'` (default), `'earliest'`, an offset or a `Date`. */
  readonly from?: Position | undefined;
  /** Continues an earlier feed of the same partitions from its `cursor`, which takes precedence over `from`. */
  readonly cursor?: string | undefined;
  /** Matching records above this rate are left out, and counted in a `skipped` event. Default 1,000. */
  readonly recordsPerSecondMax?: number | undefined;
}

const uint32Max = 2 ** 32 - 1;
const nonEmptyList = (item: Rule): Rule =>
  is.rule(
    `a non-empty list, each item ${item.expected}`,
    (value) => is.listOf(item).accepts(value) && (value as unknown[]).length > 0,
  );

const selectionRules: Rules<RecordSelection<unknown, unknown>> = {
  topic: nonEmptyString,
  topics: is.listOf(nonEmptyString),
  partitions: nonEmptyList(is.integer(0, uint32Max)),
  where: is.rule('a CEL expression in a string', is.string.accepts),
  isolation: is.oneOf('committed', 'uncommitted'),
  key: readingRules.key,
  value: readingRules.value,
  unavailableTimeoutMs: unavailableRule,
  onRetry: is.function,
  signal: is.signal,
};

const queryRules: Rules<QueryOptions> = {
  ...selectionRules,
  select: nonEmptyList(is.string),
  groupBy: nonEmptyList(is.string),
  windowMs: is.integer(1, 2 ** 48),
  from: is.anything,
  until: is.rule(
    '"end", an offset or a Date',
    (value) => value === 'end' || typeof value === 'number' || value instanceof Date,
  ),
  newestFirst: is.boolean,
  follow: is.boolean,
  limit: is.integer(1, Number.MAX_SAFE_INTEGER),
  scanBytesMax: is.integer(1, Number.MAX_SAFE_INTEGER),
  timeMaxMs: is.number(1),
  pageToken: nonEmptyString,
  onProgress: is.function,
};

const eventsRules: Rules<EventsOptions> = {
  ...selectionRules,
  cluster: is.listOf(is.oneOf('topic', 'leader', 'broker', 'group')),
  from: is.anything,
  cursor: nonEmptyString,
  recordsPerSecondMax: is.integer(1, uint32Max),
};

const hints = { filter: 'use where', start: 'use from', orderBy: 'sort the results yourself, or use newestFirst' };

/** Returns the options that are present. `call` names the caller's call in errors. */
export function checkQueryOptions<Key, Value>(
  call: string,
  given: QueryOptions<Key, Value>,
  ports: ClientPorts,
): QueryOptions<Key, Value> {
  const options = checkOptions(call, given, queryRules, {
    code: 'INVALID_REQUEST',
    hints,
  });
  const { from, until, follow } = options;
  if (from !== undefined) checkPosition('from', from);
  if (until !== undefined && until !== 'end') checkPosition('until', until);
  if (follow === true && until !== undefined) throw invalid('until cannot be used with follow');
  if (typeof from === typeof until && Number(from) > Number(until)) throw invalid('from is after until');
  return withOutageDefault(ports, options, follow !== true);
}

/** Returns the options that are present. */
export function checkEventsOptions<Key, Value>(
  given: EventsOptions<Key, Value>,
  ports: ClientPorts,
): EventsOptions<Key, Value> {
  const checked = checkOptions('events()', given, eventsRules, {
    code: 'INVALID_REQUEST',
    hints,
  });
  const options = withOutageDefault(ports, checked, false);
  if (options.from !== undefined) checkPosition('from', options.from);
  if (topicsOf(options).length > 0) return options;
  if (!options.cluster?.length) throw invalid('events() needs topic, topics or cluster');
  const unused = (['where', 'from', 'recordsPerSecondMax'] as const).find((name) => name in options);
  if (unused !== undefined) throw invalid(`${unused} applies only to records, so it needs topic or topics`);
  return options;
}

export function topicsOf({ topic, topics }: RecordSelection<unknown, unknown>): string[] {
  if (topic !== undefined && topics !== undefined) throw invalid('give either topic or topics, not both');
  return topic === undefined ? [...(topics ?? [])] : [topic];
}

function invalid(text: string): DomainError {
  return new DomainError('INVALID_REQUEST', text);
}
