/**
 * Reads a response's body into one buffer, which can be transferred to another thread. Node's HTTP parser copies each
 * piece into a new buffer, which is freed at once, because the garbage collector would take much more time.
 */
import type { IncomingMessage } from 'node:http';
import { finished } from 'node:stream/promises';

export async function readBody(body: IncomingMessage, isTestedNode: boolean): Promise<Uint8Array<ArrayBuffer>> {
  const { headers } = body;
  if (body.complete || headers['content-length'] === undefined) return joinPieces(await body.toArray());
  const bytes = new Uint8Array(Buffer.allocUnsafeSlow(Number(headers['content-length'])).buffer);
  let filled = 0;
  body.on('data', (piece: Buffer<ArrayBuffer>) => {
    bytes.set(piece, filled);
    filled += piece.length;
    if (isTestedNode) free(piece);
  });
  await finished(body);
  return bytes.subarray(0, filled);
}

/** A part of a larger buffer, such as Node's pool, is left to the garbage collector. */
function free({ buffer, length }: Buffer<ArrayBuffer>): void {
  if (length > 0 && length === buffer.byteLength) buffer.transfer(0);
}

/** Unlike `Buffer.concat`, this never uses Node's shared pool, so the result can be transferred to another thread. */
export function joinPieces(pieces: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(pieces.reduce((sum, { length }) => sum + length, 0));
  let filled = 0;
  for (const piece of pieces) {
    bytes.set(piece, filled);
    filled += piece.length;
  }
  return bytes;
}
