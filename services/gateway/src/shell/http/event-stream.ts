/**
 * Serves a GET of Watch as server-sent events, with one feed. It is an ordinary call behind the gate, so a token comes in the
 * `authorization` header, and never in the URL.
 *
 * A browser reconnects after any response with status 200, and stops after any other. So the status waits for the feed's first
 * update, and only a permanent error has a status of its own. Every event has an ID, because some clients forget theirs otherwise.
 */
import type { OutgoingHttpHeaders } from 'node:http';
import { codeToHttpStatus } from '@connectrpc/connect/protocol-connect';
import { MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import type { CallEnvironment, ConnectParts, RawMessage, ServiceRoutes } from '@fleetmq/rpc';
import { type Ending, headerReader, streamHeaders, WebCall, type WebProtocol } from '@fleetmq/rpc';
import { assert, type DomainError, statusOf } from '@fleetmq/shared';
import type { FastifyInstance } from 'fastify';
import {
  encodeEvent,
  encodeFailureEvent,
  encodeHeartbeatEvent,
  endedId,
  eventIdOf,
  heartbeat,
  lastEventIdOf,
  readEventQuery,
} from '../../wire/watch/event-stream.ts';
import { WatchResponse } from '../../wire/watch/watch-response.ts';

const method = MessageService.method.watch;
const retryMs = 1_000;

export function addEventStream(app: FastifyInstance, parts: ConnectParts, services: readonly ServiceRoutes[]): void {
  const environment = parts.environment as CallEnvironment;
  const route = services.flatMap(({ raw }) => raw).find((each) => each.method === method);
  assert(route?.kind === 'server_streaming', 'a gateway serves Watch');

  app.get(`/${method.parent.typeName}/${method.name}`, { exposeHeadRoute: false }, (request, reply) => {
    const query = new URLSearchParams(request.url.split(/\?(.*)/s)[1]);
    const lastId = lastEventIdOf(query, headerReader(request.headers)('last-event-id'));
    if (lastId === endedId) return reply.code(204).header('cache-control', 'no-store').send();
    const protocol = new EventStream(query, lastId, reply.getHeaders() as OutgoingHttpHeaders);
    reply.hijack();
    new WebCall(route, protocol, environment, request.raw, reply.raw).serve();
    return reply;
  });
}

class EventStream implements WebProtocol {
  readonly headers: OutgoingHttpHeaders;
  readonly timeoutMs: undefined;
  readonly #query: URLSearchParams;
  #lastId: string;
  #isFirst = true;

  constructor(query: URLSearchParams, lastId: string, headers: OutgoingHttpHeaders) {
    this.headers = { ...headers, ...streamHeaders, 'content-type': 'text/event-stream' };
    this.#query = query;
    this.#lastId = lastId;
  }

  /** The body of a GET means nothing. */
  receive(): void {}

  request(): Uint8Array {
    return readEventQuery(this.#query, this.#lastId);
  }

  /** Only the first heartbeat is left out, so that a slow start does not look like a dead connection. */
  encode(response: RawMessage): RawMessage | undefined {
    const isFirst = this.#isFirst;
    this.#isFirst = false;
    if (!(response instanceof WatchResponse)) return isFirst ? undefined : this.#heartbeat();
    const id = eventIdOf(response, this.#lastId);
    this.#lastId = id;
    // Without a cursor, the ID is this stream's own.
    return response.frameIn(id === response.update.cursor ? EventStream : this, () => encodeEvent(response, id));
  }

  end(error: DomainError | undefined, hasBegun: boolean): Ending {
    if (error === undefined) return { body: heartbeat };
    const { code, message, retriable, retryAfterMs = 0 } = error;
    if (retriable || hasBegun)
      return { body: encodeFailureEvent(error, this.#lastId, Math.max(retryMs, retryAfterMs)) };
    return {
      status: codeToHttpStatus(statusOf(code)),
      headers: { ...this.headers, 'content-type': 'application/json' },
      body: Buffer.from(JSON.stringify({ code, message, retriable })),
    };
  }

  #heartbeat(): Uint8Array {
    return this.#query.get('heartbeats') === 'true' ? encodeHeartbeatEvent(this.#lastId) : heartbeat;
  }
}
