/**
 * Keeps one Subscribe stream open per server, covering the partitions that the server leads, and fills the buffer. When
 * a leader moves, a connection breaks, or the application pauses or seeks, it regroups the partitions and reopens only
 * the streams whose set has changed. Each partition resumes at its own next offset, so no record is duplicated or
 * skipped.
 *
 * A partition that reaches its end leaves its stream open for the others, because reopening discards every response in
 * flight. The stream is reopened only once the server has sent `discardedBytesMax` of records that nobody wants.
 *
 * It decides which stream reads which partition, when to retry, and what an error means. It waits for the application
 * only when the buffer is full. A stream that misses three heartbeats is abandoned. A partition that gets no response
 * for `unavailableTimeoutMs` ends the consumer with the last error.
 *
 * Limits: one stream per server and 1,000 partitions, the buffer's bytes, and the delay between attempts.
 */
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { KeyService } from '@fleetmq/gen/client/keys';
import { readOffsets } from '@fleetmq/record';
import { DomainError, formatTopicPartition, isGone, type Random, type Timer } from '@fleetmq/shared';
import type { Channel } from '../rpc/channel.ts';
import { checkBody, errorOfResult, isDenied, toClientError } from '../rpc/errors.ts';
import type { Metadata } from '../rpc/metadata.ts';
import { findOffsets, type Isolation, unroutable } from '../rpc/offsets.ts';
import { outageLeftMs } from '../rpc/outages.ts';
import type { ClientPorts } from '../rpc/ports.ts';
import { retryDelayMs } from '../rpc/retry.ts';
import type { ReceiveBuffer } from './buffer.ts';
import { encodeSubscribeKeys, explainKeyError, type Selection, withoutKeys } from './keys.ts';
import type { PartitionProgress } from './progress.ts';
import { reportedUnreadable } from './unreadable.ts';
import { Watchdog } from './watchdog.ts';
import { decodeFetchResponse, encodeSubscribe, type FetchedPartition } from './wire.ts';

export interface FetcherOptions {
  readonly clientId: string;
  readonly maxBytes: number;
  readonly heartbeatMs: number;
  readonly silenceMaxMs: number;
  readonly maxAgeMs: number;
  readonly acceptedCodecs: readonly number[];
  readonly isolation: Isolation;
  readonly outOfRange: 'earliest' | 'latest' | 'error';
  readonly unavailableTimeoutMs: number | undefined;
  readonly requestTimeoutMs: number;
  /** Reads only these keys. The partitions must then be of one topic, whose number of partitions the gateway reports. */
  readonly selection?: Selection | undefined;
  readonly onPartitionCount?: (count: number) => void;
  /** With this, losing some keys of an open feed does not end it. */
  readonly onDeniedKeys?: ((keys: readonly Uint8Array[]) => void) | undefined;
}

/**
 * Connects the fetcher to a group, which revokes the partitions of a lost topic. Until then the fetcher retries them.
 */
export interface GroupHooks {
  isTopicLost(error: DomainError): boolean;
  /** Called after each attempt that finds that the partition does not exist. */
  onGone(progress: PartitionProgress): void;
}

interface Stream {
  readonly channel: Channel;
  /** The partitions that have not reached their end, each with its `subscription` as of the request. */
  readonly members: Map<PartitionProgress, number>;
  readonly abort: AbortController;
  /** Bytes received for partitions that are no longer members. */
  discardedBytes: number;
}

/** The maximum number of partitions in one subscription. */
const partitionsMax = 1000;
/** About as much as reopening a stream discards. */
const discardedBytesMax = 2 * 1024 * 1024;
/** Retries that are due within the same interval of this length run together. */
const togetherMs = 10;
/** A server may not yet know a topic that is in the metadata, so this many not-found errors are tolerated. */
const goneErrorsMax = 8;
/** Without a shared stream, a browser tab keeps its connection until the first response, which for an idle topic is a heartbeat. */
const turnHeartbeatMs = 100;

export class Fetcher {
  readonly #options: FetcherOptions;
  readonly #ports: ClientPorts;
  readonly #metadata: Metadata;
  readonly #buffer: ReceiveBuffer;
  readonly #partitions = new Set<PartitionProgress>();
  readonly #byName = new Map<string, PartitionProgress>();
  readonly #streams = new Set<Stream>();
  readonly #running = new Set<Promise<void>>();
  readonly #closing = new AbortController();
  /** When each partition's current run of consecutive failures began. */
  readonly #failingSinceMs = new WeakMap<PartitionProgress, number>();
  readonly #resetting = new Set<PartitionProgress>();
  /**
   * The retry jitter varies between clients but not between one client's partitions, because each separate retry would
   * reopen their shared subscription.
   */
  readonly #spread: Pick<Random, 'next'>;
  #selection: Selection | undefined;
  #group: GroupHooks | undefined;
  #isScheduled = false;
  #timer: Timer | undefined;

  constructor(options: FetcherOptions, metadata: Metadata, buffer: ReceiveBuffer) {
    this.#options = options;
    this.#selection = options.selection;
    this.#ports = metadata.ports;
    this.#metadata = metadata;
    this.#buffer = buffer;
    const share = metadata.ports.random.next();
    this.#spread = { next: () => share };
  }

  followGroup(group: GroupHooks): void {
    this.#group = group;
  }

  add(progress: PartitionProgress): void {
    this.#partitions.add(progress);
    this.#byName.set(formatTopicPartition(progress.topic, progress.partition), progress);
    this.reconcile();
  }

  remove(progress: PartitionProgress): void {
    this.#partitions.delete(progress);
    const name = formatTopicPartition(progress.topic, progress.partition);
    if (this.#byName.get(name) === progress) this.#byName.delete(name);
    this.reconcile();
  }

  /** Schedules a microtask that reassigns partitions to streams. */
  reconcile(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    queueMicrotask(() => {
      this.#isScheduled = false;
      if (!this.#closing.signal.aborted) this.#reconcile();
    });
  }

  /** Stops fetching. Buffered batches are still delivered before the error is thrown. */
  finish(error?: DomainError): void {
    this.#buffer.finish(error);
    this.reconcile();
  }

  /** Aborts all streams, and resolves when they have ended. */
  async close(): Promise<void> {
    this.#closing.abort(new DomainError('CANCELLED', 'the consumer was closed'));
    this.#timer?.cancel();
    for (const { abort } of this.#streams) abort.abort(this.#closing.signal.reason);
    await Promise.all(this.#running);
  }

  #reconcile(): void {
    // An ended buffer applies no backpressure, and a permanently failed partition would be retried in a tight loop.
    const wanted = this.#buffer.hasEnded ? new Map<never, never>() : this.#wantedByChannel();
    for (const [channel, sets] of wanted) {
      // Streams that cover the right partitions stay open, even if a fresh start would divide them differently.
      const open = [...this.#streams].filter((stream) => stream.channel === channel).map(({ members }) => members);
      if (hasSameMembers(unionOf(open), unionOf(sets))) wanted.set(channel, open);
    }
    for (const stream of [...this.#streams]) {
      const sets = wanted.get(stream.channel) ?? [];
      const same = sets.findIndex((set) => hasSameMembers(set, stream.members));
      if (same >= 0) sets.splice(same, 1);
      else this.#stop(stream);
    }
    for (const [channel, sets] of wanted) for (const members of sets) this.#start(channel, members);
  }

  #wantedByChannel(): Map<Channel, Map<PartitionProgress, number>[]> {
    const nowMs = this.#ports.clock.monotonicMs();
    const wanted = new Map<Channel, Map<PartitionProgress, number>[]>();
    let nextMs = Number.POSITIVE_INFINITY;
    for (const progress of this.#partitions) {
      const isPaused = progress.isPaused && !progress.isParked;
      if (isPaused || progress.isHeldBack || progress.isFetched || this.#resetting.has(progress)) continue;
      const channel = progress.retryAtMs > nowMs ? undefined : this.#metadata.route(progress.topic, progress.partition);
      if (channel === undefined) {
        if (progress.retryAtMs <= nowMs) {
          this.#failed(progress, unroutable(this.#metadata, progress.topic, progress.partition));
        }
        nextMs = Math.min(nextMs, progress.retryAtMs);
        continue;
      }
      const sets = wanted.get(channel) ?? [];
      wanted.set(channel, sets);
      const set = sets.find((each) => hasRoomFor(each, progress));
      if (set === undefined) sets.push(new Map([[progress, progress.subscription]]));
      else set.set(progress, progress.subscription);
    }
    this.#timer?.cancel();
    if (nextMs < Number.POSITIVE_INFINITY) {
      const { clock, timers } = this.#ports;
      this.#timer = timers.after(Math.max(1, nextMs - clock.monotonicMs()), () => this.reconcile());
    }
    return wanted;
  }

  #start(channel: Channel, members: Map<PartitionProgress, number>): void {
    const stream: Stream = { channel, members, abort: new AbortController(), discardedBytes: 0 };
    this.#streams.add(stream);
    const run = this.#run(stream).finally(() => {
      this.#streams.delete(stream);
      this.#running.delete(run);
      this.reconcile();
    });
    this.#running.add(run);
  }

  #stop(stream: Stream): void {
    this.#streams.delete(stream);
    stream.abort.abort(new DomainError('CANCELLED', 'the subscription was replaced'));
  }

  /** Reads one subscription to its end. Never rejects. */
  async #run(stream: Stream): Promise<void> {
    const { channel, members, abort } = stream;
    if (this.#ports.network?.isOffline) await this.#ports.network.nextTry(this.#pauseMaxMs(stream), abort.signal);
    if (abort.signal.aborted) return;
    const watchdog = new Watchdog(this.#options.silenceMaxMs, abort, channel.address, this.#ports);
    const { onPartitionCount } = this.#options;
    const selection = this.#selection;
    const { sharesStream, tabsOf } = this.#ports;
    const takesTurns = !sharesStream?.(channel.address) && tabsOf?.(channel.address)?.isCrowded(1);
    const head = takesTurns ? { ...this.#options, heartbeatMs: turnHeartbeatMs } : this.#options;
    let answers = 0;
    try {
      const [method, request] = selection
        ? [KeyService.method.subscribeKeys, encodeSubscribeKeys(this.#options, selection, [...members.keys()])]
        : [ConsumerService.method.subscribe, encodeSubscribe(head, [...members.keys()])];
      const isRetry = [...members.keys()].every(({ failures }) => failures > 0);
      const call = { signal: abort.signal, onData: () => watchdog.hear(), isDenial, isRetry };
      for await (const bytes of channel.rawServerStream(method, request, call)) {
        if (abort.signal.aborted) return;
        answers++;
        watchdog.rest();
        const answer = checkBody(decodeFetchResponse(bytes), `subscription at ${channel.address}`);
        for (const fetched of answer.partitions) this.#receive(stream, fetched);
        if (answer.partitionCount !== undefined) onPartitionCount?.(answer.partitionCount);
        if (answers === 1) this.#narrow(answer.deniedKeys);
        if (answers === 1) this.#noteAlive(stream);
        if (members.size === 0 || stream.discardedBytes > discardedBytesMax) return this.#stop(stream);
        await this.#buffer.room(abort.signal);
        watchdog.watch();
      }
      if (answers === 0)
        throw new DomainError('NOT_AVAILABLE', `${channel.address} closed the subscription without a response`);
    } catch (thrown) {
      if (!abort.signal.aborted || watchdog.hasFired)
        this.#streamFailed(stream, selection ? explainKeyError(thrown) : toClientError(thrown));
    } finally {
      watchdog.stop();
      abort.abort();
    }
  }

  /** Without `onDenied`, a feed opens only with all of its keys. From then on, it continues with those that it still has. */
  #narrow(deniedKeys: readonly Uint8Array[] = []): void {
    const { onDeniedKeys } = this.#options;
    const before = this.#selection;
    if (before === undefined || onDeniedKeys === undefined) return;
    this.#selection = { ...withoutKeys(before, deniedKeys), skipsDenied: true };
    if (this.#selection.keys.length < before.keys.length) onDeniedKeys(deniedKeys);
  }

  /** Only a retry waits for its turn while the client is offline, and not beyond its timeout. */
  #pauseMaxMs({ members }: Stream): number {
    const [first] = members.keys();
    return first?.failures ? this.#leftMs(first) : 0;
  }

  #leftMs(progress: PartitionProgress): number {
    return outageLeftMs(this.#ports, this.#failingSinceMs.get(progress) as number, this.#options.unavailableTimeoutMs);
  }

  /**
   * The first response counts for every partition that it does not name with an error, since the others may have no
   * records for days.
   */
  #noteAlive({ members }: Stream): void {
    for (const [progress, subscription] of members) if (progress.subscription === subscription) progress.failures = 0;
  }

  #receive(stream: Stream, fetched: FetchedPartition): void {
    const name = formatTopicPartition(fetched.topic, fetched.partition);
    const progress = this.#byName.get(name);
    if (progress === undefined || stream.members.get(progress) !== progress.subscription) {
      for (const { length } of fetched.batches) stream.discardedBytes += length;
      return;
    }
    const error = errorOfResult(fetched, name);
    if (error !== undefined) {
      // Only a working leader reports a high watermark, so an outage of tiered storage never times out.
      if (fetched.highWatermark > 0) this.#failingSinceMs.set(progress, this.#ports.clock.monotonicMs());
      // A gateway reports NOT_AVAILABLE for a leaderless partition, and keeps looking for the leader itself.
      if (error.code !== 'NOT_AVAILABLE' || !this.#metadata.viaGateway)
        this.#failed(progress, error, fetched.resumeOffset);
      return;
    }
    progress.highWatermark = Math.max(progress.highWatermark, fetched.highWatermark);
    for (const bytes of fetched.batches) {
      const { baseOffset, endOffset } = readOffsets(bytes);
      if (!progress.take(baseOffset, endOffset)) continue;
      this.#buffer.receive({ progress, generation: progress.generation, bytes, size: bytes.length, endOffset });
    }
    if (progress.skipTo(fetched.nextOffset)) {
      const endOffset = fetched.nextOffset;
      this.#buffer.receive({ progress, generation: progress.generation, bytes: undefined, size: 0, endOffset });
    }
    if (!progress.isFetched) return;
    progress.failures = 0;
    stream.members.delete(progress);
  }

  #streamFailed({ members }: Stream, error: DomainError): void {
    for (const [progress, subscription] of members) {
      if (progress.subscription === subscription) this.#failed(progress, error);
    }
    this.#metadata.rotate();
  }

  /** Schedules a retry for the partition, or fails the consumer. */
  #failed(progress: PartitionProgress, error: DomainError, resumeOffset = 0): void {
    if (!this.#partitions.has(progress)) return;
    const nowMs = this.#ports.clock.monotonicMs();
    progress.subscription++;
    if (error.code === 'OFFSET_OUT_OF_RANGE') {
      this.#reset(progress, error);
      return;
    }
    const unreadable = reportedUnreadable(error, resumeOffset);
    if (unreadable !== undefined && progress.skipTo(unreadable.endOffset)) {
      // The reader applies `onUnreadable` when it reaches this entry. Its size keeps a run of such batches within the
      // buffer's limit.
      const { generation } = progress;
      this.#buffer.receive({ ...unreadable, progress, generation, bytes: undefined, size: error.message.length });
      this.reconcile();
      return;
    }
    this.#countFailure(progress, nowMs);
    if (isGone(error)) this.#group?.onGone(progress);
    const isTolerated = this.#group?.isTopicLost(error) ?? (isGone(error) && progress.failures <= goneErrorsMax);
    // A captive portal or a proxy can end a page's stream without any status.
    const isCut = error.outcomeUnknown && this.#ports.network?.isOffline;
    if (!(error.retriable || isTolerated || isCut) || this.#leftMs(progress) < 0) {
      this.finish(error);
      return;
    }
    const hintTaken = this.#metadata.applyHint(progress.topic, progress.partition, error.leaderHint);
    // Two servers that each name the other as the leader must not make a tight loop.
    const isQuick = hintTaken && progress.failures === 1;
    progress.retryAtMs = isQuick ? 0 : this.#retryAtMs(progress, error);
    // A gateway finds the leaders itself.
    if (!hintTaken && !this.#metadata.viaGateway) {
      this.#metadata.refresh(progress.topic).then(
        () => undefined,
        () => undefined, // The next attempt reports the error, and retries have their own timeout.
      );
    }
    this.reconcile();
  }

  /** The timeout starts at the first failure, because until then the application may have been busy or suspended. */
  #countFailure(progress: PartitionProgress, nowMs: number): void {
    if (progress.failures++ === 0) this.#failingSinceMs.set(progress, nowMs);
  }

  /** Applies the `outOfRange` policy to an offset that is not in the log. */
  #reset(progress: PartitionProgress, error: DomainError): void {
    const { clientId, requestTimeoutMs } = this.#options;
    const policy = progress.origin ?? this.#options.outOfRange;
    if (policy === 'error') {
      const text = `${error.message}: the offset was deleted or never existed; set outOfRange to 'earliest' or 'latest' to continue`;
      this.finish(new DomainError(error.code, text, { cause: error }));
      return;
    }
    if (this.#resetting.has(progress)) return;
    this.#resetting.add(progress);
    this.reconcile();
    const { topic, partition, generation, origin, fetched } = progress;
    // A consumer that started at 'latest' wants every record since then, so its offset is clamped to the log.
    const position = origin === 'latest' ? fetched : policy;
    const { isolation } = this.#options;
    const bounds = { timeoutMs: requestTimeoutMs, signal: this.#closing.signal, isolation };
    const reset = findOffsets(this.#metadata, clientId, [{ topic, partition, position }], bounds)
      .then(
        ([offset]) => {
          if (progress.generation === generation) this.#goOnAt(progress, offset as number);
        },
        (thrown) => {
          const failure = toClientError(thrown);
          if (!this.#partitions.has(progress)) return;
          if (!failure.retriable && !this.#group?.isTopicLost(failure)) this.finish(failure);
          else this.#retryLater(progress, failure);
        },
      )
      .finally(() => {
        this.#resetting.delete(progress);
        this.#running.delete(reset);
        this.reconcile();
      });
    this.#running.add(reset);
  }

  /** A move forward still delivers buffered batches. A move backward drops them, because the log was truncated. */
  #goOnAt(progress: PartitionProgress, offset: number): void {
    if (progress.skipTo(offset)) {
      this.#buffer.receive({ progress, generation: progress.generation, bytes: undefined, size: 0, endOffset: offset });
    } else if (offset < progress.fetched) {
      progress.moveTo(offset);
      this.#buffer.dropOutdated([progress]);
    } else {
      this.#retryLater(progress, outOfRangeAgain);
    }
  }

  #retryLater(progress: PartitionProgress, error: DomainError): void {
    this.#countFailure(progress, this.#ports.clock.monotonicMs());
    progress.retryAtMs = this.#retryAtMs(progress, error);
  }

  #retryAtMs({ failures }: PartitionProgress, error: DomainError): number {
    const atMs = this.#ports.clock.monotonicMs() + retryDelayMs(failures, error, this.#spread);
    return Math.ceil(atMs / togetherMs) * togetherMs;
  }
}

const outOfRangeAgain = new DomainError(
  'OFFSET_OUT_OF_RANGE',
  'the offset reset returned the offset that was out of range',
);

function isDenial(response: Uint8Array): boolean {
  const answer = decodeFetchResponse(response);
  return isDenied(answer) || answer.partitions.some(isDenied);
}

/** Failing partitions are retried in a separate stream, so that their retries do not interrupt healthy ones. */
function hasRoomFor(set: ReadonlyMap<PartitionProgress, number>, { failures }: PartitionProgress): boolean {
  const [first] = set.keys();
  return set.size < partitionsMax && first !== undefined && first.failures > 0 === failures > 0;
}

function unionOf<Key>(sets: readonly ReadonlyMap<Key, number>[]): Map<Key, number> {
  return new Map(sets.flatMap((set) => [...set]));
}

function hasSameMembers(a: ReadonlyMap<unknown, number>, b: ReadonlyMap<unknown, number>): boolean {
  if (a.size !== b.size) return false;
  for (const [key, subscription] of a) if (b.get(key) !== subscription) return false;
  return true;
}
