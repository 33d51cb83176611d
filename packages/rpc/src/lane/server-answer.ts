/**
 * Sends what surrounds the messages of a lane response: the headers, the status, and the reset that tells a client to stop
 * sending. Every call pays for these, so each uses Node's cheapest form. It works on streams and knows nothing about calls.
 */
import {
  constants,
  type OutgoingHttpHeaders,
  type ServerHttp2Stream,
  type ServerStreamResponseOptions,
} from 'node:http2';

const okHeaders: OutgoingHttpHeaders = {
  ':status': 200,
  'content-type': 'application/grpc+proto',
  'grpc-accept-encoding': 'gzip',
};
/** Node sends a flat list without copying it first. */
const okHeadersToSend = Object.entries(okHeaders).flatMap(([name, value]) => [name, String(value)]);
export const okTrailers: OutgoingHttpHeaders = { 'grpc-status': '0' };
// Node's types lack its `sendDate` option. gRPC does not use the Date header, which would add bytes to every response.
const withTrailers = { waitForTrailers: true, sendDate: false } as ServerStreamResponseOptions;
const withoutBody = { endStream: true, sendDate: false } as ServerStreamResponseOptions;

/** Sends the response headers. After any messages, the stream emits `wantTrailers`. */
export function sendHeaders(stream: ServerHttp2Stream): void {
  stream.respond(okHeadersToSend, withTrailers);
}

/** Sends the status after the messages. */
export function sendTrailers(stream: ServerHttp2Stream, trailers: OutgoingHttpHeaders): void {
  stream.sendTrailers(trailers);
  releaseRequest(stream);
}

/** Sends a response that consists only of a status ("Trailers-Only"). */
export function sendOnlyTrailers(stream: ServerHttp2Stream, trailers: OutgoingHttpHeaders): void {
  stream.respond({ ...okHeaders, ...trailers }, withoutBody);
  releaseRequest(stream);
}

/** If the response ends before the request, this asks the client to stop sending (RFC 9113, section 8.1). */
function releaseRequest(stream: ServerHttp2Stream): void {
  if (stream.readableEnded) return;
  setImmediate(() => stream.close(constants.NGHTTP2_NO_ERROR));
}
