/**
 * Serves CallService.StreamCalls. Each call passes the listener's gate and runs its route, on behalf of the stream's
 * connection. The stream is not read while `streamedCallsMax` calls are running or have unsent responses.
 * It needs no credentials, so it takes calls only for `requestTimeoutMs`, which limits how long it can hold memory.
 */
import { CallService } from '@fleetmq/gen/client/calls';
import {
  BusyMap,
  type Claim,
  DomainError,
  endOfStream,
  type PolledSource,
  PolledStream,
  Ring,
  whenAborted,
} from '@fleetmq/shared';
import { Call, cancelledByClient } from '../call/call.ts';
import { toDomainError, toErrorResponse } from '../call/errors.ts';
import { type RawContext, type ServiceRoutes, serviceRoutes } from '../call/routes.ts';
import { joinPieces, type RawMessage } from '../lane/frames.ts';
import type { Lane } from '../lane/server.ts';
import { holdResponse } from '../server/response-writer.ts';
import {
  decodeCall,
  encodeReady,
  encodeResult,
  mayBeStreamed,
  type StreamedCall,
  streamedCallsMax,
} from './messages.ts';

/** `lane` returns the lane that these routes are mounted on. */
export function callStreamRoutes(lane: () => Lane): ServiceRoutes {
  const streamCalls = (requests: AsyncIterable<Uint8Array>, context: RawContext): AsyncIterable<RawMessage> =>
    new CallStream(lane(), context).serve(requests);
  return serviceRoutes(CallService, { streamCalls }, {});
}

interface Reply {
  result: RawMessage;
  /** The memory of a large result, while it waits for the stream. */
  claim?: Claim | undefined;
}

/**
 * A call that arrives after the stream's lifetime learns that it was not started only when the others have ended. With long polls,
 * that would take too long, so the lifetime must be well above the two seconds for which our client uses a stream.
 */
const lifetimeForLongPollsMs = 10_000;

/** Every call that was started gets its response before the stream ends, even if it ends with an error. */
class CallStream implements PolledSource<RawMessage> {
  readonly #responses = new PolledStream<RawMessage>(this);
  readonly #lane: Lane;
  readonly #context: RawContext;
  readonly #replies = new Ring<Reply>(streamedCallsMax);
  /** The running calls, and their IDs. */
  readonly #running = new BusyMap<Call, number>();
  readonly #cleanup = new DisposableStack();
  /** The responses that have not been sent, including those of running calls. */
  #open = 0;
  #isEnding = false;
  #isClosed = false;
  #failure: unknown;
  #wakeReader: (() => void) | undefined;

  constructor(lane: Lane, context: RawContext) {
    this.#lane = lane;
    this.#context = context;
  }

  serve(requests: AsyncIterable<Uint8Array>): AsyncIterable<RawMessage> {
    const { draining } = this.#context;
    const { timers, limits } = this.#lane.environment;
    const lifetime = timers.after(limits.requestTimeoutMs, () => this.#end());
    this.#cleanup.defer(() => lifetime.cancel());
    this.#cleanup.defer(whenAborted(draining, () => this.#end()));
    if (draining.aborted) {
      this.#end();
    } else {
      this.#open++;
      this.#replies.push({ result: encodeReady(limits.requestTimeoutMs >= lifetimeForLongPollsMs) });
      void this.#read(requests);
    }
    return this.#responses;
  }

  take(): RawMessage | typeof endOfStream | undefined {
    const reply = this.#replies.shift();
    if (reply !== undefined) {
      this.#open--;
      this.#wakeReader?.();
      if (reply.claim !== undefined) this.#context.adopt(reply.claim);
      return reply.result;
    }
    if (!this.#isEnding || this.#open > 0) return undefined;
    if (this.#failure !== undefined) throw this.#failure;
    return endOfStream;
  }

  close(): void {
    this.#isClosed = true;
    for (const call of this.#running.keys()) call.fail(this.#context.signal.reason ?? cancelledByClient);
    for (let reply = this.#replies.shift(); reply !== undefined; reply = this.#replies.shift())
      reply.claim?.release(false);
    this.#cleanup.dispose();
    this.#end();
  }

  /** A stream that is ending starts no more calls, but still cancels them. */
  async #read(requests: AsyncIterable<Uint8Array>): Promise<void> {
    try {
      for await (const bytes of requests) {
        const request = decodeCall(bytes);
        if (request.isCancellation) {
          for (const [call, id] of this.#running) if (id === request.id) call.fail(cancelledByClient);
          continue;
        }
        while (this.#open === streamedCallsMax && !this.#isEnding) {
          await new Promise<void>((resolve) => {
            this.#wakeReader = resolve;
          });
        }
        if (!this.#isEnding) void this.#run(request);
      }
    } catch (error) {
      this.#failure = error;
    }
    this.#end();
  }

  async #run({ id, path, timeoutMs, headers, message }: StreamedCall<Uint8Array>): Promise<void> {
    const { environment } = this.#lane;
    const { connection, header, giveUp } = this.#context;
    const reply: Reply = { result: [] };
    this.#open++;
    try {
      const route = this.#lane.routeAt(path);
      if (route?.kind !== 'unary' || !mayBeStreamed(route.method))
        throw new DomainError('UNIMPLEMENTED', `${path} cannot be called on this stream`);
      const source = {
        connection,
        giveUp,
        onEnd: () => void this.#running.delete(call),
        header: (name: string) => header(name) ?? headers[name],
      };
      const call: Call = new Call(route.method, source, environment);
      this.#running.set(call, id);
      call.admit(timeoutMs || undefined);
      reply.result = await call.respond(
        () => route.handler(message, call),
        (response) => {
          const result = encodeResult(id, joinPieces(call.checkSize(response)));
          reply.claim = holdResponse(result, call.takeClaim(), call, environment);
          reply.claim?.watch(this.#context);
          return result;
        },
      );
    } catch (error) {
      reply.result = encodeResult(id, toErrorResponse(toDomainError(error, environment.logger)));
    }
    if (this.#isClosed) reply.claim?.release(false);
    else this.#replies.push(reply);
    this.#responses.wake();
  }

  #end(): void {
    this.#isEnding = true;
    this.#responses.wake();
    this.#wakeReader?.();
  }
}
