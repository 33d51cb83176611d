/** A group consumer's options, with their defaults and limits. */

import { DomainError } from '@fleetmq/shared';
import { checkOptions, is, type Rules } from '../../options/check-options.ts';
import { withOutageDefault } from '../../options/defaults.ts';
import type { Position } from '../../rpc/offsets.ts';
import type { ClientPorts } from '../../rpc/ports.ts';
import { checkArgument, nonEmptyString } from '../arguments.ts';
import { checkReading, type ReaderOptions, readingRules } from '../options.ts';

/** The options of a group consumer. Pass exactly one of `topic` and `topics`. */
export interface GroupConsumerOptions<Key, Value> extends ReaderOptions<Key, Value> {
  /** The group's name, of 1 to 1,024 bytes. Kafka: `group.id`. */
  readonly group: string;
  /** Subscribes to one topic. */
  readonly topic?: string;
  /**
   * Subscribes to several topics by name, or to every topic that matches a pattern, including topics created later. The
   * brokers match patterns with RE2, which has no lookaround or backreferences, and `i` is the only flag that applies.
   * Internal topics never match.
   */
  readonly topics?: readonly string[] | RegExp;
  /**
   * Where to start in topics for which the group has no committed offsets. Default `'earliest'`. Topics and
   * partitions that are created later are read from the beginning. Kafka: `auto.offset.reset`.
   */
  readonly from?: Position;
  /**
   * Where to stop: `'end'` for each partition's end offset as of its assignment, or after `{ count }` records. With
   * `'end'`, a member without partitions waits to take over from the others, unless no member has any. By default the
   * consumer keeps waiting for new records.
   */
  readonly until?: 'end' | { readonly count: number };
  /**
   * When processed records are committed. Kafka: `enable.auto.commit`.
   *
   * - `'auto'` (default): every `commitIntervalMs`, before a partition is revoked, and on close.
   * - `'each'`: before the next record or batch is delivered.
   * - `'manual'`: only by `commit()` or a transaction.
   */
  readonly commit?: 'auto' | 'each' | 'manual';
  /**
   * The interval of automatic commits and `lag` events. Default 5,000 ms, at least 10. Kafka:
   * `auto.commit.interval.ms`.
   */
  readonly commitIntervalMs?: number;
  /**
   * Makes the member static: if it restarts with the same ID before its session expires, it keeps its partitions
   * without a rebalance. A static member does not leave on close. The ID must be unique in the group: if two processes
   * use it, the older fails with UNKNOWN_MEMBER. Kafka: `group.instance.id`.
   */
  readonly instanceId?: string;
  /**
   * This program's rack or zone. The group prefers to assign it partitions led by brokers with the same `node.rack`, as
   * far as balance allows. Default: none. Kafka: `client.rack`.
   */
  readonly rackId?: string;
  /**
   * How the group assigns partitions. `'uniform'` (default) balances them and moves as few as possible. `'range'` gives
   * a member the same partition numbers of equally sized topics, which suits joins. If members disagree, the majority
   * decides. Kafka: `group.remote.assignor`.
   */
  readonly assignor?: 'uniform' | 'range';
  /**
   * How long the application may take to finish its work on a revoked partition. Default 60,000 ms, from 1,000 to
   * 600,000. The closest Kafka setting is `max.poll.interval.ms`.
   *
   * After that time, the member aborts the handler's signal, commits what was finished, releases the partition, emits
   * `stale`, and keeps its other partitions. The new owner receives the unfinished records, and may overlap with that
   * handler. The group evicts a member that takes 20 s longer, so keep the brokers' `groups.rebalance-timeout-max-ms`
   * at least 20 s higher. The two times together are at most 600,000 ms, so a value above 580,000 counts as 580,000.
   */
  readonly rebalanceTimeoutMs?: number;
  /**
   * How long `close()` waits for running handlers and an open transaction, unless it is given a `timeoutMs`.
   * Default 30,000 ms. If set, it also replaces the 5,000 ms timeouts of the final commit and of LeaveGroup.
   */
  readonly closeTimeoutMs?: number;
}

export interface GroupSettings {
  readonly topics: readonly string[];
  /** Matches the whole topic name. Empty if there is no pattern. */
  readonly topicPattern: string;
  readonly from: Position;
  readonly commit: 'auto' | 'each' | 'manual';
  readonly commitIntervalMs: number;
  readonly instanceId: string;
  readonly rackId: string;
  readonly assignor: 'uniform' | 'range';
  /** When the member releases a revoked partition on which the application is still working. */
  readonly revocationTimeoutMs: number;
  /** When the coordinator evicts a member that has not released a revoked partition. */
  readonly rebalanceTimeoutMs: number;
  readonly closeTimeoutMs: number;
  /** The timeout of each call that `close` makes. */
  readonly leaveTimeoutMs: number;
  readonly unavailableTimeoutMs: number | undefined;
}

/** The default of the brokers' `groups.rebalance-timeout-max-ms`. */
const rebalanceTimeoutMaxMs = 600_000;
/** The time that a member needs to learn of a revocation, commit, and report the release. */
const releaseMarginMs = 20_000;

const rules: Rules<GroupConsumerOptions<never, never>> = {
  ...readingRules,
  group: is.anything,
  commit: is.oneOf('auto', 'each', 'manual'),
  commitIntervalMs: is.number(10),
  instanceId: is.string,
  rackId: is.string,
  assignor: is.oneOf('uniform', 'range'),
  rebalanceTimeoutMs: is.number(1000, rebalanceTimeoutMaxMs),
  closeTimeoutMs: is.number(1),
};

const hints = {
  onlyKeys: 'a group reads whole partitions, so leave out the group',
  assignment: 'the group assigns the partitions, so use topic or topics',
};

/** Validates the options and returns those that are present. Throws INVALID_REQUEST or INVALID_CONFIG. */
export function checkGroupOptions<Key, Value>(
  given: GroupConsumerOptions<Key, Value>,
  ports: ClientPorts,
): GroupConsumerOptions<Key, Value> {
  const options = checkOptions('consumer()', given, rules, { hints });
  const { group, topic, topics = [], until } = options;
  checkArgument('group', group, nonEmptyString);
  const names = topics instanceof RegExp ? [] : topics;
  checkReading({ ...options, topics: names }, 'a list of topic names or a RegExp (use topic for one)');
  const isSubscribed = topic === undefined ? topics instanceof RegExp || names.length > 0 : !('topics' in options);
  if (!isSubscribed) {
    const text = `a consumer in group ${group} needs exactly one of topic and topics`;
    throw new DomainError('INVALID_REQUEST', text);
  }
  if (until !== undefined) {
    const endOrCount = is.rule('"end" or { count } in a group', (value) => value === 'end' || 'count' in Object(value));
    checkArgument('until', until, endOrCount);
  }
  return withOutageDefault(ports, options, until !== undefined);
}

/** Applies the defaults to options that have been validated. */
export function groupSettingsOf(options: GroupConsumerOptions<unknown, unknown>): GroupSettings {
  const { topics = [options.topic as string] } = options;
  const rebalanceTimeoutMs = Math.min((options.rebalanceTimeoutMs ?? 60_000) + releaseMarginMs, rebalanceTimeoutMaxMs);
  return {
    topics: topics instanceof RegExp ? [] : topics,
    topicPattern: topics instanceof RegExp ? patternOf(topics) : '',
    from: options.from ?? 'earliest',
    commit: options.commit ?? 'auto',
    commitIntervalMs: options.commitIntervalMs ?? 5000,
    instanceId: options.instanceId ?? '',
    rackId: options.rackId ?? '',
    assignor: options.assignor ?? 'uniform',
    revocationTimeoutMs: rebalanceTimeoutMs - releaseMarginMs,
    rebalanceTimeoutMs,
    closeTimeoutMs: options.closeTimeoutMs ?? 30_000,
    leaveTimeoutMs: options.closeTimeoutMs ?? 5000,
    unavailableTimeoutMs: options.unavailableTimeoutMs,
  };
}

/** The brokers match the whole name, whereas a RegExp without anchors matches anywhere. */
function patternOf({ source, flags }: RegExp): string {
  return `${flags.includes('i') ? '(?i)' : ''}.*(?:${source}).*`;
}

/** `commit` has no options, so this throws for a second argument that asks for something. */
export function checkCommitExtra(extra: unknown): void {
  if (typeof extra !== 'object' || extra === null) return;
  const hints = {
    transaction: 'pass { consumer } to producer.transaction()',
    timeoutMs: 'pass requestTimeoutMs to client.consumer()',
  };
  checkOptions('commit()', { ...extra }, {}, { code: 'INVALID_REQUEST', hints });
}
