/**
 * Frames requests and responses: a 4-byte size, a header and a message. Both directions are here, because tests and the
 * simulator act as clients.
 */
import { DomainError, viewOf } from '@fleetmq/shared';
import { ApiVersions, apis } from '../gen/messages.ts';
import { Decoder } from './decode.ts';
import { Encoder } from './encode.ts';
import type { RequestBudget } from './request-budget.ts';
import type { Api, Init, Message } from './schema.ts';

export const sizeBytes = 4;
/** A request header with the longest client ID, without its tagged fields. */
export const headerBytesMax = 32_777;

export interface RequestHeader {
  readonly apiKey: number;
  readonly version: number;
  readonly correlationId: number;
  readonly clientId: string | null;
}

export interface Request<Body = unknown> extends RequestHeader {
  readonly api: Api;
  /** Undefined for an ApiVersions request of a later version, which cannot be decoded but must get a response. */
  readonly body: Body | undefined;
}

/** The client ID never has a compact length, so that any server can read it. */
const requestHeader: Message<RequestHeader> = {
  flexibleSince: Number.POSITIVE_INFINITY,
  fields: [
    { name: 'apiKey', type: 'int16' },
    { name: 'version', type: 'int16' },
    { name: 'correlationId', type: 'int32' },
    { name: 'clientId', type: 'string', nullableSince: 0 },
  ],
};

const responseHeader: Message<{ readonly correlationId: number }> = {
  flexibleSince: 1,
  fields: [{ name: 'correlationId', type: 'int32' }],
};

const apisByKey: ReadonlyMap<number, Api> = new Map(Object.values(apis).map((api) => [api.key, api]));

/**
 * Decodes a request without its size. Throws INVALID_REQUEST if it is malformed, and UNSUPPORTED_VERSION for an API or
 * version that is not served.
 */
export function decodeRequest(bytes: Uint8Array, budget?: RequestBudget): Request {
  const decoder = new Decoder(bytes, budget);
  const header = decoder.message(requestHeader, 0);
  const { apiKey, version } = header;
  const api = apiOf(apiKey);
  if (version < api.minVersion || version > api.maxVersion) {
    if (api === ApiVersions) return { ...header, api, version: 0, body: undefined };
    const text = `${api.name} version ${version} is not supported: expected ${api.minVersion} to ${api.maxVersion}`;
    throw new DomainError('UNSUPPORTED_VERSION', text);
  }
  if (version >= api.request.flexibleSince) decoder.skipTags();
  return { ...header, api, body: decoder.message(api.request, version) };
}

/** Decodes the start of a request. Throws like `decodeRequest`. */
export function decodeRequestHeader(bytes: Uint8Array): Omit<Request, 'body'> {
  const header = new Decoder(bytes).message(requestHeader, 0);
  return { ...header, api: apiOf(header.apiKey) };
}

function apiOf(apiKey: number): Api {
  const api = apisByKey.get(apiKey);
  if (api !== undefined) return api;
  throw new DomainError('UNSUPPORTED_VERSION', `Kafka API ${apiKey} is not supported`);
}

/** Returns the pieces of a response, including its size. */
export function encodeResponse<Response>(
  api: Api<unknown, Response>,
  { version, correlationId }: Pick<RequestHeader, 'version' | 'correlationId'>,
  response: Init<Response>,
  budget?: RequestBudget,
): Uint8Array[] {
  const encoder = new Encoder(budget).message(responseHeader, responseHeaderVersion(api, version), { correlationId });
  return withSize(encoder.message(api.response, version, response).finish());
}

/** Returns the pieces of a request, including its size. */
export function encodeRequest<Body>(
  api: Api<Body>,
  header: Omit<RequestHeader, 'apiKey'>,
  body: Init<Body>,
): Uint8Array[] {
  const encoder = new Encoder().message(requestHeader, 0, { ...header, apiKey: api.key });
  if (header.version >= api.request.flexibleSince) encoder.noTags();
  return withSize(encoder.message(api.request, header.version, body).finish());
}

/** Decodes a response without its size. Throws INVALID_REQUEST if it is malformed. */
export function decodeResponse<Response>(
  api: Api<unknown, Response>,
  version: number,
  bytes: Uint8Array,
): { readonly correlationId: number; readonly body: Response } {
  const decoder = new Decoder(bytes);
  const { correlationId } = decoder.message(responseHeader, responseHeaderVersion(api, version));
  return { correlationId, body: decoder.message(api.response, version) };
}

export function withSize(pieces: readonly Uint8Array[]): Uint8Array[] {
  const size = new Uint8Array(sizeBytes);
  viewOf(size).setInt32(
    0,
    pieces.reduce((sum, piece) => sum + piece.length, 0),
  );
  return [size, ...pieces];
}

/** A client reads the ApiVersions response before it knows the server's versions, so that header never changes. */
function responseHeaderVersion(api: Api, version: number): number {
  return api !== ApiVersions && version >= api.response.flexibleSince ? 1 : 0;
}
