/**
 * Drives a `Call` from the Connect library's hooks. The request gate opens it before the body is read, and the outermost
 * interceptor runs the handler in it. The library only parses and serializes.
 */
import {
  Code,
  ConnectError,
  createContextKey,
  createContextValues,
  type HandlerContext,
  type Interceptor,
} from '@connectrpc/connect';
import type { UniversalHandler, UniversalHandlerFn } from '@connectrpc/connect/protocol';
import { assert, type Claim, DomainError, isDomainError, ordinaryBufferBytesMax } from '@fleetmq/shared';
import { Call, cancelledByClient } from '../call/call.ts';
import type { CallEnvironment } from '../call/environment.ts';
import { toConnectError } from '../call/errors.ts';
import { parseTimeout, timeoutPattern } from '../lane/timeout.ts';
import { connectionKey } from '../server/connection.ts';

type Next = Parameters<Interceptor>[0];
type Request = Parameters<Next>[0];

const admittedKey = createContextKey<Call | undefined>(undefined);
/** The listener's call, once the handler runs in it. */
export const callKey = createContextKey<Call | undefined>(undefined);
/** The memory of a unary response, which the router frees. */
export const reservedKey = createContextKey<{ claim?: Claim | undefined } | undefined>(undefined);
/** Resets the request's stream, or closes its HTTP/1.1 connection. */
export const abandonKey = createContextKey<(() => void) | undefined>(undefined);
/** The client's timeout, which `withCallDeadline` has removed from the headers. */
const timeoutKey = createContextKey<number | undefined>(undefined);

/**
 * Hides a valid deadline from the library, which would enforce it a second time, and would end a call at once if the
 * deadline overflows a timer. The library still rejects a malformed one.
 */
export function withCallDeadline(handler: UniversalHandler): UniversalHandler {
  const serve: UniversalHandlerFn = (request) => {
    const { header, contextValues = createContextValues() } = request;
    const timeoutMs = timeoutOf(header);
    if (timeoutMs !== undefined) for (const name of ['grpc-timeout', 'connect-timeout-ms']) header.delete(name);
    return handler({ ...request, contextValues: contextValues.set(timeoutKey, timeoutMs) });
  };
  return Object.assign(serve, handler);
}

/** Reserves `bytesMax` as soon as a call's only request proves to be large. Many clients do not declare its length. */
export function withRequestMemory(handler: UniversalHandler, bytesMax: number): UniversalHandler {
  const serve: UniversalHandlerFn = (request) => {
    if (!(Symbol.asyncIterator in Object(request.body))) return handler(request);
    const { contextValues = createContextValues() } = request;
    async function* body(): AsyncIterable<Uint8Array> {
      let bytes = 0;
      for await (const chunk of request.body as AsyncIterable<Uint8Array>) {
        const wasLarge = bytes > ordinaryBufferBytesMax;
        bytes += chunk.length;
        if (!wasLarge && bytes > ordinaryBufferBytesMax) await contextValues.get(admittedKey)?.reserveRequest(bytesMax);
        yield chunk;
      }
    }
    return handler({ ...request, contextValues, body: body() });
  };
  return Object.assign(serve, handler);
}

function timeoutOf(header: Headers): number | undefined {
  const isGrpc = /^application\/grpc/i.test(header.get('content-type') ?? '');
  const text = header.get(isGrpc ? 'grpc-timeout' : 'connect-timeout-ms') ?? '';
  if (isGrpc) return timeoutPattern.test(text) ? parseTimeout(text) : undefined;
  return /^\d{1,10}$/.test(text) ? Number(text) : undefined;
}

export async function admitRequest(context: HandlerContext, environment: CallEnvironment): Promise<void> {
  const call = openCall(context, environment).admit(context.values.get(timeoutKey));
  context.values.set(admittedKey, call);
  await call.step(() => undefined).catch((error: DomainError) => Promise.reject(connectErrorOf(call, error)));
}

/** Runs the handler in the admitted call. */
export const callInterceptor: Interceptor = (next) => (request) => {
  const values = request.contextValues;
  const call = callOf({ values });
  values.set(callKey, call);
  return runInCall(call, request, next);
};

export function callOf({ values }: Pick<HandlerContext, 'values'>): Call {
  const call = values.get(admittedKey);
  assert(call !== undefined, "a request has passed the router's gate before its handler runs");
  return call;
}

function openCall(
  { method, requestHeader, values, signal }: Pick<HandlerContext, 'method' | 'requestHeader' | 'values' | 'signal'>,
  environment: CallEnvironment,
): Call {
  const header = (name: string): string | undefined => requestHeader.get(name) ?? undefined;
  const giveUp = (reason: DomainError): void => {
    call.fail(reason);
    values.get(abandonKey)?.();
  };
  const call: Call = new Call(method, { connection: values.get(connectionKey), header, values, giveUp }, environment);
  // The library aborts this signal at the end of every request, including one that it cannot parse.
  const onAbort = (): void => call.fail(failureOf(signal.reason));
  if (signal.aborted) onAbort();
  else signal.addEventListener('abort', onAbort, { once: true });
  return call;
}

/** The library reports a message that it cannot decode as an internal error, which would count against the server. */
export function failureOf(reason: unknown): unknown {
  if (!(reason instanceof ConnectError)) return isDomainError(reason) ? reason : cancelledByClient;
  return reason.code === Code.Internal ? new DomainError('INVALID_REQUEST', reason.rawMessage) : reason;
}

/** Runs the rest of an interceptor chain as the call's handler. */
async function runInCall(call: Call, request: Request, next: Next): ReturnType<Next> {
  const rethrow = (error: DomainError): never => {
    throw connectErrorOf(call, error);
  };
  const keepClaim = <Response>(response: Response): Response => {
    const reserved = request.contextValues.get(reservedKey);
    if (reserved !== undefined) reserved.claim ??= call.takeClaim();
    return response;
  };
  if (!request.stream)
    return await call.respond(() => next({ ...request, signal: call.signal }), keepClaim).catch(rethrow);
  // Connect promises a stream's handler that its signal also aborts after a success.
  const signal = AbortSignal.any([call.signal, request.signal]);
  const response = await call.step(() => next({ ...request, signal })).catch(rethrow);
  return response.stream ? { ...response, message: streamInCall(call, response.message) } : response;
}

async function* streamInCall<Message>(call: Call, messages: AsyncIterable<Message>): AsyncIterable<Message> {
  try {
    for await (const message of call.stream(() => messages)) {
      try {
        yield message;
      } catch (error) {
        // Leaving the loop would report the server's own limit as a cancellation by the client.
        if (error instanceof ConnectError && error.code === Code.ResourceExhausted) call.fail(error);
        throw error;
      }
    }
  } catch (error) {
    // The library throws its own errors into the stream, such as that for a response which is too large.
    throw isDomainError(error) ? connectErrorOf(call, error) : error;
  }
}

/** A ConnectError passes through unchanged, because it comes from the library or a standard service with its own statuses. */
export function connectErrorOf({ thrown }: Call, error: DomainError): ConnectError {
  return thrown instanceof ConnectError ? thrown : toConnectError(error);
}
