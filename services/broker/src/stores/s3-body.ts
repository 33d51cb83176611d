/**
 * Reads a response's body into one buffer, which can be transferred to another thread. Node's HTTP parser copies each
 * piece into a new buffer, which is freed at once, because the garbage collector would take much more time.
 */
import type { IncomingMessage } from 'node:http';
import { finished } from 'node:stream/promises';
import { isTestedNode } from '@fleetmq/rpc/internal';
import { joinPieces } from './s3-store.ts';

export async function readBody(body: IncomingMessage): Promise<Uint8Array<ArrayBuffer>> {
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
