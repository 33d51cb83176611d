/**
 * Serves a GET of Watch as server-sent events, with one feed. It is an ordinary call behind the gate, so a token comes in the
 * `authorization` header, and never in the URL.
 *
 * A browser reconnects after any response with status 200, and stops after any other. So the status waits for the feed's first
 * update, and only a permanent error has a status of its own.
 */
import { once } from 'node:events';
import { codeToHttpStatus } from '@connectrpc/connect/protocol-connect';
import { MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import {
  Call,
  type CallEnvironment,
  type ConnectParts,
  connectionKey,
  type RawServerStreamHandler,
  type ServiceRoutes,
  toDomainError,
} from '@fleetmq/rpc';
import { headerReader, piecesOf } from '@fleetmq/rpc/internal';
import { assert, concatBytes, DomainError, statusOf } from '@fleetmq/shared';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { encodeEvents, encodeFailureEvent, endedId, readEventQuery } from '../../wire/watch/event-stream.ts';

const method = MessageService.method.watch;
const retryMs = 1_000;
const streamHeaders = { 'content-type': 'text/event-stream', 'cache-control': 'no-store', 'x-accel-buffering': 'no' };
const closed = new DomainError('CANCELLED', 'the client has closed the event stream');

export function addEventStream(app: FastifyInstance, parts: ConnectParts, services: readonly ServiceRoutes[]): void {
  const environment = parts.environment as CallEnvironment;
  const route = services.flatMap(({ raw }) => raw).find((each) => each.method === method);
  assert(route !== undefined, 'a gateway serves Watch');
  const handler = route.handler as RawServerStreamHandler;

  async function serve(request: FastifyRequest, reply: FastifyReply, call: Call): Promise<void> {
    const response = reply.raw;
    const query = new URLSearchParams(request.url.split(/\?(.*)/s)[1]);
    const responses = call
      .admit(undefined)
      .stream(() => handler(readEventQuery(query, call.header('last-event-id')), call));
    response.on('close', () => call.fail(closed));
    try {
      for await (const message of responses) {
        const events = encodeEvents(concatBytes(piecesOf(message)));
        if (events === '' && !response.headersSent) continue;
        begin(reply, 200, streamHeaders);
        if (!response.write(events || ':\n\n')) await once(response, 'drain', { signal: call.signal });
      }
      response.end();
    } catch (thrown) {
      fail(reply, toDomainError(thrown, environment.logger));
    }
  }

  app.get(`/${method.parent.typeName}/${method.name}`, { exposeHeadRoute: false }, (request, reply) => {
    const header = headerReader(request.headers);
    if (header('last-event-id') === endedId) return reply.code(204).send();
    const connection = parts.contextValues(request.raw).get(connectionKey);
    reply.hijack();
    reply.raw.on('error', () => undefined);
    void serve(request, reply, new Call(method, { connection, header }, environment));
    return reply;
  });
}

function begin(reply: FastifyReply, status: number, headers: Readonly<Record<string, string>>): void {
  if (!reply.raw.headersSent)
    reply.raw.writeHead(status, { ...(reply.getHeaders() as Record<string, string>), ...headers });
}

function fail(reply: FastifyReply, error: DomainError): void {
  const { code, message, retriable, retryAfterMs = 0 } = error;
  if (code === 'CANCELLED') reply.raw.destroy();
  else if (retriable || reply.raw.headersSent) {
    begin(reply, 200, streamHeaders);
    reply.raw.end(encodeFailureEvent(error, Math.max(retryMs, retryAfterMs)));
  } else {
    begin(reply, codeToHttpStatus(statusOf(code)), { 'content-type': 'application/json' });
    reply.raw.end(JSON.stringify({ code, message, retriable }));
  }
}
