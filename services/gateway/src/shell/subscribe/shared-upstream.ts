/**
 * Manages the Subscribe streams from a gateway to the leaders. Subscriptions that have caught up on the same partitions
 * share one stream, so a broker sends a record once per gateway and not once per subscriber.
 *
 * - Every subscription starts with its own stream, so the leader authorizes it and checks its offsets. When a stream
 *   reaches the end of its logs with the same settings and cursor as another, it takes over the other's subscriptions.
 *   Equal cursors mean equal next offsets, so no record is skipped or duplicated.
 * - The fastest subscription sets the pace. One whose queue is full leaves and continues on a stream of its own.
 * - The next message is requested only when all subscriptions have had their turn at the last one. Scoped tokens share only
 *   with each other, so that a backend does not wait for thousands of visitors.
 * - Errors are never shared, because they may concern only the caller that opened the stream. The other subscriptions
 *   leave instead, and open their own streams.
 * - The leader sees only that caller. The gateway's stream guard ends any other subscription that loses its permission.
 */

import { toBinary } from '@bufbuild/protobuf';
import {
  ConsumerService,
  IsolationLevel,
  type SubscribeRequest,
  SubscribeRequestSchema,
} from '@fleetmq/gen/client/consumer';
import type { LimitLog } from '@fleetmq/shared';
import { BusyMap, DomainError, isDomainError, Pacer, whenAborted } from '@fleetmq/shared';
import type { GatewayConfig } from '../../config.ts';
import { readSubscribeResponse } from '../../wire/subscribe.ts';
import { CountLimit } from '../count-limit.ts';
import type { Upstreams } from '../routing/upstreams.ts';
import type { SourceMessage, SubscriptionSource } from './subscription-source.ts';

/** Each queued message counts as its length plus this overhead, which limits the number of small messages. */
const messageOverhead = 1_024;

interface SharedUpstreamsDeps {
  readonly upstreams: Upstreams;
  readonly limitLog: LimitLog;
  readonly config: GatewayConfig;
  readonly later: (run: () => void) => void;
}

export interface OpenOptions {
  readonly isScoped: boolean;
  readonly request: SubscribeRequest;
  readonly headers: Record<string, string>;
  /** Whether the subscription may start to share now. */
  readonly mayShare: () => boolean;
}

interface Stream extends Pick<OpenOptions, 'mayShare' | 'isScoped'> {
  readonly messages: AsyncIterator<Uint8Array>;
  readonly ending: AbortController;
  /** The source whose caller the leader sees. It may have left. */
  readonly opener: SubscriptionSource;
  /** Undefined while no message is requested, and infinite while the request waits for its turn. */
  requestedAtMs: number | undefined;
}

export class SharedUpstreams {
  readonly upstreams: Upstreams;
  /** How far a subscription may fall behind the fastest one on its stream. */
  readonly queueBytesMax: number;
  /** The upstreams that are at the end of their logs, by settings and cursor. */
  readonly atTail = new BusyMap<string, SharedUpstream>();
  /** For wakeups other than an upstream's, such as heartbeats and changes of the metadata. */
  readonly pacer: Pacer;
  readonly later: SharedUpstreamsDeps['later'];
  readonly #scopedStreams: CountLimit;

  constructor({ upstreams, limitLog, config: { limits }, later }: SharedUpstreamsDeps) {
    this.upstreams = upstreams;
    this.queueBytesMax = limits['subscription-buffer-bytes'];
    this.pacer = new Pacer(upstreams.clock, later);
    this.later = later;
    const what = 'distinct subscriptions of scoped tokens to one broker';
    this.#scopedStreams = new CountLimit(limitLog, limits['calls-per-broker'], what, 'limits.calls-per-broker');
  }

  /** Opens a stream to the source's leader. Throws LIMIT_EXCEEDED. */
  open(source: SubscriptionSource, { request, headers, mayShare, isScoped }: OpenOptions): void {
    const ending = new AbortController();
    const { signal } = ending;
    if (isScoped) whenAborted(signal, this.#scopedStreams.take(source.leader.url));
    try {
      const messages = this.upstreams
        .subscriptionTo(source.leader)
        .rawServerStream(ConsumerService.method.subscribe, toBinary(SubscribeRequestSchema, request), {
          signal,
          headers,
        });
      const stream = { messages, ending, opener: source, mayShare, isScoped, requestedAtMs: undefined };
      new SharedUpstream(this, stream, request).request();
    } catch (error) {
      ending.abort(error);
      throw error;
    }
  }
}

class SharedUpstream {
  readonly pacer: Pacer;
  readonly #all: SharedUpstreams;
  readonly #sources = new Set<SubscriptionSource>();
  readonly #isCommittedOnly: boolean;
  /** Undefined after a partition has failed, because it stays in the cursor although it is no longer read. */
  #settings: string | undefined;
  #stream: Stream;
  /** The key in `atTail`, if it is there. */
  #key: string | undefined;

  constructor(all: SharedUpstreams, stream: Stream, request: SubscribeRequest) {
    const {
      isolationLevel = IsolationLevel.READ_COMMITTED,
      acceptedCodecs,
      maxBytes,
      heartbeatInterval: heartbeat,
    } = request;
    const { url } = stream.opener.leader;
    this.pacer = new Pacer(all.upstreams.clock, all.later);
    this.#all = all;
    this.#stream = stream;
    this.#isCommittedOnly = isolationLevel === IsolationLevel.READ_COMMITTED;
    this.#settings = `${url} ${stream.isScoped} ${isolationLevel} ${acceptedCodecs} ${maxBytes} ${heartbeat?.seconds} ${heartbeat?.nanos} `;
    this.#add(stream.opener);
  }

  /**
   * Requests the next message, unless a request is already pending. Until then, flow control holds it at the broker.
   */
  request(): void {
    const stream = this.#stream;
    if (stream.requestedAtMs !== undefined) return;
    stream.requestedAtMs = Number.POSITIVE_INFINITY;
    if (this.pacer.isBusy) this.pacer.run(() => this.#pull(stream));
    else this.#pull(stream);
  }

  #pull(stream: Stream): void {
    stream.requestedAtMs = this.#all.upstreams.clock.monotonicMs();
    stream.messages
      .next()
      .then((next) => {
        stream.requestedAtMs = undefined;
        if (stream.ending.signal.aborted) return;
        if (next.done === true) this.#end(undefined);
        else this.#receive(next.value);
      })
      .catch((cause: unknown) => {
        if (stream.ending.signal.aborted) return;
        this.#end(isDomainError(cause) ? cause : new DomainError('UNKNOWN_ERROR', 'subscription failed', { cause }));
      });
  }

  silentMs(): number {
    const { requestedAtMs } = this.#stream;
    return requestedAtMs === undefined ? 0 : Math.max(0, this.#all.upstreams.clock.monotonicMs() - requestedAtMs);
  }

  remove(source: SubscriptionSource): void {
    this.#sources.delete(source);
    if (this.#sources.size > 0) return;
    this.#leaveTail();
    cancel(this.#stream);
  }

  #add(source: SubscriptionSource): void {
    this.#sources.add(source);
    source.upstream = this;
  }

  #receive(bytes: Uint8Array): void {
    const { upstreams, queueBytesMax } = this.#all;
    const lease = upstreams.leaseOf(bytes);
    const size = bytes.length + messageOverhead;
    const isShared = this.#sources.size > 1;
    const message: SourceMessage = { kind: 'message', ...readSubscribeResponse(bytes), size, isShared, lease };
    const hasError = message.results.some(({ code }) => code !== 'OK');
    if (hasError) this.#settings = undefined;
    this.#leaveTail();
    // Subscriptions that share a stream have had their first message, and need no other heartbeat.
    const [waiting] = message.results.length === 0 && isShared ? this.#sources : [];
    for (const source of waiting === undefined ? this.#sources : []) {
      if (hasError && source !== this.#stream.opener) source.end(undefined);
      else if (source.queuedBytes >= queueBytesMax) source.end(undefined, true);
      else source.push(message);
    }
    if (this.#sources.size > 0 && this.#isAtTail(message)) this.#share(message.cursor);
    waiting?.upstream?.request();
    lease?.release();
  }

  #isAtTail({ results }: SourceMessage): boolean {
    return results.every(
      ({ nextOffset, lastStableOffset, highWatermark }) =>
        nextOffset >= (this.#isCommittedOnly ? lastStableOffset : highWatermark),
    );
  }

  #share(cursor: Uint8Array): void {
    if (this.#settings === undefined || (this.#sources.size === 1 && !this.#stream.mayShare())) return;
    const key = this.#settings + Buffer.from(cursor.buffer, cursor.byteOffset, cursor.length).toString('latin1');
    const other = this.#all.atTail.get(key);
    const merged = other === undefined ? this : this.#merge(other);
    merged.#key = key;
    this.#all.atTail.set(key, merged);
  }

  /** Keeps this stream, which has just proved to be alive, but moves the smaller set of sources. */
  #merge(other: SharedUpstream): SharedUpstream {
    const isAwaited = other.#stream.requestedAtMs !== undefined;
    cancel(other.#stream);
    const [kept, emptied] = other.#sources.size > this.#sources.size ? [other, this] : [this, other];
    kept.#stream = this.#stream;
    for (const source of emptied.#sources) kept.#add(source);
    if (isAwaited) kept.request();
    return kept;
  }

  #leaveTail(): void {
    if (this.#key !== undefined) this.#all.atTail.delete(this.#key);
    this.#key = undefined;
  }

  #end(error: DomainError | undefined): void {
    for (const source of this.#sources) source.end(source === this.#stream.opener ? error : undefined);
  }
}

const unused = new DomainError('CANCELLED', 'the subscription no longer reads from this leader');

function cancel({ ending }: Stream): void {
  ending.abort(unused);
}
