/**
 * Puts a web client's subscriptions and its waits for jobs on one stream to a gateway. It starts another only for feeds that
 * exceed the limits of one request.
 */
import { fromBinary } from '@bufbuild/protobuf';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { KeyService } from '@fleetmq/gen/client/keys';
import { concatBytes, DomainError } from '@fleetmq/shared';
import { type Channel, encodeRequest } from './channel.ts';
import type { FeedRequest } from './feed.ts';
import type { Interceptor, UnaryRequest } from './interceptor.ts';
import { SharedStream, type SharedStreamDeps } from './shared-stream.ts';

const subscriptions = new Map<object, 'subscribe' | 'subscribeKeys'>([
  [ConsumerService.method.subscribe, 'subscribe'],
  [KeyService.method.subscribeKeys, 'subscribeKeys'],
]);

export class StreamSharing {
  readonly #deps: SharedStreamDeps;
  readonly #streams: SharedStream[] = [];
  readonly #closing = new AbortController();

  constructor(channel: Channel, deps: Omit<SharedStreamDeps, 'channel' | 'closing'>) {
    this.#deps = { ...deps, channel, closing: this.#closing.signal };
  }

  get isAvailable(): boolean {
    return this.#streams[0]?.isShared ?? true;
  }

  readonly interceptor: Interceptor = {
    unary: (next) => (request) => (request.call.awaitsJobs && this.isAvailable ? this.#await(request) : next(request)),
    stream: (next) => (alone) => {
      const { method, message, call } = alone;
      const kind = subscriptions.get(method);
      if (kind === undefined) return next(alone);
      const value = ArrayBuffer.isView(message) ? message : concatBytes(message);
      return this.#run({ request: { case: kind, value }, call, alone });
    },
  };

  close(): void {
    this.#closing.abort();
  }

  async *#run(wanted: FeedRequest): AsyncGenerator<Uint8Array> {
    let stream = this.#streams.find((each) => each.hasRoomFor(wanted));
    if (stream === undefined) {
      stream = new SharedStream(this.#deps);
      this.#streams.push(stream);
    }
    yield* stream.run(wanted);
  }

  /** The call has no deadline, because the gateway waits until a job has ended. A silent stream fails it instead. */
  async #await({ method, message, call }: UnaryRequest): Promise<object> {
    const request = { case: 'awaitJobs', value: encodeRequest(method.input, message as never) } as const;
    let response: Uint8Array | undefined;
    for await (const each of this.#run({ request, call })) response = each;
    if (response !== undefined) return fromBinary(method.output, response);
    throw new DomainError('NOT_AVAILABLE', `${this.#deps.channel.address} ended the wait without a response`);
  }
}
