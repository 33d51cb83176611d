/**
 * Starts calls that a test can interrupt at any moment, over stock grpc-js or over HTTP/1.1. Each call has `cancel`,
 * `halfClose`, and `ended`, which resolves with the name of the status that the server sent, if it sent one.
 */
import { once } from 'node:events';
import { request as httpRequest } from 'node:http';
import { connect, createServer } from 'node:net';
import { Client, credentials, Metadata, status } from '@grpc/grpc-js';

const unchanged = (bytes) => bytes;

/** On the wire, every kind of gRPC call is a stream in both directions. */
export function grpcCaller(url) {
  const options = { 'grpc.use_local_subchannel_pool': 1, 'grpc.enable_http_proxy': 0 };
  const client = new Client(new URL(url).host, credentials.createInsecure(), options);
  const start = ({ path, requestStream }, messages, { timeoutMs, headers = {}, isUnfinished } = {}) => {
    const metadata = Metadata.fromHttp2Headers(headers);
    const deadline = timeoutMs && { deadline: Date.now() + timeoutMs };
    const stream = client.makeBidiStreamRequest(path, unchanged, unchanged, metadata, { ...deadline });
    const responses = [];
    stream.on('data', (bytes) => responses.push(bytes));
    stream.on('error', () => undefined);
    for (const message of isUnfinished ? [] : messages) stream.write(Buffer.from(message));
    if (!requestStream && !isUnfinished) stream.end();
    return {
      responses,
      stream,
      cancel: () => stream.cancel(),
      halfClose: () => stream.end(),
      ended: new Promise((resolve) => stream.on('status', ({ code }) => resolve(status[code]))),
    };
  };
  return { start, [Symbol.dispose]: () => client.close() };
}

/** `protocol` is "grpc-web" or "connect". */
export function http1Caller(url, protocol) {
  const start = ({ path, requestStream, responseStream }, messages, { timeoutMs, headers, isUnfinished } = {}) => {
    const isFramed = protocol === 'grpc-web' || requestStream || responseStream;
    const body = Buffer.concat(isFramed ? messages.map(framed) : messages);
    const timeout = protocol === 'connect' ? { 'connect-timeout-ms': timeoutMs } : { 'grpc-timeout': `${timeoutMs}m` };
    const request = httpRequest(`${url}${path}`, {
      method: 'POST',
      agent: false,
      headers: {
        'content-type': isFramed ? `application/${protocol}+proto` : 'application/proto',
        'content-length': body.length,
        'connect-protocol-version': '1',
        ...(timeoutMs && timeout),
        ...headers,
      },
    });
    const chunks = [];
    request.on('error', () => undefined);
    request.on('response', (response) => {
      response.on('data', (chunk) => chunks.push(chunk));
      response.on('error', () => undefined);
    });
    if (isUnfinished) request.write(body.subarray(0, -1));
    else request.end(body);
    return {
      cancel: () => request.destroy(),
      halfClose: () => request.socket?.end(),
      ended: new Promise((resolve) => request.on('close', () => resolve(statusIn(String(Buffer.concat(chunks)))))),
    };
  };
  return { start, [Symbol.dispose]: () => undefined };
}

function framed(message) {
  const header = Buffer.alloc(5);
  header.writeUInt32BE(message.length, 1);
  return Buffer.concat([header, message]);
}

function statusIn(body) {
  return status[/grpc-status: ?(\d+)/.exec(body)?.[1]] ?? /"code":"(\w+)"/.exec(body)?.[1].toUpperCase();
}

/** Forwards TCP connections to `url`, because grpc-js cannot close a connection that has calls. */
export async function startRelay(url) {
  const { hostname, port } = new URL(url);
  const upstreams = [];
  const server = createServer((socket) => {
    const upstream = connect(Number(port), hostname);
    upstreams.push(upstream);
    socket.on('error', () => undefined);
    upstream.on('error', () => undefined);
    upstream.on('close', () => socket.destroy());
    socket.pipe(upstream);
    upstream.pipe(socket);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `http://127.0.0.1:${server.address().port}`,
    /** `method` is the socket's `destroy` or `resetAndDestroy`. It also refuses further connections. */
    cut(method) {
      server.close();
      for (const upstream of upstreams) if (!upstream.destroyed) upstream[method]();
    },
    [Symbol.dispose]: () => void server.close(),
  };
}
