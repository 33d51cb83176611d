/**
 * Validates the request headers that callers set, and converts response headers for generated clients. A header that
 * could inject another one, or that belongs to HTTP/2, gRPC or the transport, is refused before it reaches Node.
 */
import type { IncomingHttpHeaders } from 'node:http2';
import { DomainError } from '@fleetmq/shared';
import { headersTooLarge } from './status.ts';

const headerName = /^[a-z0-9_.-]+$/;
const headerValue = /^[\t\x20-\x7e]*$/;

/** Headers that belong to HTTP/2, to gRPC or to the transport. */
const reservedHeaders = new Set([
  'connection',
  'host',
  'http2-settings',
  'keep-alive',
  'proxy-connection',
  'te',
  'transfer-encoding',
  'upgrade',
  'content-length',
  'content-type',
  'grpc-encoding',
  'grpc-timeout',
  'user-agent',
]);

/** Rejects invalid headers up front, because Node writes values unchecked, and throws only later for some names. */
export function pushHeaders(target: string[], headers: Readonly<Record<string, string>>): void {
  for (const [name, value] of Object.entries(headers)) {
    if (!headerName.test(name) || reservedHeaders.has(name) || !headerValue.test(value)) {
      throw new DomainError('INVALID_REQUEST', `header ${JSON.stringify(name)}, or its value, is not allowed`);
    }
    target.push(name, value);
  }
}

/** The size of a flat list of names and values, with 32 bytes more per field (RFC 9113, section 6.5.2). */
export function headerBytes(headers: readonly string[]): number {
  let bytes = headers.length * 16;
  for (const text of headers) bytes += text.length;
  return bytes;
}

export function headerSizeError(headers: readonly string[], bytesMax: number): DomainError | undefined {
  const bytes = headerBytes(headers);
  return bytes > bytesMax ? headersTooLarge(`${bytes} bytes, limit ${bytesMax}`) : undefined;
}

/** Converts any form of web headers to a plain object. */
export function plainHeaders(header: HeadersInit | undefined): Record<string, string> | undefined {
  return header === undefined ? undefined : Object.fromEntries(new Headers(header));
}

/** Converts to web headers, omitting HTTP/2's pseudo-headers. */
export function webHeaders(headers: IncomingHttpHeaders): Headers {
  const web = new Headers();
  for (const [name, value] of Object.entries(headers)) {
    if (value !== undefined && !name.startsWith(':')) web.set(name, Array.isArray(value) ? value.join(', ') : value);
  }
  return web;
}
