/**
 * Adds the session's token to the calls of a channel, and reports refusals to the session. A call that already names a
 * token, as the calls of a login do, passes unchanged. So does every call of a client without credentials.
 */
import { DomainError, whenAborted } from '@fleetmq/shared';
import type { ServerStreamCall } from '../rpc/channel.ts';
import type { Handlers, Interceptor, UnaryRequest } from '../rpc/interceptor.ts';
import { assertEncrypted } from './encryption.ts';
import type { Session, Token } from './session.ts';

export function authentication(address: string, session: Session, allowsPlaintext: boolean): Interceptor {
  // Brokers are reached at the addresses that they advertise, so each channel is checked before its first use.
  let isSafe = allowsPlaintext;
  const assertSafe = (): void => {
    if (!isSafe) assertEncrypted(address);
    isSafe = true;
  };

  async function withToken(next: Handlers['unary'], request: UnaryRequest): Promise<object> {
    const { call } = request;
    assertSafe();
    if (call.token !== undefined) return await next(request);
    const startedAtMs = session.nowMs;
    const token = session.current() ?? (await session.renewed(call));
    const timeoutMs = Math.max(1, call.timeoutMs - (session.nowMs - startedAtMs));
    try {
      return await next({ ...request, call: { ...call, timeoutMs, token: token.value } });
    } catch (thrown) {
      throw session.onError(token, thrown);
    }
  }

  return {
    unary: (next) => (request) =>
      session.hasCredentials || request.call.token !== undefined ? withToken(next, request) : next(request),
    stream: (next) => (request) => {
      if (!session.hasCredentials) return next(request);
      return serverStream(session, request.call, (call) => {
        assertSafe();
        return next({ ...request, call });
      });
    },
    bidi: (next) => (request) => {
      // `hasRoomForBidi` has made sure that a client with credentials has a token.
      const token = session.current();
      if (token === undefined) return next(request);
      assertSafe();
      const opened = next({ ...request, call: { ...request.call, token: token.value } });
      return {
        send(message) {
          try {
            opened.send(message);
          } catch (thrown) {
            throw session.onError(token, thrown);
          }
        },
        end: () => opened.end(),
        responses: responsesOf(session, token, opened.responses),
        isExpiring: () => !session.isFresh(token),
      };
    },
    hasRoomForBidi: (next) => () => {
      const token = session.current();
      const isReady = token === undefined ? !session.hasCredentials : session.isFresh(token);
      return isReady && next();
    },
  };
}

async function* responsesOf(
  session: Session,
  token: Token,
  responses: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  try {
    for await (const response of responses) {
      // Even a stream's heartbeats count as use, so the next token is ready when the server ends the stream.
      session.current();
      yield response;
    }
  } catch (thrown) {
    throw session.onError(token, thrown);
  }
}

async function* serverStream(
  session: Session,
  call: ServerStreamCall,
  open: (call: ServerStreamCall) => AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const token = session.current() ?? (await session.renewed({ signal: call.signal }));
  const ending = new AbortController();
  const abort = (reason: unknown): void => {
    session.streams.delete(end);
    ending.abort(reason);
  };
  const end = (isLogout: boolean): void => {
    if (isLogout) abort(new DomainError('UNAUTHENTICATED', 'the client has logged out'));
    else if (!call.keepsSlot) abort(new DomainError('NOT_AVAILABLE', 'the token was renewed'));
  };
  session.streams.add(end);
  const unlink = whenAborted(call.signal, () => abort(call.signal.reason));
  if (call.signal.aborted) abort(call.signal.reason);
  try {
    yield* responsesOf(session, token, open({ ...call, signal: ending.signal, token: token.value }));
  } catch (error) {
    throw ending.signal.aborted && !call.signal.aborted ? ending.signal.reason : error;
  } finally {
    unlink();
    session.streams.delete(end);
  }
}
