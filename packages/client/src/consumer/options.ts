/** A consumer's options, with their defaults and limits. They are validated once, when the consumer is created. */

import type { Codecs } from '@fleetmq/record';
import { type Checksum, DomainError, formatTopicPartition, type HistoryCursor, isHistoryCursor } from '@fleetmq/shared';
import { invalid } from '../options/call-bounds.ts';
import { checkOptions, is, type Rule, type Rules, wholeNumber } from '../options/check-options.ts';
import { withOutageDefault } from '../options/defaults.ts';
import type { Later } from '../producer/budget.ts';
import type { Metadata } from '../rpc/metadata.ts';
import type { Isolation, PartitionRef, Position } from '../rpc/offsets.ts';
import { unavailableRule } from '../rpc/outages.ts';
import type { ClientPorts } from '../rpc/ports.ts';
import type { Serde } from '../values/serde.ts';
import { checkArgument, checkPartitions, checkPosition, nonEmptyString } from './arguments.ts';
import type { ConsumedErasure } from './erasure.ts';
import type { FetcherOptions } from './fetcher.ts';
import { isLast, type Last, type OnlyKeys, onlyKeysRule, type Selection } from './keys.ts';
import type { Until } from './progress.ts';
import type { OnUnreadable } from './unreadable.ts';

/** The options of every consumer, with or without a group. */
export interface ReaderOptions<Key, Value> {
  /**
   * Where to stop: `'end'` for the end offsets as of the start, before an offset or a `Date`, or after `{ count }`
   * records. By default the consumer keeps waiting for new records. With `from: { last }`, it waits for an offset only if
   * it reads a single partition.
   */
  readonly until?: Until;
  /**
   * `'committed'` (default) hides aborted transactions and waits at the first open one. `'uncommitted'` delivers every
   * record. Kafka: `isolation.level`.
   */
  readonly isolation?: Isolation;
  /** Decodes keys, for example `codec.string`. By default keys are `Uint8Array`s. Kafka: `key.deserializer`. */
  readonly key?: Serde<Key>;
  /** Decodes values, for example `codec.json()`. By default values are `Uint8Array`s. Kafka: `value.deserializer`. */
  readonly value?: Serde<Value>;
  /**
   * How many bytes to prefetch, counted before decompression. Default 16 MiB. The consumer may also hold one response
   * per server and two decompressed batches. librdkafka: `queued.max.messages.kbytes`.
   */
  readonly maxBytesInFlight?: number;
  /** The size limit of one response, in bytes. Default 1 MiB, at most 3 MiB. Kafka: `fetch.max.bytes`. */
  readonly maxBytes?: number;
  /**
   * Where to continue if the next offset is not in the log, usually because retention deleted it. The default,
   * `'error'`, throws `OFFSET_OUT_OF_RANGE`. Kafka: `auto.offset.reset`.
   */
  readonly outOfRange?: 'earliest' | 'latest' | 'error';
  /**
   * What to do with a stored batch that cannot be decoded, because it is corrupt or exceeds the decompression limits.
   * This includes the batches of a missing or corrupt object in tiered storage. Default `'fail'`.
   *
   * - `'fail'` delivers the records before it, then throws an `UnreadableBatchError`.
   * - `'skip'` reports the batch with `console.warn` and continues after it. A group commits past it.
   * - A function receives the error instead. It returns or resolves to skip the batch, and throws to fail.
   *
   * With `onlyKeys`, this option also applies to an end user's record that the codecs refuse. The default for such
   * records is `'skip'`, so that one member cannot end the feeds of a room.
   */
  readonly onUnreadable?: OnUnreadable;
  /**
   * Called for each erasure by `admin.erase`, after the partition's earlier records have been processed and before its
   * later ones are delivered. The consumer awaits its result, and fails if it throws. Remove whatever you have kept of
   * the erasure's key from `fromOffset` up to, but not including, `toOffset`.
   *
   * @see docs/using/erasing.md
   */
  onErase?(erasure: ConsumedErasure<NoInfer<Key>>): unknown;
  /**
   * How often a server sends a heartbeat on an idle stream. The consumer reconnects after missing three. Default 2,000
   * ms, from 100 to 30,000. With `onlyKeys` or for an end user, the default is 20 s, with a reconnect after 35 s of silence.
   * This is not the group heartbeat, whose interval the brokers set.
   */
  readonly heartbeatMs?: number;
  /**
   * How long a partition's leader may be unreachable before the consumer fails. Through a gateway, which waits for
   * leaders itself, this limits how long no gateway is reachable. An outage of tiered storage does not count.
   * It may be Infinity. Default 120,000 ms, which in the web client does not run while the client is offline.
   * In Node, the default is Infinity for a consumer without `until`.
   *
   * @see docs/reference/consumers.md#offline
   */
  readonly unavailableTimeoutMs?: number;
  /**
   * The timeout of one offset lookup or commit, including retries, in milliseconds. It defaults to the client's
   * `timeoutMs`. Kafka: `default.api.timeout.ms`.
   */
  readonly requestTimeoutMs?: number | undefined;
  /** Whether to verify each batch's checksum. Default true. Kafka: `check.crcs`. */
  readonly verify?: boolean;
  /**
   * Aborting it closes the consumer, signals running handlers at once, and makes the loop or `run` throw `CANCELLED`.
   */
  readonly signal?: AbortSignal;
}

/** The options of a consumer without a group. Pass exactly one of `topic`, `topics` and `assignment`. */
export interface ConsumerOptions<Key, Value> extends ReaderOptions<Key, Value> {
  /** Reads every partition of this topic. */
  readonly topic?: string;
  /** Reads every partition of these topics. */
  readonly topics?: readonly string[];
  /** Reads only these partitions, each from its own `from` if it has one. Kafka: `assign()`. */
  readonly assignment?: readonly (PartitionRef & { readonly from?: Position })[];
  /**
   * Where to start: `'earliest'`, `'latest'`, an offset, the first record at or after a `Date`, or `{ last: 50 }`
   * for the newest records of one topic, counted across its partitions. The `newer` of a page of `history()` continues that page.
   * Default: `'earliest'` with `until`, and `'latest'` without it.
   */
  readonly from?: Position | Last | HistoryCursor;
  /** Reads only the committed records with these keys, of one topic. A gateway filters them, and a key grant requires this. */
  readonly onlyKeys?: OnlyKeys<NoInfer<Key>>;
  /**
   * Called when an open feed loses some of its keys because their rows have left the token's `keysFrom` table. The feed
   * continues with the others, and fails with UNAUTHORIZED once it has none. By default, `console.warn` reports it. With this
   * option, a feed also opens without keys that it has already lost, unless `from` is `{ last }`.
   */
  onDenied?(keys: NoInfer<Key>[]): unknown;
  /** How often to check the topics for new partitions. Default 30,000 ms. Kafka: `metadata.max.age.ms`. */
  readonly discoverMs?: number;
}

export interface ConsumerDeps {
  readonly metadata: Metadata;
  readonly clientId: string;
  readonly codecs: Codecs;
  readonly checksum: Checksum;
  readonly later: Later;
  readonly ports: ClientPorts;
  /** Runs when the consumer has been closed. */
  readonly onClosed?: () => void;
}

/** The server ends a subscription after this time, and the consumer reopens it at the same offsets. */
const maxAgeMs = 30 * 60_000;

const serde = is.objectWith('a codec with a decode function, such as codec.string', 'decode');
const unreadablePolicy = is.rule(
  'fail or skip or a function',
  (value) => value === 'fail' || value === 'skip' || typeof value === 'function',
);

/** The options marked `is.anything` fail with INVALID_REQUEST instead of INVALID_CONFIG: see `checkReading`. */
export const readingRules: Rules<
  Omit<ConsumerOptions<never, never>, 'assignment' | 'discoverMs' | 'onlyKeys' | 'onDenied'>
> = {
  topic: is.anything,
  topics: is.anything,
  from: is.anything,
  until: is.anything,
  isolation: is.anything,
  outOfRange: is.anything,
  onUnreadable: unreadablePolicy,
  onErase: is.function,
  key: serde,
  value: serde,
  maxBytesInFlight: is.number(1, 2 ** 40),
  maxBytes: is.integer(1, 3 * 1024 * 1024),
  heartbeatMs: is.number(100, 30_000),
  unavailableTimeoutMs: unavailableRule,
  requestTimeoutMs: is.number(1),
  verify: is.boolean,
  signal: is.signal,
};

const hints = { partitions: 'use assignment: [{ topic, partition }] instead of topic' };

/** Validates the options of a consumer without a group, and returns those that are present or have a default here. */
export function checkConsumerOptions<Key, Value>(
  given: ConsumerOptions<Key, Value>,
  ports: ClientPorts,
): ConsumerOptions<Key, Value> {
  // `group` is absent here. It has a rule so that a mistake for it is recognized.
  const rules = {
    ...readingRules,
    group: is.string,
    assignment: is.anything,
    discoverMs: is.number(1),
    onlyKeys: onlyKeysRule,
    onDenied: is.function,
  };
  const options = checkOptions('consumer()', given, rules, { hints });
  checkReading(
    isLast(options.from) || isHistoryCursor(options.from) ? { ...options, from: 'latest' } : options,
    'a list of topic names (use topic for one; a pattern needs a group)',
  );
  const { topic, topics, assignment } = options;
  if (assignment !== undefined) checkAssignment(assignment);
  if (options.onlyKeys !== undefined || isLast(options.from)) checkKeyRead(options);
  const targets = [topic, topics, assignment].filter((target) => target !== undefined);
  if (targets.length === 1 && topics?.length !== 0 && assignment?.length !== 0) {
    const hasEnd = options.until !== undefined;
    return withOutageDefault(ports, { from: hasEnd ? 'earliest' : 'latest', ...options }, hasEnd);
  }
  const text = 'a consumer needs exactly one of topic, topics and assignment, and it must not be empty';
  throw new DomainError('INVALID_REQUEST', text);
}

function checkKeyRead({ topics, assignment, isolation, from }: ConsumerOptions<unknown, unknown>): void {
  if (isLast(from)) {
    checkOptions('from', from, { last: is.anything }, invalid);
    checkArgument('from.last', from.last, is.integer(1, 10_000));
  }
  if (new Set(topics ?? assignment?.map(({ topic }) => topic)).size > 1 || isolation === 'uncommitted')
    throw new DomainError('INVALID_REQUEST', 'onlyKeys and from: { last } read the committed records of one topic');
}

/** Throws INVALID_REQUEST for the options that say what to read. `expectedTopics` describes a valid `topics`. */
export function checkReading(options: ConsumerOptions<unknown, unknown>, expectedTopics: string): void {
  const rules: Partial<Record<keyof typeof options, Rule>> = {
    topic: nonEmptyString,
    topics: is.rule(expectedTopics, is.listOf(nonEmptyString).accepts),
    isolation: is.oneOf('committed', 'uncommitted'),
    outOfRange: is.oneOf('earliest', 'latest', 'error'),
  };
  for (const [name, rule] of Object.entries(rules)) {
    const value = options[name as keyof typeof options];
    if (value !== undefined) checkArgument(name, value, rule);
  }
  if (options.from !== undefined) checkPosition('from', options.from as Position);
  if (options.until !== undefined) checkUntil(options.until);
}

function checkUntil(until: Until): void {
  if (typeof until === 'number' || until instanceof Date) {
    checkPosition('until', until);
  } else if (until !== 'end') {
    const counted = is.rule('"end", an offset, a Date or { count }', (value) => 'count' in Object(value));
    checkArgument('until', until, counted);
    checkOptions('until', until, { count: is.anything }, invalid);
    checkArgument('until.count', until.count, wholeNumber);
  }
}

function checkAssignment(assignment: NonNullable<ConsumerOptions<never, never>['assignment']>): void {
  checkPartitions('assignment', assignment);
  const names = new Set<string>();
  for (const [index, entry] of assignment.entries()) {
    const name = formatTopicPartition(entry.topic, entry.partition);
    if (names.has(name)) throw new DomainError('INVALID_REQUEST', `assignment lists ${name} twice`);
    names.add(name);
    const rules = { topic: is.anything, partition: is.anything, from: is.anything };
    const { from } = checkOptions(`assignment[${index}]`, entry, rules, { ...invalid, hints: { offset: 'use from' } });
    if (from !== undefined) checkPosition(`assignment[${index}].from`, from);
  }
}

/** Applies the defaults to options that have been validated. */
export function fetcherOptionsOf(
  options: ReaderOptions<unknown, unknown>,
  deps: Pick<ConsumerDeps, 'clientId' | 'codecs'> & { readonly metadata?: { readonly isEndUser: boolean } },
  selection?: Selection,
): FetcherOptions {
  // Frequent heartbeats for thousands of visitors would keep a gateway busy.
  const isVisitor = selection !== undefined || deps.metadata?.isEndUser;
  const heartbeatMs = options.heartbeatMs ?? (isVisitor ? 20_000 : 2000);
  return {
    clientId: deps.clientId,
    maxBytes: options.maxBytes ?? 1024 * 1024,
    heartbeatMs,
    silenceMaxMs: isVisitor && options.heartbeatMs === undefined ? 35_000 : 3 * heartbeatMs + 1000,
    selection,
    maxAgeMs,
    acceptedCodecs: [...deps.codecs.keys()],
    isolation: options.isolation ?? 'committed',
    outOfRange: options.outOfRange ?? 'error',
    unavailableTimeoutMs: options.unavailableTimeoutMs,
    requestTimeoutMs: options.requestTimeoutMs ?? 30_000,
  };
}
