/**
 * Makes the calls of FleetMQ's page client. The client itself uses `fetch`, with which one Node process cannot give each
 * visitor its own HTTP/2 connection.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:http2';
import { request } from 'node:https';
import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { envelope, envelopeReader, streamType } from '../envelopes.ts';
import { agentFor, pageOrigin, type Visit } from './client.ts';

/** Sends a request on the visitor's connection, and resolves with the body of a successful response. */
type Post = (path: string, type: string, body: Buffer) => Promise<Readable>;

interface Update {
  readonly messages?: readonly { readonly text: string }[];
  readonly chunks?: { readonly texts?: readonly string[] };
  readonly error?: { readonly message: string };
}

/** Chromium's flow-control windows. */
const windowBytes = { stream: 6 * 2 ** 20, connection: 15 * 2 ** 20 };

export async function openPage(post: Post, visit: Visit): Promise<void> {
  await text(await post('/rustmq.client.AuthService/WhoAmI', 'application/json', Buffer.from('{}')));
  await watch(post, visit);
}

/** Resolves with the feed's first update. */
export async function watch(post: Post, { feed, onMessage }: Visit): Promise<void> {
  const body = envelope({ feeds: [feed], asText: true, continueOnError: true });
  const response = await post('/fleetmq.v1.MessageService/Watch', streamType, body);
  const started = Promise.withResolvers<void>();
  const read = envelopeReader((json) => {
    const { updates = [], error } = JSON.parse(json) as { updates?: Update[]; error?: Update['error'] };
    assert.ifError(error);
    for (const update of updates) {
      assert.ifError(update.error);
      for (const message of update.messages ?? []) onMessage(message.text);
      for (const chunk of update.chunks?.texts ?? []) onMessage(chunk);
      started.resolve();
    }
  });
  response.on('data', read);
  response.on('close', () => assert.fail("a visitor's stream has ended"));
  await started.promise;
}

export function overHttp2(visit: Visit): Post {
  const { url, secureContext } = visit;
  const session = connect(url, { secureContext, settings: { initialWindowSize: windowBytes.stream } });
  session.once('connect', () => session.setLocalWindowSize(windowBytes.connection));
  return async (path, type, body) => {
    const stream = session.request({ ':method': 'POST', ':path': path, ...headersOf(visit, type, body) });
    const [headers] = await once(stream.end(body), 'response');
    assert.equal(headers[':status'], 200, `${path} failed`);
    return stream;
  };
}

export function overHttp1(visit: Visit): Post {
  const agent = agentFor(visit);
  return async (path, type, body) => {
    const call = request(visit.url + path, { agent, method: 'POST', headers: headersOf(visit, type, body) });
    const [response] = await once(call.end(body), 'response');
    assert.equal(response.statusCode, 200, `${path} failed`);
    return response;
  };
}

function headersOf({ token }: Visit, type: string, body: Buffer): Record<string, string> {
  return {
    'content-type': type,
    'content-length': String(body.length),
    'connect-protocol-version': '1',
    'accept-encoding': 'gzip, deflate, br, zstd',
    origin: pageOrigin,
    authorization: `Bearer ${token}`,
  };
}
