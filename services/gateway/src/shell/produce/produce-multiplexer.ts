/**
 * Sends small unary Produce calls to their leaders on long-lived ProduceStreams, because an HTTP/2 stream per call
 * costs the gateway and the broker more CPU time than the write itself.
 *
 * An attempt must end as it would have on its own stream. Calls share a stream only if they have the same forwarded
 * caller, each carries its own deadline, and a stream never holds enough to fill the broker's default window, so a
 * stalled partition blocks no other. A call that does not fit is sent on its own.
 */
import { ProducerService } from '@fleetmq/gen/client/producer';
import { DomainError, type ErrorName, multiplexedHeader, type Timer, whenAborted } from '@fleetmq/shared';
import type { Leader } from '../../domain/locate.ts';
import type { ProduceHead } from '../../domain/produce-pipeline.ts';
import { timeoutField } from '../../wire/produce.ts';
import type { AttemptOptions } from '../routing/leader-calls.ts';
import type { Upstreams } from '../routing/upstreams.ts';
import { ProduceUpstream } from './produce-upstream.ts';

const requestBytesMax = 16 * 1024;
const requestsPerStreamMax = 256;
const streamsMax = 256;
/** A stream is closed when no call has used it for one to two of these periods. */
const idleMs = 1_000;

/** A broker ends a stream with these only after responding to every request that it has acted on. */
const cleanEndCodes: ReadonlySet<ErrorName> = new Set(['INVALID_REQUEST', 'UNAUTHORIZED']);

interface Call {
  /** Resolving with undefined means that the broker has not acted on the request, and never will. */
  readonly resolve: (response: Uint8Array | undefined) => void;
  readonly reject: (error: unknown) => void;
}

interface Stream {
  readonly upstream: ProduceUpstream<Call>;
  /** The calls that are still waiting. */
  readonly calls: Set<Call>;
  readonly idleCheck: Timer;
  wasUsed: boolean;
}

export class ProduceMultiplexer implements Disposable {
  readonly #upstreams: Upstreams;
  readonly #streams = new Map<string, Stream>();

  constructor(upstreams: Upstreams) {
    this.#upstreams = upstreams;
  }

  /** Makes one attempt. Returns the leader's response, and throws what a unary call would. */
  async send(
    leader: Leader,
    head: ProduceHead,
    headers: Record<string, string>,
    options: AttemptOptions,
  ): Promise<Uint8Array> {
    options.signal.throwIfAborted();
    // The trace context belongs to one call, but headers apply to a whole stream.
    const mayShare = head.request.length <= requestBytesMax && !('traceparent' in headers || 'tracestate' in headers);
    const stream = mayShare ? this.#streamTo(leader, headers) : undefined;
    const response = stream && (await this.#sendOn(stream, head, options));
    const { produce } = ProducerService.method;
    return response ?? this.#upstreams.transportTo(leader).rawUnary(produce, head.request, { ...options, headers });
  }

  [Symbol.dispose](): void {
    for (const key of this.#streams.keys())
      this.#close(key, new DomainError('SHUTTING_DOWN', 'the gateway is closing'));
  }

  #streamTo(leader: Leader, headers: Record<string, string>): Stream | undefined {
    const key = `${leader.url} ${JSON.stringify(headers)}`;
    const stream = this.#streams.get(key);
    if (stream === undefined) return this.#streams.size < streamsMax ? this.#open(key, leader, headers) : undefined;
    return stream.upstream.hasRoom && stream.upstream.inFlight < requestsPerStreamMax ? stream : undefined;
  }

  #open(key: string, leader: Leader, headers: Record<string, string>): Stream {
    const upstream = new ProduceUpstream<Call>(leader, this.#upstreams.transportTo(leader), {
      headers: { ...headers, [multiplexedHeader]: '1' },
      onAnswer: (call, response) => call.resolve(response),
      onRoom: () => undefined,
      onEnd: (error) => this.#close(key, error),
    });
    const idleCheck = this.#upstreams.timers.every(idleMs, () => {
      if (!stream.wasUsed && stream.calls.size === 0) this.#close(key, undefined);
      stream.wasUsed = false;
    });
    const stream: Stream = { upstream, calls: new Set(), idleCheck, wasUsed: true };
    this.#streams.set(key, stream);
    return stream;
  }

  #close(key: string, error: DomainError | undefined): void {
    const { upstream, calls, idleCheck } = this.#streams.get(key) as Stream;
    this.#streams.delete(key);
    idleCheck.cancel();
    upstream.close();
    // The error may concern another call, so each of these gets its own result from a unary call.
    const isClean = error !== undefined && cleanEndCodes.has(error.code) && !error.outcomeUnknown;
    for (const call of calls) {
      if (isClean) call.resolve(undefined);
      else call.reject(error);
    }
  }

  async #sendOn(stream: Stream, head: ProduceHead, options: AttemptOptions): Promise<Uint8Array | undefined> {
    const { signal, timeoutMs } = options;
    const call = Promise.withResolvers<Uint8Array | undefined>();
    const stopListening = whenAborted(signal, () => call.reject(signal.reason));
    const deadline = this.#upstreams.timers.after(timeoutMs, () => {
      const text = `Produce got no response within ${Math.ceil(timeoutMs)} ms`;
      call.reject(new DomainError('TIMEOUT', text, { outcomeUnknown: true }));
    });
    stream.wasUsed = true;
    stream.calls.add(call);
    try {
      // Like the deadline of a unary call, this leaves the broker time to report its own TIMEOUT.
      const ackTimeoutMs = Math.min(head.timeoutMs, timeoutMs - Math.min(100, timeoutMs / 10));
      stream.upstream.send(head, call, timeoutField(ackTimeoutMs));
      return await call.promise;
    } finally {
      stream.calls.delete(call);
      deadline.cancel();
      stopListening();
    }
  }
}
