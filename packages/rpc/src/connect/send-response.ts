/**
 * Writes the response of a Connect handler to Node. It must never end a request that the client is still sending, because
 * `unread-body.ts` discards the rest. Connect's own `universalResponseToNodeResponse` resets such an HTTP/2 stream, and over
 * HTTP/1.1 it delays the response until more of the body has arrived and then closes the connection.
 */
import type { ServerResponse } from 'node:http';
import type { Writable } from 'node:stream';
import type { UniversalServerResponse } from '@connectrpc/connect/protocol';
import type { NodeHandler } from '../server/rpc-server-limits.ts';

type Response = Parameters<NodeHandler>[1];

/** Rejects if the body fails or the client has gone. */
export async function sendResponse(answer: UniversalServerResponse, response: Response): Promise<void> {
  const chunks = answer.body?.[Symbol.asyncIterator]();
  // Node reports a failed write as an event too, which would be an uncaught exception.
  (response as Writable).on('error', () => undefined);
  try {
    // A handler can set headers until it produces its first chunk.
    let chunk = await chunks?.next();
    (response as ServerResponse).writeHead(answer.status, Object.fromEntries(answer.header ?? []));
    while (chunk !== undefined && chunk.done !== true) {
      await write(response, chunk.value);
      chunk = await chunks?.next();
    }
    if (answer.trailer !== undefined) response.addTrailers(Object.fromEntries(answer.trailer));
    response.end();
  } catch (error) {
    chunks?.throw?.(error).catch(() => undefined);
    throw error;
  } finally {
    chunks?.return?.().catch(() => undefined);
  }
}

/** Resolves when the response can take another chunk. */
function write(response: Writable, chunk: Uint8Array): Promise<void> {
  return new Promise((resolve, reject) => {
    const hasRoom = response.write(chunk, (error) => (error ? reject(error) : resolve()));
    if (hasRoom) resolve();
  });
}
