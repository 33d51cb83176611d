/**
 * Serves CallService.StreamCalls. Each call passes the listener's gate and runs its route, on behalf of the stream's
 * connection. The stream is not read while `streamedCallsMax` calls are running or have unsent responses.
 * It needs no credentials, so it takes calls only for `requestTimeoutMs`, which limits how long it can hold memory.
 */
import { CallService } from '@fleetmq/gen/client/calls';
import { DomainError, Ring, whenAborted } from '@fleetmq/shared';
import { Call } from '../call/call.ts';
import { toDomainError, toErrorResponse } from '../call/errors.ts';
import { type RawContext, type ServiceRoutes, serviceRoutes } from '../call/routes.ts';
import { joinPieces, type RawMessage } from '../lane/frames.ts';
import type { Lane } from '../lane/server.ts';
import { decodeCall, encodeResult, mayBeStreamed, type StreamedCall, streamedCallsMax } from './messages.ts';

/** `lane` returns the lane that these routes are mounted on. */
export function callStreamRoutes(lane: () => Lane): ServiceRoutes {
  const streamCalls = (requests: AsyncIterable<Uint8Array>, context: RawContext): AsyncIterable<RawMessage> =>
    new CallStream(lane(), context).serve(requests);
  return serviceRoutes(CallService, { streamCalls }, {});
}

type CloseCallback = (wasReset: boolean) => void;

interface Reply {
  result: RawMessage;
  /** Called when the stream has taken the result, or has ended without it. */
  readonly onClose: CloseCallback[];
  /** Set once those have been called. */
  wasReset?: boolean;
}

class CallStream {
  readonly #lane: Lane;
  readonly #context: RawContext;
  readonly #replies = new Ring<Reply>(streamedCallsMax);
  /** The calls whose responses have not been sent. */
  #open = 0;
  #isEnding = false;
  #isClosed = false;
  #failure: unknown;
  #wakeWriter: (() => void) | undefined;
  #wakeReader: (() => void) | undefined;

  constructor(lane: Lane, context: RawContext) {
    this.#lane = lane;
    this.#context = context;
  }

  /** Every call that was started gets its response before the stream ends, even if it ends with an error. */
  async *serve(requests: AsyncIterable<Uint8Array>): AsyncGenerator<RawMessage> {
    const { draining } = this.#context;
    const stopListening = whenAborted(draining, () => this.#end());
    const { timers, limits } = this.#lane.environment;
    const lifetime = timers.after(limits.requestTimeoutMs, () => this.#end());
    let reply: Reply | undefined;
    try {
      if (draining.aborted) return;
      void this.#read(requests);
      yield new Uint8Array(0);
      while (!this.#isEnding || this.#open > 0) {
        reply = this.#replies.shift();
        if (reply === undefined) {
          await new Promise<void>((resolve) => {
            this.#wakeWriter = resolve;
          });
          continue;
        }
        this.#open--;
        this.#wakeReader?.();
        yield reply.result;
        close(reply, false);
        reply = undefined;
      }
      if (this.#failure !== undefined) throw this.#failure;
    } finally {
      this.#isClosed = true;
      for (reply ??= this.#replies.shift(); reply !== undefined; reply = this.#replies.shift()) close(reply, true);
      lifetime.cancel();
      stopListening();
      this.#end();
    }
  }

  async #read(requests: AsyncIterable<Uint8Array>): Promise<void> {
    try {
      for await (const request of requests) {
        while (this.#open === streamedCallsMax && !this.#isEnding) {
          await new Promise<void>((resolve) => {
            this.#wakeReader = resolve;
          });
        }
        if (this.#isEnding) break;
        void this.#run(decodeCall(request));
      }
    } catch (error) {
      this.#failure = error;
    }
    this.#end();
  }

  async #run({ id, path, timeoutMs, headers, message }: StreamedCall<Uint8Array>): Promise<void> {
    const { environment } = this.#lane;
    const { connection, signal, header, giveUp } = this.#context;
    const reply: Reply = { result: [], onClose: [] };
    this.#open++;
    try {
      const route = this.#lane.routeAt(path);
      if (route?.kind !== 'unary' || !mayBeStreamed(route.method, message))
        throw new DomainError('UNIMPLEMENTED', `${path} cannot be called on this stream`);
      signal.throwIfAborted();
      const source = {
        connection,
        giveUp,
        onEnd: whenAborted(signal, () => call.fail(signal.reason)),
        header: (name: string) => header(name) ?? headers[name],
        onClose: (callback: CloseCallback) => {
          if (reply.wasReset === undefined) reply.onClose.push(callback);
          else callback(reply.wasReset);
        },
      };
      const call: Call = new Call(route.method, source, environment).admit(timeoutMs || undefined);
      reply.result = await call.respond(
        () => route.handler(message, call),
        (response) => encodeResult(id, joinPieces(call.checkSize(response))),
      );
    } catch (error) {
      reply.result = encodeResult(id, toErrorResponse(toDomainError(error, environment.logger)));
    }
    if (this.#isClosed) close(reply, true);
    else this.#replies.push(reply);
    this.#wakeWriter?.();
  }

  #end(): void {
    this.#isEnding = true;
    this.#wakeWriter?.();
    this.#wakeReader?.();
  }
}

function close(reply: Reply, wasReset: boolean): void {
  reply.wasReset = wasReset;
  for (const callback of reply.onClose) callback(wasReset);
}
