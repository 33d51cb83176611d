/**
 * A client for each transport, for streams and unary calls. They keep only the marks that they have seen, because the memory of
 * a library's client would count as the server's.
 */
import * as http from 'node:http';
import * as http2 from 'node:http2';
import * as https from 'node:https';
import { gunzipSync } from 'node:zlib';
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
  {
    name: 'Connect',
    type: 'application/connect+proto',
    unaryType: 'application/proto',
    ...binary,
    statusIn: connectStatus,
  },
  {
    name: 'Connect in JSON',
    type: 'application/connect+json',
    unaryType: 'application/json',
    ...json,
    statusIn: connectStatus,
  },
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

/** A reader decides when a response's body is read, and passes its chunks to `take`. */
const readAtOnce = (body, take) => body.on('data', take);

export class Stream implements Disposable {
  readonly marks = new Set<string>();
  responses = 0;
  /** The size of the largest response in protobuf's binary encoding. */
  largestBytes = 0;
  /** How much of the body has been read. */
  bodyBytes = 0;
  /** Unlike `status`, which trailers can set earlier, it shows that nothing more will be read. */
  isClosed = false;
  /** The name of the Connect code or `OK`, or `cut` if the stream has ended without a status. */
  status: string | undefined;
  readonly #transport;
  readonly #method;
  readonly #request;
  readonly #close: () => void;
  readonly #reader;
  readonly #begun = Promise.withResolvers<void>();
  /** Connect sends the messages of a unary call without envelopes. */
  readonly #isBare: boolean;
  #unread: Buffer[] = [];
  #unreadBytes = 0;
  #neededBytes = 5;
  #unreadText = '';
  #isRefused = false;

  /**
   * `query` is used by server-sent events. Pass a call's only request as `request`, or send several with `send` and `end`.
   * The call has a connection of its own, unless it gets an HTTP/2 `session`.
   */
  constructor(transport, method, { url, ca, token, query, request, session, acceptsGzip, reader = readAtOnce }) {
    this.#transport = transport;
    this.#method = method;
    this.#reader = reader;
    const { isEvents, unaryType, version } = transport;
    const isUnary = method.methodKind === 'unary';
    this.#isBare = isUnary && unaryType !== undefined;
    const type = this.#isBare ? unaryType : transport.type;
    const body = request === undefined || isEvents ? undefined : this.#encode(request);
    const path = `/${method.parent.typeName}/${method.name}${isEvents ? `?${new URLSearchParams(query)}` : ''}`;
    const verb = isEvents ? 'GET' : 'POST';
    const headers = {
      ...(token !== undefined && { authorization: `Bearer ${token}` }),
      ...(!isEvents && { 'content-type': type, 'connect-protocol-version': '1', te: 'trailers' }),
      ...(body !== undefined && type !== 'application/grpc' && { 'content-length': body.length }),
      ...(version === 1 && !isUnary && { 'accept-encoding': 'gzip' }),
      ...(acceptsGzip && { 'accept-encoding': 'gzip', 'grpc-accept-encoding': 'gzip' }),
    };
    const finish = () => this.#finish();
    if (version === 2) {
      const connection = session ?? http2.connect(url, { ca }).on('error', () => undefined);
      this.#request = connection.request({ ':method': verb, ':path': path, ...headers });
      this.#request.on('response', (head) => this.#read(head[':status'], head, this.#request));
      this.#request.on('trailers', (trailers) => this.#readTrailers(trailers));
      this.#request.on('close', finish);
      this.#close = () => connection.destroy();
    } else {
      const options = { method: verb, ca, agent: false, headers };
      this.#request = (url.startsWith('https:') ? https : http).request(url + path, options);
      this.#request.on('response', (response) => {
        // A slow reader may still be reading the body when the connection closes.
        this.#request.off('close', finish);
        response.on('close', finish);
        this.#read(response.statusCode, response.headers, response);
      });
      this.#request.on('close', finish);
      this.#close = () => this.#request.destroy();
    }
    this.#request.on('error', () => undefined);
    if (request !== undefined) this.#request.end(body);
  }

  /** Resolves when the response's headers have arrived, or the call has ended without them. */
  get begun(): Promise<void> {
    return this.#begun.promise;
  }

  /** The client's port of the stream's connection. */
  get localPort(): number {
    return (this.#request.session ?? this.#request).socket.localPort;
  }

  send(request): void {
    if (this.#transport.isEvents || this.status !== undefined) return;
    this.#request.write(this.#encode(request));
  }

  end(): void {
    this.#request.end();
  }

  [Symbol.dispose](): void {
    this.#close();
  }

  #encode(request): Buffer {
    const { isBase64, encode } = this.#transport;
    const message = encode(this.#method.input, create(this.#method.input, request));
    const bytes = Buffer.from(this.#isBare ? message : encodeEnvelope(0, message));
    return isBase64 ? Buffer.from(bytes.toString('base64')) : bytes;
  }

  #read(status: number, headers, body): void {
    this.#begun.resolve();
    this.#isRefused = status !== 200;
    this.#readTrailers(headers);
    body.on('error', () => undefined);
    // A compressed stream would be stuck in the proxy, which the missing responses show.
    if (headers['content-encoding'] !== undefined && !this.#isBare) return;
    if (this.#isBare) body.on('end', () => this.#readBare(headers));
    this.#reader(body, (chunk) => {
      this.bodyBytes += chunk.length;
      if (this.#isBare) this.#unread.push(chunk);
      else if (this.#transport.isEvents) this.#readEvents(chunk);
      else this.#readFrames(chunk);
    });
  }

  #readBare(headers): void {
    const body = Buffer.concat(this.#unread.splice(0));
    if (body.length === 0) return;
    try {
      const bytes = headers['content-encoding'] === 'gzip' ? gunzipSync(body) : body;
      if (this.#isRefused) this.status ??= Code[codeFromString(JSON.parse(String(bytes)).code)];
      else this.#take(this.#method.output, this.#transport.decode(this.#method.output, bytes));
      this.status ??= 'OK';
    } catch {
      // Node also ends the body of an HTTP/2 stream that was reset. The call then has no status, and counts as cut.
    }
  }

  #readTrailers(trailers): void {
    if ('grpc-status' in trailers) this.status ??= grpcStatus(trailers['grpc-status']);
  }

  #readFrames(chunk: Buffer): void {
    const { isBase64, statusIn, decode } = this.#transport;
    for (const part of isBase64 ? this.#fromBase64(chunk) : [chunk]) {
      this.#unread.push(part);
      this.#unreadBytes += part.length;
    }
    if (this.#unreadBytes < this.#neededBytes) return;
    let bytes = Buffer.concat(this.#unread);
    while (bytes.length >= 5 && bytes.length >= 5 + bytes.readUInt32BE(1)) {
      const payload = bytes.subarray(5, 5 + bytes.readUInt32BE(1));
      const message = bytes[0] & 1 ? gunzipSync(payload) : payload;
      if (bytes[0] <= 1) this.#take(this.#method.output, decode(this.#method.output, message));
      else this.status ??= statusIn(String(message));
      bytes = bytes.subarray(5 + payload.length);
    }
    this.#unread = bytes.length === 0 ? [] : [bytes];
    this.#unreadBytes = bytes.length;
    this.#neededBytes = bytes.length < 5 ? 5 : 5 + bytes.readUInt32BE(1);
  }

  #fromBase64(chunk: Buffer): Buffer[] {
    const text = this.#unreadText + chunk;
    const whole = text.length - (text.length % 4);
    this.#unreadText = text.slice(whole);
    return (text.slice(0, whole).match(/[^=]+=*/g) ?? []).map((part) => Buffer.from(part, 'base64'));
  }

  #readEvents(chunk: Buffer): void {
    this.#unreadText += chunk;
    if (!chunk.includes('\n')) return;
    const events = this.#unreadText.split('\n\n');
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
    this.largestBytes = Math.max(this.largestBytes, text.length);
    // A match is a view of the whole text, and would keep it in memory.
    for (const [, name] of text.matchAll(/mark\((\w+)\)/g)) this.marks.add(String(Buffer.from(name)));
  }

  #finish(): void {
    if (this.#isRefused && this.#transport.isEvents) this.status ??= Code[statusOf(JSON.parse(this.#unreadText).code)];
    this.status ??= 'cut';
    this.isClosed = true;
    this.#begun.resolve();
  }
}
