/** Converts between Watch and server-sent events (https://html.spec.whatwg.org/multipage/server-sent-events.html). */

import { create, fromBinary, toBinary, toJsonString } from '@bufbuild/protobuf';
import { FeedUpdateSchema, WatchRequestSchema, WatchResponseSchema } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { type DomainError, excerpt } from '@fleetmq/shared';
import { invalid } from '../../domain/messages/publish.ts';

/** The ID of a feed's last event. A browser reconnects with it, and must then be told to stop. */
export const endedId = 'ended';

const lists = ['keys', 'key_prefixes'];
const names = ['topic', ...lists, 'all_keys', 'room', 'ref', 'job_id', 'chunks', 'cursor', 'last', 'client_id'];

/** Returns the encoded WatchRequest for a URL's query. It cannot enter a room, because a GET must change nothing. Throws INVALID_REQUEST. */
export function readEventQuery(query: URLSearchParams, lastEventId: string | undefined): Uint8Array {
  for (const name of query.keys()) {
    if (!names.includes(name)) throw invalid(`unknown parameter "${excerpt(name)}": expected ${names.join(', ')}`);
    if (!lists.includes(name) && query.getAll(name).length > 1) throw invalid(`the parameter ${name} is given twice`);
  }
  const text = (name: string, pattern = /(?:)/, expected = ''): string => {
    const value = query.get(name);
    if (value === null || pattern.test(value)) return value ?? '';
    throw invalid(`${name} is "${excerpt(value)}", expected ${expected}`);
  };
  const flag = (name: string): boolean => text(name, /^(true|false)$/, 'true or false') === 'true';
  const isJob = ['ref', 'job_id', 'chunks'].some((name) => query.has(name));
  const feed = {
    topic: text('topic'),
    keys: query.getAll('keys'),
    keyPrefixes: query.getAll('key_prefixes'),
    allKeys: flag('all_keys'),
    ...(query.has('room') && { room: { name: text('room') } }),
    ...(isJob && { job: { ref: text('ref'), jobId: text('job_id'), chunks: flag('chunks') } }),
    cursor: lastEventId || text('cursor'),
    last: Number(text('last', /^\d{1,9}$/, 'a whole number')),
  };
  return toBinary(
    WatchRequestSchema,
    create(WatchRequestSchema, { feeds: [feed], asText: true, clientId: text('client_id') }),
  );
}

/** Returns the events of an encoded WatchResponse, which are none for a heartbeat. */
export function encodeEvents(response: Uint8Array): string {
  const events = fromBinary(WatchResponseSchema, response).updates.map((update) => {
    const json = toJsonString(FeedUpdateSchema, update, { alwaysEmitImplicit: true });
    return `id: ${update.outcome ? endedId : update.cursor}\ndata: ${json}\n\n`;
  });
  return events.join('');
}

/** Its type is not `error`, which a browser uses for a lost connection. */
export function encodeFailureEvent({ code, message, retriable }: DomainError, retryMs: number): string {
  return `event: failure\nretry: ${Math.ceil(retryMs)}\ndata: ${JSON.stringify({ code, message, retriable })}\n\n`;
}
