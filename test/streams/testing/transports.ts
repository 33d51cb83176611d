/**
 * A client for each transport that serves streams. They keep only the marks that they have seen, because the memory of a
 * library's client would count as the server's.
 */
import * as http from 'node:http';
import * as http2 from 'node:http2';
import * as https from 'node:https';
import { create, fromBinary, fromJsonString, toBinary, toJsonString } from '@bufbuild/protobuf';
import { Code } from '@connectrpc/connect';
import { encodeEnvelope } from '@connectrpc/connect/protocol';
import { codeFromString } from '@connectrpc/connect/protocol-connect';
import { FeedUpdateSchema } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { statusOf } from '@fleetmq/shared';

const grpcStatus = (status) => Code[Number(status)] ?? 'OK';
const binary = {
  encode: (schema, message) => toBinary(schema, message),
  decode: (schema, bytes) => fromBinary(schema, bytes),
};
const json = {
  encode: (schema, message) => Buffer.from(toJsonString(schema, message)),
  decode: (schema, bytes) => fromJsonString(schema, String(bytes)),
};
const connectStatus = (text) => Code[codeFromString(JSON.parse(text).error?.code ?? '')] ?? 'OK';
const webStatus = (text) => grpcStatus(/grpc-status: (\d+)/.exec(text)[1]);

const formats = [
  { name: 'gRPC', type: 'application/grpc', ...binary, versions: [2] },
  { name: 'gRPC-Web', type: 'application/grpc-web+proto', ...binary, statusIn: webStatus },
  { name: 'gRPC-Web in base64', type: 'application/grpc-web-text', ...binary, statusIn: webStatus, isBase64: true },
  { name: 'Connect', type: 'application/connect+proto', ...binary, statusIn: connectStatus },
  { name: 'Connect in JSON', type: 'application/connect+json', ...json, statusIn: connectStatus },
  { name: 'server-sent events', isEvents: true },
];

export const transports = formats.flatMap(({ versions = [1, 2], name, ...format }) =>
  versions.map((version) => ({ ...format, version, name: `${name} over HTTP/${version === 1 ? '1.1' : '2'}` })),
);

/** Only HTTP/2 can stream in both directions, and only Watch has server-sent events. */
export function serves(transport, { method, query }): boolean {
  if (transport.isEvents) return query !== undefined;
  return method.methodKind !== 'bidi_streaming' || transport.version === 2;
}

/** Returns a text that `Stream.marks` reports when a response contains it. */
export const markOf = (name: string): string => `mark(${name})`;

export class Stream implements Disposable {
  readonly marks = new Set<string>();
  responses = 0;
  /** The name of the Connect code or `OK`, or `cut` if the stream has ended without a status. */
  status: string | undefined;
  readonly #transport;
  readonly #method;
  readonly #request;
  readonly #close: () => void;
  #unread = Buffer.alloc(0);
  #unreadText = '';
  #isRefused = false;

  /** `query` is used by server-sent events, and the requests are sent with `send` and `end`. */
  constructor(transport, method, { url, ca, token, query }) {
    this.#transport = transport;
    this.#method = method;
    const { isEvents, type, version } = transport;
    const path = `/${method.parent.typeName}/${method.name}${isEvents ? `?${new URLSearchParams(query)}` : ''}`;
    const verb = isEvents ? 'GET' : 'POST';
    const headers = {
      authorization: `Bearer ${token}`,
      ...(!isEvents && { 'content-type': type, 'connect-protocol-version': '1', te: 'trailers' }),
    };
    if (version === 2) {
      const session = http2.connect(url, { ca }).on('error', () => undefined);
      this.#request = session.request({ ':method': verb, ':path': path, ...headers });
      this.#request.on('response', (head) => this.#read(head[':status'], head, this.#request));
      this.#request.on('trailers', (trailers) => this.#readTrailers(trailers));
      this.#request.on('close', () => this.#finish());
      this.#close = () => session.destroy();
    } else {
      const options = { method: verb, ca, agent: false, headers: { ...headers, 'accept-encoding': 'gzip' } };
      this.#request = (url.startsWith('https:') ? https : http).request(url + path, options);
      this.#request.on('response', (response) => this.#read(response.statusCode, response.headers, response));
      this.#request.on('close', () => setImmediate(() => this.#finish()));
      this.#close = () => this.#request.destroy();
    }
    this.#request.on('error', () => undefined);
  }

  /** The client's port of the stream's connection. */
  get localPort(): number {
    return (this.#request.session ?? this.#request).socket.localPort;
  }

  send(request): void {
    const { isEvents, isBase64, encode } = this.#transport;
    if (isEvents || this.status !== undefined) return;
    const frame = Buffer.from(encodeEnvelope(0, encode(this.#method.input, create(this.#method.input, request))));
    this.#request.write(isBase64 ? frame.toString('base64') : frame);
  }

  end(): void {
    this.#request.end();
  }

  [Symbol.dispose](): void {
    this.#close();
  }

  #read(status: number, headers, body): void {
    this.#isRefused = status !== 200;
    this.#readTrailers(headers);
    body.on('error', () => undefined);
    // A compressed stream would be stuck in the proxy, which the missing responses show.
    if (headers['content-encoding'] !== undefined) return;
    body.on('data', (chunk) => (this.#transport.isEvents ? this.#readEvents(chunk) : this.#readFrames(chunk)));
  }

  #readTrailers(trailers): void {
    if ('grpc-status' in trailers) this.status ??= grpcStatus(trailers['grpc-status']);
  }

  #readFrames(chunk: Buffer): void {
    const { isBase64, statusIn, decode } = this.#transport;
    let bytes = Buffer.concat([this.#unread, ...(isBase64 ? this.#fromBase64(chunk) : [chunk])]);
    while (bytes.length >= 5 && bytes.length >= 5 + bytes.readUInt32BE(1)) {
      const message = bytes.subarray(5, 5 + bytes.readUInt32BE(1));
      if (bytes[0] === 0) this.#take(this.#method.output, decode(this.#method.output, message));
      else this.status ??= statusIn(String(message));
      bytes = bytes.subarray(5 + message.length);
    }
    this.#unread = bytes.length === 0 ? Buffer.alloc(0) : bytes;
  }

  #fromBase64(chunk: Buffer): Buffer[] {
    const text = this.#unreadText + chunk;
    const whole = text.length - (text.length % 4);
    this.#unreadText = text.slice(whole);
    return (text.slice(0, whole).match(/[^=]+=*/g) ?? []).map((part) => Buffer.from(part, 'base64'));
  }

  #readEvents(chunk: Buffer): void {
    const events = (this.#unreadText + chunk).split('\n\n');
    this.#unreadText = events.pop();
    for (const event of events) {
      const data = event.slice(event.indexOf('data: ') + 'data: '.length);
      if (event.includes('event: failure\n')) this.status ??= Code[statusOf(JSON.parse(data).code)];
      else this.#take(FeedUpdateSchema, fromJsonString(FeedUpdateSchema, data));
    }
  }

  #take(schema, response): void {
    this.responses++;
    const text = Buffer.from(toBinary(schema, response)).toString('latin1');
    // A match is a view of the whole text, and would keep it in memory.
    for (const [, name] of text.matchAll(/mark\((\w+)\)/g)) this.marks.add(String(Buffer.from(name)));
  }

  #finish(): void {
    if (this.#isRefused && this.#transport.isEvents) this.status ??= Code[statusOf(JSON.parse(this.#unreadText).code)];
    this.status ??= 'cut';
  }
}
