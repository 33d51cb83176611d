/**
 * Refuses a request that ends inside a frame with INVALID_ARGUMENT, as the lane does. Connect would return INTERNAL, which
 * blames the server. This only counts bytes and limits sizes, and leaves every other check of the frames to Connect.
 */
import { Code, ConnectError } from '@connectrpc/connect';
import type { UniversalHandler, UniversalHandlerFn } from '@connectrpc/connect/protocol';
import { checkRequestSize, withSizeCheck } from './oversized-request.ts';

/** One byte of flags, and four of length. */
const headerBytes = 5;

export function withTruncationCheck(handler: UniversalHandler, readMaxBytes: number): UniversalHandler {
  const serve: UniversalHandlerFn = (request) => {
    const isFramed = /^application\/(grpc|connect\+)/i.test(request.header.get('content-type') ?? '');
    if (!isFramed) return handler(withSizeCheck(request, readMaxBytes));
    return handler({ ...request, body: checked(request.body as AsyncIterable<Uint8Array>, readMaxBytes) });
  };
  return Object.assign(serve, handler);
}

async function* checked(body: AsyncIterable<Uint8Array>, readMaxBytes: number): AsyncIterable<Uint8Array> {
  const header: number[] = [];
  // The position of the next header byte, relative to the current chunk.
  let position = 0;
  for await (const chunk of body) {
    while (position < chunk.length) {
      header.push(chunk[position] as number);
      position += 1;
      if (header.length < headerBytes) continue;
      const length = Buffer.from(header.splice(0)).readUInt32BE(1);
      // The messages before an oversized one are still served.
      if (length > readMaxBytes) yield chunk.subarray(0, position - 1);
      checkRequestSize(length, readMaxBytes);
      position += length;
    }
    position -= chunk.length;
    yield chunk;
  }
  if (header.length > 0 || position > 0) {
    throw new ConnectError('protocol error: incomplete envelope', Code.InvalidArgument);
  }
}
