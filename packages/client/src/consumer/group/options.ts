/** The options of a consumer that shares the partitions of its topics with the other members of a group. */
import { DomainError } from '@fleetmq/shared';
import type { Position } from '../../offsets.ts';
import { inRange, timerMsMax } from '../../producer/options.ts';
import { oneTopicAsList, type ReaderOptions } from '../options.ts';

export interface GroupConsumerOptions<Key, Value> extends ReaderOptions<Key, Value> {
  /** 1 to 249 characters. */
  readonly group: string;
  /** One topic. Exactly one of `topic` and `topics`. */
  readonly topic?: string;
  /**
   * Several topics by name; or all whose name matches, also those that are made later. The servers match (RE2 syntax, no look-around and no
   * back references; `i` is the only flag that counts); topics of the cluster itself never do.
   */
  readonly topics?: readonly string[] | RegExp;
  /**
   * Where to begin in topics of which the group has committed nothing. Default `latest`. What is added later is read from its beginning: a
   * partition, or a topic that matches the expression of a group that has begun.
   */
  readonly from?: Position;
  /**
   * Where to end: the end of each partition as of when it came (who has none stands by, for those of a member that leaves, unless nobody has any),
   * or after so many records. Default: never.
   */
  readonly until?: 'end' | { readonly count: number };
  /**
   * What the program has finished with is committed by itself, every `commitIntervalMs` and when partitions go (`auto`, the default) or
   * before the next record or batch is handed over (`each`); or only `commit()` does it (`manual`).
   */
  readonly commit?: 'auto' | 'each' | 'manual';
  /** Between two commits of `auto`, and two `lag` events. Default 5,000 ms. */
  readonly commitIntervalMs?: number;
  /**
   * Makes a static member: whoever comes back with the same id before its session ends gets the same partitions, and the others do not
   * notice. Unique in the group. Such a member does not leave when it is closed.
   */
  readonly instanceId?: string;
  /** The rack, or zone, of this program, as brokers have it in `node.rack`: of what it is to read, it gets what is led there. Default: none. */
  readonly rackId?: string;
  /**
   * How the group shares partitions out: equally, with few of them moving (`uniform`, the default), or neighbours together (`range`), so that of
   * topics with as many partitions a member has the same numbers. Members that differ go by what most of them say.
   */
  readonly assignor?: 'uniform' | 'range';
  /** How long the program may take to finish with records of a partition that goes to another member. Default 60,000 ms. */
  readonly rebalanceTimeoutMs?: number;
  /** Of an open transaction, the last commit and the farewell, when the consumer is closed. Default 5,000 ms. */
  readonly closeTimeoutMs?: number;
}

export interface GroupSettings {
  readonly topics: readonly string[];
  /** For the whole name of a topic; empty: none. */
  readonly topicPattern: string;
  readonly from: Position;
  readonly commit: 'auto' | 'each' | 'manual';
  readonly commitIntervalMs: number;
  readonly instanceId: string;
  readonly rackId: string;
  readonly assignor: 'uniform' | 'range';
  readonly rebalanceTimeoutMs: number;
  readonly closeTimeoutMs: number;
  readonly unavailableTimeoutMs: number;
}

/** INVALID_REQUEST for what makes no sense, INVALID_CONFIG for what is out of range. */
export function checkGroupOptions(options: GroupConsumerOptions<never, never>): GroupSettings {
  const { group, topic, commit = 'auto', instanceId = '', rackId = '', assignor = 'uniform' } = options;
  const named = options.topics ?? (topic === undefined ? [] : [topic]);
  if (typeof named === 'string') throw oneTopicAsList(named);
  const topics = named instanceof RegExp ? [] : named;
  const topicPattern = named instanceof RegExp ? patternOf(named) : '';
  if (group === '') throw new DomainError('INVALID_REQUEST', 'group is empty: give the group a name');
  if (
    (topics.length === 0 && topicPattern === '') ||
    (topic !== undefined && options.topics !== undefined) ||
    'assignment' in options
  ) {
    const text = `a consumer of group ${group} needs exactly one of topic and topics: the group assigns the partitions`;
    throw new DomainError('INVALID_REQUEST', text);
  }
  const { until } = options;
  if (until !== undefined && until !== 'end' && !(typeof until === 'object' && 'count' in until)) {
    const text = `until is ${String(until)}: a consumer of a group ends at "end" or after { count }, or not at all`;
    throw new DomainError('INVALID_REQUEST', text);
  }
  if (commit !== 'auto' && commit !== 'each' && commit !== 'manual') {
    throw new DomainError('INVALID_CONFIG', `commit is ${String(commit)}, expected auto, each or manual`);
  }
  if (assignor !== 'uniform' && assignor !== 'range') {
    throw new DomainError('INVALID_CONFIG', `assignor is ${String(assignor)}, expected uniform or range`);
  }
  return {
    topics,
    topicPattern,
    commit,
    instanceId,
    rackId,
    assignor,
    from: options.from ?? 'latest',
    unavailableTimeoutMs: options.unavailableTimeoutMs ?? 120_000,
    commitIntervalMs: inRange('commitIntervalMs', options.commitIntervalMs ?? 5000, 10, timerMsMax),
    rebalanceTimeoutMs: inRange('rebalanceTimeoutMs', options.rebalanceTimeoutMs ?? 60_000, 1000, 600_000),
    closeTimeoutMs: inRange('closeTimeoutMs', options.closeTimeoutMs ?? 5000, 1, timerMsMax),
  };
}

/** RE2 for whole names. An expression finds its match anywhere, unless it has anchors. */
function patternOf({ source, flags }: RegExp): string {
  return `${flags.includes('i') ? '(?i)' : ''}.*(?:${source}).*`;
}
