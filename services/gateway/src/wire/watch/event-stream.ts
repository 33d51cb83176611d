/** Converts between Watch and server-sent events (https://html.spec.whatwg.org/multipage/server-sent-events.html). */

import { create, toBinary } from '@bufbuild/protobuf';
import { WatchRequestSchema } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { DomainError, excerpt } from '@fleetmq/shared';
import { invalid } from '../../domain/messages/publish.ts';
import type { WatchResponse } from './watch-response.ts';

/** The ID of a feed's last event. A browser reconnects with it, and must then be told to stop. */
export const endedId = 'ended';
/** The ID of the failure of a feed whose records are gone. A browser reconnects with it, and must then get an error status. */
const expiredId = 'expired';

/** A comment. It has no blank line after it, which some clients would report as an event without data. */
export const heartbeat: Uint8Array = Buffer.from(':\n');

const lists = ['keys', 'key_prefixes'];
/** Clients that cannot send `Last-Event-ID`, such as event-source-polyfill, use the first. */
const idNames = ['lastEventId', 'cursor'];
const jobNames = ['ref', 'job_id', 'chunks', 'compact'];
const names = ['topic', ...lists, 'all_keys', 'room', ...jobNames, ...idNames, 'last', 'client_id', 'heartbeats'];

/** Returns where the client wants to continue, or an empty string. */
export function lastEventIdOf(query: URLSearchParams, header: string | undefined): string {
  return [header, ...idNames.map((name) => query.get(name))].find(Boolean) ?? '';
}

/** Returns the encoded WatchRequest for a URL's query. It cannot enter a room, because a GET must change nothing. Throws a DomainError. */
export function readEventQuery(query: URLSearchParams, cursor: string): Uint8Array {
  for (const name of query.keys()) {
    if (!names.includes(name)) throw invalid(`unknown parameter "${excerpt(name)}": expected ${names.join(', ')}`);
    if (!lists.includes(name) && query.getAll(name).length > 1) throw invalid(`the parameter ${name} is given twice`);
  }
  if (cursor === expiredId)
    throw new DomainError('OFFSET_OUT_OF_RANGE', 'records after the last event are gone: start again without its ID');
  const text = (name: string, pattern = /(?:)/, expected = ''): string => {
    const value = query.get(name);
    if (value === null || pattern.test(value)) return value ?? '';
    throw invalid(`${name} is "${excerpt(value)}", expected ${expected}`);
  };
  const flag = (name: string): boolean => text(name, /^(true|false)$/, 'true or false') === 'true';
  flag('heartbeats');
  const isJob = jobNames.some((name) => query.has(name));
  const feed = {
    topic: text('topic'),
    keys: query.getAll('keys'),
    keyPrefixes: query.getAll('key_prefixes'),
    allKeys: flag('all_keys'),
    ...(query.has('room') && { room: { name: text('room') } }),
    ...(isJob && {
      job: { ref: text('ref'), jobId: text('job_id'), chunks: flag('chunks'), compact: flag('compact') },
    }),
    cursor,
    last: Number(text('last', /^\d{1,9}$/, 'a whole number')),
  };
  return toBinary(
    WatchRequestSchema,
    create(WatchRequestSchema, { feeds: [feed], asText: true, clientId: text('client_id') }),
  );
}

export function eventIdOf({ update }: WatchResponse, lastId: string): string {
  return update.hasOutcome ? endedId : update.cursor || lastId;
}

export function encodeEvent(response: WatchResponse, id: string): Uint8Array[] {
  return response.jsonWithin(`${idLine(id)}data: `, '\n\n');
}

/** For a client that watches for silence, and cannot see comments. */
export function encodeHeartbeatEvent(lastId: string): Uint8Array {
  return Buffer.from(`${idLine(lastId)}event: heartbeat\ndata: {}\n\n`);
}

/** Its type is not `error`, which a browser uses for a lost connection. */
export function encodeFailureEvent(error: DomainError, lastId: string, retryMs: number): Uint8Array {
  const { code, message, retriable } = error;
  const data = JSON.stringify({ code, message, retriable });
  const id = code === 'OFFSET_OUT_OF_RANGE' ? expiredId : lastId;
  return Buffer.from(`${idLine(id)}event: failure\nretry: ${Math.ceil(retryMs)}\ndata: ${data}\n\n`);
}

/** The ID may be the client's own text, which must not add lines to the stream. No cursor has such a character. */
function idLine(id: string): string {
  return `id: ${/[\r\n\0]/.test(id) ? '' : id}\n`;
}
