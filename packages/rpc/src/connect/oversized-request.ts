/**
 * Refuses a request that is too large just before Connect would, with the same status, because Connect's message names an
 * option of the library. truncated-request.ts does this for framed requests.
 */
import { Code, ConnectError } from '@connectrpc/connect';
import type { UniversalServerRequest } from '@connectrpc/connect/protocol';

export function checkRequestSize(bytes: number, bytesMax: number): void {
  if (bytes <= bytesMax) return;
  // Released clients need the words "larger than max" to know that a retry is useless (`errorNameOfStatus`).
  const text = `the request is larger than maximum allowed (${bytesMax} bytes; see limits.message-bytes on a gateway)`;
  throw new ConnectError(`${text}: send smaller requests`, Code.ResourceExhausted);
}

/** For a request whose whole body is one message. */
export function withSizeCheck(request: UniversalServerRequest, bytesMax: number): UniversalServerRequest {
  const declared = request.header.get('content-length');
  const isStreamed = Symbol.asyncIterator in Object(request.body);
  if (!isStreamed || (declared !== null && Number(declared) <= bytesMax)) return request;
  // Connect would check this header before it reads the body.
  request.header.delete('content-length');
  return { ...request, body: counted(request.body as AsyncIterable<Uint8Array>, Number(declared), bytesMax) };
}

async function* counted(
  body: AsyncIterable<Uint8Array>,
  declared: number,
  bytesMax: number,
): AsyncIterable<Uint8Array> {
  checkRequestSize(declared, bytesMax);
  let bytes = 0;
  for await (const chunk of body) {
    bytes += chunk.length;
    checkRequestSize(bytes, bytesMax);
    yield chunk;
  }
}
