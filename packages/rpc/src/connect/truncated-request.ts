/**
 * Refuses a request that ends inside a frame with INVALID_ARGUMENT, as the lane does. Connect would return INTERNAL, which
 * blames the server. This only counts bytes, and leaves every other check of the frames to Connect.
 */
import { Code, ConnectError } from '@connectrpc/connect';
import type { UniversalHandler, UniversalHandlerFn } from '@connectrpc/connect/protocol';

/** One byte of flags, and four of length. */
const headerBytes = 5;

export function withTruncationCheck(handler: UniversalHandler): UniversalHandler {
  const serve: UniversalHandlerFn = (request) => {
    const isFramed = /^application\/(grpc|connect\+)/i.test(request.header.get('content-type') ?? '');
    if (!isFramed) return handler(request);
    return handler({ ...request, body: checked(request.body as AsyncIterable<Uint8Array>) });
  };
  return Object.assign(serve, handler);
}

async function* checked(body: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  const header: number[] = [];
  // The position of the next header byte, relative to the current chunk.
  let position = 0;
  for await (const chunk of body) {
    while (position < chunk.length) {
      header.push(chunk[position] as number);
      position += 1;
      if (header.length === headerBytes) position += Buffer.from(header.splice(0)).readUInt32BE(1);
    }
    position -= chunk.length;
    yield chunk;
  }
  if (header.length > 0 || position > 0) {
    throw new ConnectError('protocol error: incomplete envelope', Code.InvalidArgument);
  }
}
