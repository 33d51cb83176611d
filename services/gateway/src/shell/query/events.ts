/**
 * StreamingService.Subscribe: interleaves matching records with cluster events. Records above the caller's rate are
 * counted and left out, so that a dashboard stays current however busy the topic is.
 */
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import type { SubscriptionRequest } from '@fleetmq/gen/streaming/stream';
import type { RawContext } from '@fleetmq/rpc';
import { rightsOf } from '@fleetmq/security/gate';
import { type Clock, concatBytes, DomainError } from '@fleetmq/shared';
import { type ClusterChange, eventCategories } from '../../domain/query/cluster-changes.ts';
import { FeedLimit } from '../../domain/query/feed-limit.ts';
import { encodeEvent, encodeRecordEvent } from '../../wire/query.ts';
import { atLatest } from '../routing/offset-calls.ts';
import { subscribeToGroups } from './group-changes.ts';
import { drained, type OpenCall, type Queries } from './queries.ts';
import { isolationLevelOf } from './query-spec.ts';
import { planQuery, Scanner } from './scanner.ts';

/** An encoded record, or the request to send a heartbeat, which quotas treat differently. */
type FeedEvent = Uint8Array | 'heartbeat';

const defaultRate = 1_000;
const keptBytesMax = 16 * 1024;
/** A heartbeat is sent sooner if there are skipped or failed records to report. */
const intervalMs = { heartbeat: 5_000, counts: 1_000, poll: 2_000 };

export async function* subscribeToEvents(
  queries: Queries,
  request: SubscriptionRequest,
  context: RawContext,
): AsyncGenerator<Uint8Array> {
  checkRequest(request);
  const { deps } = queries;
  const { clock } = deps.upstreams;
  const { topics, partitions, filter, start = atLatest, cursor: token, clusterEvents: categories } = request;
  using call = queries.open(context, request.clientId);
  const query = { filter, select: [], groupBy: [], windowMs: 0 };
  if (filter !== '') await planQuery(deps, query, topics);
  const isolationLevel = isolationLevelOf(request);
  const params = { topics, partitions, start, until: undefined, token, mode: 'live', isolationLevel } as const;
  const records = new RecordFeed(await Scanner.open(deps, call, query, params), call, clock, request);

  const rights = rightsOf(context);
  const isWanted = ({ category, resource }: ClusterChange): boolean =>
    categories.includes(category) && (resource === undefined || rights.allows('DESCRIBE', ...resource));
  const sources: AsyncGenerator<FeedEvent | ClusterChange>[] = [records.events()];
  if (categories.some((category) => category !== 'group')) {
    sources.push(queries.metadataChanges.subscribe(isWanted, call.context.signal));
  }
  if (categories.includes('group')) sources.push(await subscribeToGroups(deps, call.context, rights));

  yield records.heartbeat();
  for await (const event of interleave(sources)) {
    if (event === 'heartbeat') yield records.heartbeat();
    else if (event instanceof Uint8Array) yield call.metered(event);
    else if (isWanted(event) && !context.draining.aborted) {
      const value = { kind: event.kind, detail: event.detail, time: timestampFromMs(clock.wallMs()) };
      yield call.metered(encodeEvent({ kind: { case: 'cluster', value } }));
    }
  }
}

function checkRequest({ topics, filter, clusterEvents }: SubscriptionRequest): void {
  const unknown = clusterEvents.find((name) => !eventCategories.some((category) => category === name));
  if (unknown !== undefined) {
    const text = `unknown category ${JSON.stringify(unknown.slice(0, 64))} in cluster_events`;
    throw new DomainError('INVALID_REQUEST', `${text}: expected ${eventCategories.join(', ')}`);
  }
  if (topics.length > 0) return;
  if (clusterEvents.length === 0) throw new DomainError('INVALID_REQUEST', 'set topics, cluster_events or both');
  if (filter !== '') throw new DomainError('INVALID_REQUEST', 'a filter applies only to records, so it needs topics');
}

/** The records and heartbeats of a subscription. */
class RecordFeed {
  readonly #scanner: Scanner;
  readonly #call: OpenCall;
  readonly #clock: Clock;
  readonly #limit: FeedLimit;
  #cursorSentAtMs = 0;

  constructor(scanner: Scanner, call: OpenCall, clock: Clock, { recordsPerSecondMax }: SubscriptionRequest) {
    this.#scanner = scanner;
    this.#call = call;
    this.#clock = clock;
    const unusedMs = scanner.unusedSinceMs === undefined ? 0 : clock.wallMs() - scanner.unusedSinceMs;
    this.#limit = new FeedLimit(recordsPerSecondMax || defaultRate, unusedMs, clock.monotonicMs());
  }

  heartbeat(): Uint8Array {
    const kind = { case: 'heartbeat', value: timestampFromMs(this.#clock.wallMs()) } as const;
    return encodeEvent({ kind, ...this.#checkpoint() });
  }

  async *events(): AsyncGenerator<FeedEvent> {
    const scanner = this.#scanner;
    const matchesMax = (): number => this.#limit.available(this.#clock.monotonicMs());
    while (!this.#call.context.draining.aborted) {
      if (this.#heartbeatInMs() <= 0) yield 'heartbeat';
      const waitMs = Math.max(0, Math.min(intervalMs.poll, this.#heartbeatInMs()));
      await scanner.read({ matchesMax, skipsExcess: true, waitMs });
      this.#call.hold(scanner.bufferedBytes);
      yield* this.#matches();
      this.#call.hold(0);
    }
    yield 'heartbeat';
    throw drained();
  }

  *#matches(): Generator<FeedEvent> {
    const scanner = this.#scanner;
    let event: Uint8Array = new Uint8Array(0);
    for (let next = scanner.take(); next !== undefined;) {
      event = encodeRecordEvent(next.source, next.match.offset, next.match.content as Uint8Array);
      this.#limit.take(this.#clock.monotonicMs());
      next = this.#call.context.draining.aborted ? undefined : scanner.take();
      yield next === undefined ? concatBytes([event, encodeEvent(this.#checkpoint())]) : event;
    }
    // Each generator on the way keeps the last event in memory until the next one.
    if (event.length > keptBytesMax) yield 'heartbeat';
  }

  #heartbeatInMs(): number {
    const { skippedRecords, deletedOffsets, failedRecords } = this.#scanner.totals;
    const hasCounts = skippedRecords + deletedOffsets + failedRecords > 0;
    return this.#cursorSentAtMs + (hasCounts ? intervalMs.counts : intervalMs.heartbeat) - this.#clock.monotonicMs();
  }

  /** Returns the cursor, with the counts since the previous one. */
  #checkpoint() {
    const { totals } = this.#scanner;
    const fields = {
      cursor: this.#scanner.token(Math.max(0, Math.round(this.#clock.wallMs() - this.#limit.unusedMs))),
      skipped: BigInt(totals.skippedRecords + totals.deletedOffsets),
      failedRecords: BigInt(totals.failedRecords),
      firstFailure: totals.firstFailure,
    };
    Object.assign(totals, { skippedRecords: 0, deletedOffsets: 0, failedRecords: 0, firstFailure: '' });
    this.#cursorSentAtMs = this.#clock.monotonicMs();
    return fields;
  }
}

/** Yields values as they become ready, with at most one pending per source. The caller must end the sources itself. */
async function* interleave<Value>(sources: readonly AsyncIterator<Value>[]): AsyncGenerator<Value> {
  // Promise.race would add a reaction to a quiet source's promise for every value of a busy one.
  const settled: { source: AsyncIterator<Value>; result: Promise<IteratorResult<Value>> }[] = [];
  let wake: (() => void) | undefined;
  const pull = (source: AsyncIterator<Value>): void => {
    const result = source.next();
    const onSettled = (): void => {
      settled.push({ source, result });
      wake?.();
    };
    result.then(onSettled, onSettled);
  };
  sources.forEach(pull);
  for (let open = sources.length; open > 0;) {
    if (settled.length === 0) await new Promise<void>((resolve) => (wake = resolve));
    for (const { source, result } of settled.splice(0)) {
      const { done, value } = await result;
      if (done === true) open--;
      else {
        yield value;
        pull(source);
      }
    }
  }
}
