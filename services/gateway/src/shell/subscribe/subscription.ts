/**
 * Merges one upstream per leader into a single subscription stream that follows leader changes. The gateway sends its
 * own heartbeats and cursors and does not forward the brokers'. `domain/subscription.ts` preserves the order.
 *
 * The stream is pull-based: a response is built only when the caller takes it, and messages wait in their upstream's
 * source meanwhile. A message that finds no memory is dropped with its upstream, and read again once there is some.
 */

import { create, toBinary } from '@bufbuild/protobuf';
import {
  FetchResponseSchema,
  type StartPosition,
  StartPositionSchema,
  type SubscribePartition,
  type SubscribeRequest,
  SubscribeRequestSchema,
} from '@fleetmq/gen/client/consumer';
import { FetchResponseField } from '@fleetmq/gen/fields';
import { durationFromProto, durationToProto } from '@fleetmq/metadata/wire';
import type { RawContext, RawMessage } from '@fleetmq/rpc';
import { uncountedBytesMax } from '@fleetmq/rpc';
import { isScoped } from '@fleetmq/security';
import { isThrottled, rightsOf } from '@fleetmq/security/gate';
import type { Pacer } from '@fleetmq/shared';
import {
  BusySet,
  backoffMs,
  type Checksum,
  type Claim,
  type Conditions,
  chunksOf,
  DomainError,
  formatTopicPartition,
  isDomainError,
  type Lease,
  type Random,
  type Timer,
  type TopicPartitionName,
  whenAborted,
} from '@fleetmq/shared';
import { nextHeartbeatAtMs } from '../../domain/heartbeat-time.ts';
import type { Leader } from '../../domain/locate.ts';
import { isPassing, type PartitionResult, type Reader, SubscriptionState } from '../../domain/subscription.ts';
import { errorResult, fetchLayout, fieldHeader } from '../../wire/entries.ts';
import { clampBytes, type FetchBounds } from '../../wire/fetch.ts';
import { fittingResult } from '../../wire/oversized-result.ts';
import type { Budgets } from '../budgets.ts';
import { forwardedHeaders, leaderEntriesMax, type Upstreams } from '../routing/upstreams.ts';
import type { MemberDelivery, News } from './member-delivery.ts';
import type { SharedUpstreams } from './shared-upstream.ts';
import { isMoving, StartPositions } from './start-positions.ts';
import { type SourceMessage, SubscriptionSource } from './subscription-source.ts';

export interface SubscribeOptions {
  readonly sharedUpstreams: SharedUpstreams;
  readonly budgets: Pick<Budgets, 'claimFor'>;
  readonly checksum: Checksum;
  readonly random: Random;
  /** The limits of a fetch, which also apply to a subscription's partitions and responses. */
  readonly bounds: FetchBounds;
  /** The maximum age of a group member's subscription over HTTP/1.1. */
  readonly http1MemberMs: number;
  /** The default of the request's `commit_start`. */
  readonly commitsStart: boolean;
  readonly conditions: Pick<Conditions, 'note'>;
}

export type ReaderWithStart = Reader & { readonly start: StartPosition | undefined };

const heartbeat = { defaultMs: 5_000, minMs: 100, maxMs: 30_000 };
const maxAgeMs = 30 * 60_000;
/** An upstream that is silent for this many heartbeat intervals is closed. */
const silentHeartbeatsMax = 3;
const retryBackoff = { baseMs: 20, maxMs: 300 };
/**
 * A subscription that fell behind a shared upstream keeps its own for this long, so that it does not switch back and
 * forth.
 */
const unsharedMs = 10_000;
/** A member that takes longer over one response of a leader closes its upstreams, which the leaders would otherwise reset as stalled. */
const heldMaxMs = 10_000;
/** A member's stream ends this long before its deadline, or a tenth of the deadline if that is less. */
const deadlineMarginMs = 1_000;

export class Subscription implements Disposable {
  readonly #upstreams: Upstreams;
  readonly #request: SubscribeRequest;
  readonly #context: RawContext;
  readonly #options: SubscribeOptions;
  readonly #state: SubscriptionState;
  readonly #starts = new WeakMap<Reader, StartPosition | undefined>();
  /** Whether this is a group member's subscription, whose partitions change with its assignment. */
  readonly #isMember: boolean;
  /** Present for a member. */
  readonly #delivery: MemberDelivery | undefined;
  readonly #sources = new BusySet<SubscriptionSource>();
  /** Upstreams whose first message has not been taken yet. */
  readonly #unconfirmed = new WeakSet<SubscriptionSource>();
  readonly #stops: readonly (() => void)[];
  readonly #heartbeatMs: number;
  /** The monotonic time at which the stream and a member's heartbeats end, even if the caller has stopped reading. */
  readonly endAtMs: number;
  #refused: readonly Uint8Array[];
  /** The encoded fields that announce the member's new assignment in the next response. */
  #assignment: readonly Uint8Array[] = [];
  /** The memory for the next response with records. */
  #claim: Claim | undefined;
  /** Set while the subscription waits for memory, and reads nothing. */
  #memoryWait: AbortController | undefined;
  #failure: DomainError | undefined;
  #heartbeatAtMs: number;
  #sharesFromMs = 0;
  #hasMoved = true;
  #hasAnswered = false;
  #isDraining = false;
  #resume: (() => void) | undefined;
  #alarm: { readonly atMs: number; readonly timer: Timer } | undefined;

  constructor(
    upstreams: Upstreams,
    request: SubscribeRequest,
    readers: readonly ReaderWithStart[],
    refused: readonly Uint8Array[],
    context: RawContext,
    options: SubscribeOptions,
    delivery?: MemberDelivery,
  ) {
    this.#upstreams = upstreams;
    this.#request = request;
    this.#context = context;
    this.#options = options;
    this.#state = new SubscriptionState(readers, options.checksum);
    for (const reader of readers) this.#starts.set(reader, reader.start);
    this.#isMember = request.groupId !== '';
    this.#delivery = delivery;
    this.#refused = refused;
    const wantedMs = durationFromProto(request.heartbeatInterval, 'heartbeat_interval') ?? heartbeat.defaultMs;
    this.#heartbeatMs = Math.min(heartbeat.maxMs, Math.max(heartbeat.minMs, wantedMs));
    const ageMs = durationFromProto(request.maxAge, 'max_age') || maxAgeMs;
    this.endAtMs = this.#nowMs() + Math.min(ageMs, this.#isMember ? memberAgeMs(context, options) : maxAgeMs);
    this.#heartbeatAtMs = nextHeartbeatAtMs(this.#nowMs(), this.#heartbeatMs);
    const stopListening = upstreams.onChange(() => {
      this.#hasMoved = true;
      this.#wake();
    });
    const { signal, draining } = context;
    const onAbort = (): void => this.fail(signal.reason);
    const onDrain = (): void => {
      this.#isDraining = true;
      this.#wake();
    };
    this.#stops = [stopListening, whenAborted(signal, onAbort), whenAborted(draining, onDrain)];
    if (signal.aborted) onAbort();
    if (draining.aborted) onDrain();
  }

  /** Returns the next response, or undefined if the subscription has ended. */
  async next(): Promise<RawMessage | undefined> {
    for (;;) {
      if (this.#failure !== undefined) throw this.#failure;
      const nowMs = this.#nowMs();
      // The assignment is sent even when the stream is ending, because resubscribing requires the latest member epoch.
      const assignment = this.#takeAssignment();
      if (assignment !== undefined) return this.#answer(nowMs, assignment);
      // Without a cursor, a reader that started at the end would miss whatever is written until it resumes.
      if (this.#isDraining && !this.#hasAnswered && !this.#isMember) return this.#answer(nowMs, []);
      if (this.#isDraining || nowMs >= this.endAtMs) return undefined;
      if (isThrottled(this.#context)) return this.#answer(nowMs, []);
      this.#followLeaders();
      if (this.#state.ownsAny(undefined) && this.#mayOpen) {
        this.#tellOfUnread();
        this.#openMissing();
      }
      const refused = this.#takeRefused();
      if (refused !== undefined) return this.#answer(nowMs, refused);
      const news = this.#delivery === undefined ? this.#takeNews() : this.#deliver(this.#delivery);
      if (news instanceof Promise) {
        await news;
        continue;
      }
      if (news !== undefined) {
        if (this.#claim !== undefined) this.#context.adopt(this.#claim);
        this.#claim = undefined;
        return this.#answer(nowMs, news.fields, news.lease);
      }
      if (this.#state.isOver && !this.#isMember) return undefined;
      if (nowMs >= this.#heartbeatAtMs || this.#owesFirstCursor()) return this.#answer(nowMs, []);
      await this.#wait();
    }
  }

  /** Whether the caller has stopped reading, so that even a heartbeat could not be sent. */
  get isUnread(): boolean {
    return this.#nowMs() > this.#heartbeatAtMs + this.#heartbeatMs;
  }

  /** Makes `next` check again whether a member may be sent more. */
  resume(): void {
    this.#wake();
  }

  /** Starts reading these partitions. */
  add(readers: readonly Reader[]): void {
    this.#state.add(readers);
    this.#wake();
  }

  /** Stops reading these partitions. No more of their records are delivered. */
  remove(targets: readonly TopicPartitionName[]): void {
    // Their upstreams may also read other partitions, which continue on new upstreams.
    for (const upstream of this.#state.remove(targets)) {
      for (const reader of this.#state.ownedBy(upstream)) this.#state.assign(reader, undefined);
    }
    this.#closeUnused();
    this.#wake();
  }

  /** Returns the partitions that have failed permanently since the last call. The caller is notified of each. */
  takeEnded(): readonly TopicPartitionName[] {
    return this.#state.takeEnded();
  }

  /** Sends this assignment in the next response. */
  announce(partitions: readonly TopicPartitionName[], memberEpoch: number): void {
    const assignment = { partitions: partitions.map(({ topic, partition }) => ({ topic, partition })) };
    this.#assignment = [toBinary(FetchResponseSchema, create(FetchResponseSchema, { assignment, memberEpoch }))];
    this.#wake();
  }

  /** Makes the next call to `next` throw this error. */
  fail(error: DomainError): void {
    this.#failure = error;
    this.#wake();
  }

  [Symbol.dispose](): void {
    for (const stop of this.#stops) stop();
    this.#alarm?.timer.cancel();
    this.#memoryWait?.abort();
    this.#claim?.release();
    for (const source of this.#sources) source.close();
    this.#sources.clear();
  }

  get #mayOpen(): boolean {
    return this.#memoryWait === undefined && this.#delivery?.isHolding !== true;
  }

  #nowMs(): number {
    return this.#upstreams.clock.monotonicMs();
  }

  /** Detaches partitions whose leader has changed from their upstream, and ends those that no longer exist. */
  #followLeaders(): void {
    if (!this.#hasMoved) return;
    this.#hasMoved = false;
    for (const reader of this.#state.active()) {
      const location = this.#upstreams.locate(reader, reader.topicId);
      if (location.kind === 'missing') {
        this.#state.end(reader);
        this.#refused = [...this.#refused, errorResult(reader, location.error, fetchLayout)];
      } else if (reader.owner === undefined) {
        reader.retryAtMs = Math.min(reader.retryAtMs, this.#nowMs());
      } else if (location.kind === 'leader') {
        const owner = reader.owner as SubscriptionSource;
        if (owner.leader.url !== location.leader.url) this.#state.release(reader, this.#nowMs());
      }
    }
    this.#closeUnused();
  }

  /** Every partition continues at its position, on a new upstream. */
  #closeAll(): void {
    for (const reader of [...this.#state.active()]) this.#state.assign(reader, undefined);
    this.#closeUnused();
  }

  #closeUnused(): void {
    for (const source of this.#sources) {
      if (this.#state.ownsAny(source)) continue;
      source.close();
      this.#sources.delete(source);
    }
  }

  /** Opens upstreams for the partitions that have none and whose backoff has expired. */
  #openMissing(): void {
    const groups = new Map<string, { leader: Leader; readers: Reader[] }>();
    const nowMs = this.#nowMs();
    for (const reader of this.#state.ownedBy(undefined)) {
      if (reader.retryAtMs > nowMs) continue;
      const location = this.#upstreams.locate(reader);
      if (location.kind === 'leader') {
        const { leader } = location;
        groups.getOrInsertComputed(leader.url, () => ({ leader, readers: [] })).readers.push(reader);
      } else {
        this.#state.release(reader, this.#retryAtMs(reader));
      }
    }
    for (const { leader, readers } of groups.values()) {
      for (const chunk of chunksOf(readers, leaderEntriesMax)) this.#open(leader, chunk);
    }
  }

  #open(leader: Leader, readers: readonly Reader[]): void {
    const { clientId, isolationLevel, acceptedCodecs, maxBytes } = this.#request;
    const request = create(SubscribeRequestSchema, {
      clientId,
      isolationLevel,
      acceptedCodecs,
      // A leader allows other nodes larger responses than a client accepts.
      maxBytes: clampBytes(maxBytes, this.#options.bounds),
      heartbeatInterval: durationToProto(this.#heartbeatMs),
      partitions: readers.map((reader) => this.#partitionOf(reader)),
    });
    const source: SubscriptionSource = new SubscriptionSource(leader, () => this.#wake(source.upstream?.pacer));
    // Only the leaders check whether a member may read the topics that its group assigns to it.
    const mayShare = (): boolean => !this.#isMember && this.#nowMs() >= this.#sharesFromMs;
    this.#options.sharedUpstreams.open(source, {
      request,
      headers: forwardedHeaders(this.#context),
      mayShare,
      isScoped: isScoped(rightsOf(this.#context)),
    });
    this.#sources.add(source);
    this.#unconfirmed.add(source);
    for (const reader of readers) this.#state.assign(reader, source);
  }

  #partitionOf(reader: Reader): Pick<SubscribePartition, 'topicPartition' | 'start' | 'topicId'> {
    const { topic, topicId, partition, nextOffset } = reader;
    const start =
      nextOffset === undefined
        ? this.#starts.get(reader)
        : create(StartPositionSchema, { position: { case: 'offset', value: BigInt(nextOffset) } });
    const topicPartition = { $typeName: 'rustmq.common.TopicPartition' as const, topic, partition };
    return start === undefined ? { topicPartition, topicId } : { topicPartition, topicId, start };
  }

  /**
   * Reports partitions that have no reachable leader, and keeps retrying them. A caller that received only heartbeats
   * would assume that they are empty.
   */
  #tellOfUnread(): void {
    for (const reader of this.#state.takeUnread(this.#nowMs())) {
      const name = formatTopicPartition(reader.topic, reader.partition);
      const text = `${name} has no reachable leader: this subscription resumes reading it as soon as it has one`;
      this.#refused = [...this.#refused, errorResult(reader, new DomainError('NOT_AVAILABLE', text), fetchLayout)];
    }
  }

  #retryAtMs(reader: Reader): number {
    return this.#nowMs() + backoffMs(reader.attempts + 1, retryBackoff, this.#options.random);
  }

  #takeAssignment(): readonly Uint8Array[] | undefined {
    if (this.#assignment.length === 0) return undefined;
    const fields = this.#assignment;
    this.#assignment = [];
    return fields;
  }

  #takeRefused(): readonly Uint8Array[] | undefined {
    if (this.#refused.length === 0) return undefined;
    const fields = this.#refused.flatMap((content) => [fieldHeader(fetchLayout.results, content.length), content]);
    this.#refused = [];
    return fields;
  }

  /** Whether every leader has confirmed the subscription, and the caller does not know that yet. */
  #owesFirstCursor(): boolean {
    if (this.#hasAnswered || this.#isMember || this.#state.ownsAny(undefined)) return false;
    return [...this.#sources].every((source) => !this.#unconfirmed.has(source));
  }

  #takeNews(): News | undefined {
    const taken = this.#takeResults();
    return taken && { fields: taken.results.map(({ field }) => field), lease: taken.lease };
  }

  #deliver(delivery: MemberDelivery): News | Promise<void> | undefined {
    const taken = delivery.isHolding ? undefined : this.#takeResults();
    if (taken !== undefined) delivery.hold(taken.results, taken.lease);
    if (delivery.heldMs > heldMaxMs && this.#sources.size > 0) this.#closeAll();
    return delivery.take();
  }

  /** Returns the next results from any upstream. The upstream that is served moves to the back of the queue. */
  #takeResults(): { readonly results: readonly PartitionResult[]; readonly lease: Lease | undefined } | undefined {
    for (const source of [...this.#sources]) {
      if (source.silentMs() > silentHeartbeatsMax * this.#heartbeatMs) {
        this.#leave(source, new DomainError('TIMEOUT', 'the broker stopped responding'));
        continue;
      }
      for (let event = source.take(); event !== undefined; event = source.take()) {
        if (event.kind === 'end') {
          if (event.wasSlow) this.#sharesFromMs = this.#nowMs() + unsharedMs;
          this.#leave(source, event.error);
          break;
        }
        if (!this.#reserve(event) && this.#unplacedOf(source).length === 0) {
          this.#waitForMemory(event);
          return undefined;
        }
        const results = this.#accept(source, event);
        if (results.length === 0) continue;
        this.#sources.delete(source);
        if (this.#state.ownsAny(source)) this.#sources.add(source);
        else source.close();
        return { results, lease: event.lease };
      }
    }
    return undefined;
  }

  /** The bytes of a shared message count once, when the transport sends them. In JSON, each subscription has a copy. */
  #reserve({ size, isShared }: SourceMessage): boolean {
    if (size <= uncountedBytesMax || (isShared && !this.#context.header('content-type')?.includes('json'))) return true;
    this.#claim ??= this.#options.budgets.claimFor(this.#context);
    return this.#claim.reserve(size);
  }

  #waitForMemory({ size, lease }: SourceMessage): void {
    const waiting = new AbortController();
    const resume = (): void => {
      this.#memoryWait = undefined;
      this.#wake();
    };
    lease?.release();
    this.#closeAll();
    this.#memoryWait = waiting;
    this.#claim?.wait(size, waiting.signal).then(resume, () => undefined);
  }

  #accept(source: SubscriptionSource, { results, cursor }: SourceMessage): readonly PartitionResult[] {
    try {
      const { messageBytesMax = Number.POSITIVE_INFINITY } = this.#options.bounds;
      const fitting = results.map((result) => fittingResult(result, messageBytesMax));
      const { forwarded, lost } = this.#state.accept(fitting, source);
      for (const reader of lost) this.#state.release(reader, this.#retryAtMs(reader));
      if (this.#unconfirmed.delete(source)) {
        this.#state.noteRead(source);
        this.#keepPlaces(source, cursor);
      }
      if (lost.length > 0) this.#closeUnused();
      return forwarded;
    } catch (error) {
      if (!isDomainError(error)) throw error;
      this.#leave(source, error);
      return [];
    }
  }

  /** Saves the offsets to which the first leader resolved `latest` or a timestamp, so that later leaders reuse them. */
  #keepPlaces(source: SubscriptionSource, cursor: Uint8Array): void {
    const unplaced = this.#unplacedOf(source);
    if (unplaced.length === 0) return;
    const places = new StartPositions(cursor, this.#options.checksum);
    for (const reader of unplaced) this.#state.moveTo(reader, places.offsetOf(reader));
  }

  /** Returns the readers that another upstream would start at a later offset. */
  #unplacedOf(source: SubscriptionSource): Reader[] {
    return this.#state
      .ownedBy(source)
      .filter((reader) => reader.nextOffset === undefined && isMoving(this.#starts.get(reader)));
  }

  /** Closes an upstream and schedules its partitions for a retry. Throws the error if a retry cannot succeed. */
  #leave(source: SubscriptionSource, error: DomainError | undefined): void {
    source.close();
    this.#sources.delete(source);
    if (error !== undefined && !isPassing(error) && !wasGivenUp(error)) throw error;
    for (const reader of this.#state.ownedBy(source)) this.#state.release(reader, this.#retryAtMs(reader));
  }

  #answer(nowMs: number, fields: readonly Uint8Array[], lease?: Lease): RawMessage {
    this.#hasAnswered = true;
    this.#heartbeatAtMs = nextHeartbeatAtMs(nowMs, this.#heartbeatMs);
    const pieces = this.#isMember ? fields : [...fields, ...this.#cursorFields()];
    return lease === undefined ? pieces : { pieces, release: () => lease.release() };
  }

  #cursorFields(): readonly Uint8Array[] {
    const cursor = this.#state.cursor();
    return [fieldHeader(FetchResponseField.cursor, cursor.length), cursor];
  }

  /**
   * Waits until an upstream has a message, the metadata changes, or a heartbeat, a retry or the end of the stream is
   * due.
   */
  #wait(): Promise<void> {
    let dueAtMs = Math.min(this.#heartbeatAtMs, this.endAtMs);
    const unread = this.#mayOpen ? this.#state.ownedBy(undefined) : [];
    for (const reader of unread) dueAtMs = Math.min(dueAtMs, reader.retryAtMs);
    // An earlier alarm stays, so that a record costs no new timer.
    if (this.#alarm === undefined || dueAtMs < this.#alarm.atMs) this.#setAlarm(dueAtMs);
    return new Promise((resolve) => {
      this.#resume = resolve;
    });
  }

  #setAlarm(atMs: number): void {
    this.#alarm?.timer.cancel();
    const timer = this.#upstreams.timers.after(Math.max(0, atMs - this.#nowMs()), () => {
      this.#alarm = undefined;
      this.#wake();
    });
    this.#alarm = { atMs, timer };
  }

  #wake(pacer?: Pacer): void {
    if (this.#resume !== undefined) (pacer ?? this.#options.sharedUpstreams.pacer).run(this.#resume);
    this.#resume = undefined;
  }
}

/** An expired deadline looks like a cancellation, which would take the member out of its group. */
function memberAgeMs({ connection, deadlineMs }: RawContext, { http1MemberMs }: SubscribeOptions): number {
  const ageMs = connection.protocol === 'http1' ? http1MemberMs : maxAgeMs;
  if (deadlineMs === undefined) return ageMs;
  return Math.min(ageMs, deadlineMs - Math.min(deadlineMarginMs, deadlineMs / 10));
}

/**
 * Whether the broker reset the stream to reclaim memory. An ordinary rejection would have a status, and a known
 * outcome.
 */
function wasGivenUp({ code, outcomeUnknown }: DomainError): boolean {
  return code === 'LIMIT_EXCEEDED' && outcomeUnknown;
}
