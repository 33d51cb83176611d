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
/** Node sends a flat list without copying it first, but accepts one only since 24.7. The test kit runs on the user's Node. */
const okHeadersToSend = /^24\.[0-6]\./.test(process.versions.node)
  ? okHeaders
  : Object.entries(okHeaders).flatMap(([name, value]) => [name, String(value)]);
export const okTrailers: OutgoingHttpHeaders = { 'grpc-status': '0' };
// `sendDate` is an option of Node that its types lack: gRPC has no use for the header, and it costs bytes in each answer.
const withTrailers = { waitForTrailers: true, sendDate: false } as ServerStreamResponseOptions;
const withoutBody = { endStream: true, sendDate: false } as ServerStreamResponseOptions;

/** Messages may follow, then the stream asks for its trailers (`wantTrailers`). */
export function sendHeaders(stream: ServerHttp2Stream): void {
  stream.respond(okHeadersToSend, withTrailers);
}

/** The status behind the messages. */
export function sendTrailers(stream: ServerHttp2Stream, trailers: OutgoingHttpHeaders): void {
  stream.sendTrailers(trailers);
  releaseRequest(stream);
}

/** An answer that is nothing but a status ("Trailers-Only"). */
export function sendOnlyTrailers(stream: ServerHttp2Stream, trailers: OutgoingHttpHeaders): void {
  stream.respond({ ...okHeaders, ...trailers }, withoutBody);
  releaseRequest(stream);
}

/** The answer is complete before the request is: tell the caller to stop sending (RFC 9113, section 8.1). */
function releaseRequest(stream: ServerHttp2Stream): void {
  if (stream.readableEnded) return;
  setImmediate(() => stream.close(constants.NGHTTP2_NO_ERROR));
}
