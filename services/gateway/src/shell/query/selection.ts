/**
 * Resolves the topics, partitions and positions of a request into the offset ranges that a scan reads.
 *
 * Timestamps need not increase with offsets, so a query's time range is also checked for each record. No record before
 * the first one at the start time can be in range, but any later one can, so an end time does not shorten the offset
 * range.
 */
import type { IsolationLevel, StartPosition } from '@fleetmq/gen/client/consumer';
import type { TopicImage } from '@fleetmq/metadata';
import type { TimeRange } from '@fleetmq/query';
import { type Checksum, DomainError, type TopicId, type TopicPartitionName } from '@fleetmq/shared';
import { decodePageToken, encodePageToken, type TokenScope } from '../../domain/query/page-token.ts';
import type { OffsetRange } from '../../domain/query/partition-scan.ts';
import type { FetchContext } from '../fetch/fetch-calls.ts';
import { atLatest, findOffsets } from '../routing/offset-calls.ts';
import type { Upstreams } from '../routing/upstreams.ts';

export interface SelectionParams {
  readonly topics: readonly string[];
  /** An empty list selects all partitions. */
  readonly partitions: readonly number[];
  /** Default: earliest. */
  readonly start: StartPosition | undefined;
  /** Default: latest. */
  readonly until: StartPosition | undefined;
  /** Replaces `start` and `until` unless it is empty. */
  readonly token: Uint8Array;
  /** `live` has no history: it reads everything in order of arrival, and its token is called a cursor. */
  readonly mode: 'forward' | 'backward' | 'follow' | 'live';
  readonly isolationLevel: IsolationLevel;
}

export interface SelectionDeps {
  readonly upstreams: Upstreams;
  readonly checksum: Checksum;
}

type Target = Omit<OffsetRange, 'low' | 'high'>;

const topicsMax = 100;
const partitionsMax = 1_000;

export class Selection {
  readonly params: SelectionParams;
  /** Set by `initialRanges`. A subscription has none: like a consumer, it uses a time only to find its first offset. */
  times: TimeRange = {};
  /** From the cursor of an event feed that has resumed. */
  unusedSinceMs: number | undefined;
  readonly #deps: SelectionDeps;
  readonly #scope: TokenScope;
  readonly #context: FetchContext;
  /** How many partitions of each topic have been given a range. */
  readonly #counts = new Map<TopicId, number>();

  private constructor(deps: SelectionDeps, params: SelectionParams, scope: TokenScope, context: FetchContext) {
    this.#deps = deps;
    this.params = params;
    this.#scope = scope;
    this.#context = context;
  }

  /** Throws INVALID_REQUEST, TOPIC_NOT_FOUND or PARTITION_NOT_FOUND. The gate has already checked the caller's ACLs. */
  static async of(deps: SelectionDeps, params: SelectionParams, context: FetchContext): Promise<Selection> {
    const { upstreams } = deps;
    const { topics: names, partitions, mode } = params;
    checkList('topics', names, topicsMax);
    checkList('partitions', partitions, partitionsMax);
    const highest = names.map((topic) => ({ topic, partition: Math.max(0, ...partitions) }));
    await upstreams.lookFor(highest);
    const topics = new Map<TopicId, string>();
    for (const target of highest) {
      const location = upstreams.locate(target);
      if (location.kind === 'missing') throw location.error;
      topics.set((upstreams.image.topicByName(target.topic) as TopicImage).topicId, target.topic);
    }
    const scope = {
      topics,
      partitions,
      isBackward: mode === 'backward',
      follows: mode === 'follow' || mode === 'live',
    };
    return new Selection(deps, params, scope, context);
  }

  /** Call once. The ranges are ordered by topic and partition. */
  async initialRanges(): Promise<OffsetRange[]> {
    const { token, start, until, mode } = this.params;
    if (mode !== 'live') this.times = { fromMs: timeOf(start), untilMs: timeOf(until) };
    const resumed = token.length === 0 ? undefined : await this.#resumedRanges();
    if (resumed !== undefined && mode !== 'follow') return resumed;
    const targets = resumed ?? this.addedPartitions();
    const [lows, ends, untils] = await Promise.all([
      resumed?.map(({ low }) => low) ?? this.offsetsAt(targets, start),
      mode === 'live' ? [] : this.offsetsAt(targets, atLatest),
      until === undefined || this.times.untilMs !== undefined ? [] : this.offsetsAt(targets, until),
    ]);
    const open = Number.POSITIVE_INFINITY;
    return targets.map((target, index) => {
      return { ...target, low: lows[index] as number, high: Math.min(ends[index] ?? open, untils[index] ?? open) };
    });
  }

  /** Returns the selected partitions that have no range yet. */
  addedPartitions(): Target[] {
    const { partitions } = this.#scope;
    const targets: Target[] = [];
    let total = 0;
    for (const [topicId, topic] of this.#scope.topics) {
      const known = this.#counts.get(topicId) ?? 0;
      const existing = this.#deps.upstreams.image.topicById(topicId)?.partitionCount ?? 0;
      const count = partitions.length > 0 ? partitions.length : Math.max(known, existing);
      for (let index = known; index < count; index++) {
        targets.push({ topic, topicId, partition: partitions[index] ?? index });
      }
      this.#counts.set(topicId, count);
      total += count;
    }
    if (total <= partitionsMax) return targets;
    const text = `the topics have ${total} partitions, but the limit is ${partitionsMax}`;
    throw new DomainError('INVALID_REQUEST', `${text}: select fewer topics or partitions`);
  }

  /** Throws TOPIC_NOT_FOUND if a topic has been deleted, even if another one has its name now. */
  checkTopics(): void {
    for (const [topicId, topic] of this.#scope.topics) {
      const location = this.#deps.upstreams.locate({ topic, partition: 0 }, topicId);
      if (location.kind === 'missing') throw location.error;
    }
  }

  async offsetsAt(targets: readonly TopicPartitionName[], start: StartPosition | undefined): Promise<number[]> {
    const questions = targets.map(({ topic, partition }) => ({ topic, partition, start }));
    const offsets = await findOffsets(this.#deps.upstreams, questions, this.params.isolationLevel, this.#context);
    return offsets.map((offset) => {
      if (typeof offset !== 'number') throw offset;
      return offset;
    });
  }

  tokenOf(ranges: OffsetRange[], unusedSinceMs?: number): Uint8Array {
    return encodePageToken(this.#scope, { ranges, times: this.times, unusedSinceMs }, this.#deps.checksum);
  }

  async #resumedRanges(): Promise<OffsetRange[]> {
    const { token, mode } = this.params;
    const name = mode === 'live' ? 'cursor' : 'page_token';
    const { ranges, times, unusedSinceMs } = decodePageToken(token, name, this.#scope, this.#deps.checksum);
    this.times = times;
    this.unusedSinceMs = unusedSinceMs;
    if (ranges.length > partitionsMax) throw new DomainError('INVALID_REQUEST', `the ${name} has too many partitions`);
    // The gateway that issued the token may have had newer metadata.
    await this.#deps.upstreams.lookFor(ranges);
    for (const { topicId } of ranges) this.#counts.set(topicId, (this.#counts.get(topicId) ?? 0) + 1);
    return ranges;
  }
}

/** Record timestamps are whole milliseconds and never negative. */
function timeOf(start: StartPosition | undefined): number | undefined {
  if (start?.position.case !== 'timestamp') return undefined;
  const { seconds, nanos } = start.position.value;
  return Math.min(2 ** 52, Math.max(0, 1_000 * Number(seconds) + Math.ceil(nanos / 1e6)));
}

function checkList(field: string, entries: readonly (string | number)[], countMax: number): void {
  if (entries.length > countMax) {
    throw new DomainError('INVALID_REQUEST', `${field} has ${entries.length} entries, but the limit is ${countMax}`);
  }
  const repeated = entries.find((entry, index) => entries.indexOf(entry) < index);
  if (repeated !== undefined) throw new DomainError('INVALID_REQUEST', `${field} lists ${repeated} twice`);
}
