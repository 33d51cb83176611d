/** One call on a shared stream, with the responses that its reader has not taken yet. They are delivered before its end. */
import type { FeedCall } from '@fleetmq/gen/client/feeds';
import { type DomainError, Ring } from '@fleetmq/shared';
import type { ServerStreamCall, UnaryCall } from './channel.ts';
import { cancelled } from './errors.ts';
import type { Handlers, StreamRequest } from './interceptor.ts';

export interface FeedRequest {
  readonly request: Exclude<FeedCall['request'], { case: undefined }>;
  readonly call: Omit<ServerStreamCall, 'signal'> & Pick<UnaryCall, 'signal'>;
  /** The call as a stream of its own, if it can be one. */
  readonly alone?: StreamRequest;
}

export class Feed {
  readonly wanted: FeedRequest;
  readonly isRetry: boolean;
  readonly canBeAlone: boolean;
  /** Until then, the request can be sent again unchanged. */
  hasResponded = false;
  bytes = 0;
  /** `SharedStream` limits it by `bytes`. */
  readonly #messages = new Ring<Uint8Array>(Number.POSITIVE_INFINITY);
  #ownCall: AbortController | undefined;
  #end: { readonly error: DomainError | undefined } | undefined;
  #wakeReader: (() => void) | undefined;
  #onTaken: (() => void) | undefined;

  constructor(wanted: FeedRequest) {
    this.wanted = wanted;
    this.isRetry = wanted.call.isRetry === true;
    this.canBeAlone = wanted.alone !== undefined;
  }

  get hasEnded(): boolean {
    return this.#end !== undefined;
  }

  push(message: Uint8Array): void {
    if (this.hasEnded) return;
    this.hasResponded = true;
    this.#messages.push(message);
    this.bytes += sizeOf(message);
    this.#wakeReader?.();
  }

  end(error?: DomainError): void {
    this.#end ??= { error };
    this.#ownCall?.abort();
    this.#wakeReader?.();
    this.#onTaken?.();
  }

  /** An empty message is a valid response without news, so the caller repeats its call at once. */
  restart(): void {
    this.push(new Uint8Array());
    this.end();
  }

  /** Resolves when at most `bytes` are unread, or the feed has ended. */
  drained(bytes: number): Promise<void> {
    return new Promise((resolve) => {
      this.#onTaken = () => {
        if (this.bytes <= bytes || this.hasEnded) resolve();
      };
      this.#onTaken();
    });
  }

  /** Runs the feed as a stream of its own until it is ended here. A wait for jobs cannot be one, so its caller repeats it. */
  async *ownResponses(open: Handlers['stream']): AsyncGenerator<Uint8Array> {
    const { alone, call } = this.wanted;
    if (call.signal?.aborted) throw cancelled(call.signal.reason);
    this.#ownCall = new AbortController();
    try {
      yield* alone ? open({ ...alone, call: { ...call, signal: this.#ownCall.signal } }) : [new Uint8Array()];
    } catch (error) {
      if (!this.hasEnded) throw error;
    }
    if (this.hasEnded) yield* this.responses();
  }

  async *responses(): AsyncGenerator<Uint8Array> {
    const { signal } = this.wanted.call;
    for (;;) {
      if (signal?.aborted) throw cancelled(signal.reason);
      const message = this.#messages.shift();
      if (message !== undefined) {
        this.bytes -= sizeOf(message);
        this.#onTaken?.();
        yield message;
      } else if (this.#end === undefined) {
        await new Promise<void>((resolve) => {
          this.#wakeReader = resolve;
        });
      } else if (this.#end.error === undefined) return;
      else throw this.#end.error;
    }
  }
}

/** Even an empty heartbeat takes memory. */
function sizeOf(message: Uint8Array): number {
  return message.length + 128;
}
