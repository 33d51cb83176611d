/**
 * Frees received data immediately instead of leaving it to the garbage collector. At hundreds of megabytes per second,
 * collection costs more CPU time than everything else that a broker does with a record.
 *
 * Node reads a socket into slabs of up to 64 KiB, one per read, and HTTP/2 delivers the payloads of DATA frames as views of a
 * slab, possibly to several streams. A slab can be freed only when no part of it is in use. Each stream therefore reports the
 * chunks it has finished with, and a slab is freed when those are provably all of its data: only a frame header (9 bytes)
 * precedes or separates them, and nothing follows the last one. Another stream's data would need 9 more bytes for its own
 * header. Any slab without this proof is left to the collector.
 * There is a second reason why nothing may follow the last chunk: while HTTP/2 waits for a write, it keeps the rest of a slab
 * to parse later. It never rereads what it has delivered.
 * Source: Http2Session::OnStreamRead, ConsumeHTTP2Data and OnDataChunkReceived in Node's src/node_http2.cc; RFC 9113, 4.1.
 */
// Jest's jsdom environment removes the global.
import { setImmediate } from 'node:timers';
import { isTestedNode } from '../tested-node.ts';

/** The released parts of a slab. */
interface Slab {
  start: number;
  end: number;
  bytes: number;
  chunks: number;
}

const frameHeaderLength = 9;

const slabs = new WeakMap<ArrayBufferLike, Slab>();
/** These are freed in the next event-loop turn, because code on the current stack may still be reading them. */
let spent: ArrayBuffer[] = [];

/**
 * Declares that a chunk will never be read again. Call it at most once per chunk that an HTTP/2 stream has delivered, and
 * never for any other memory. It is undefined on the plain path.
 */
export const letGoOfChunk: ((chunk: Uint8Array) => void) | undefined = isTestedNode ? letGo : undefined;

function letGo({ buffer, byteOffset, length }: Uint8Array): void {
  const slab = slabs.get(buffer) ?? { start: byteOffset, end: 0, bytes: 0, chunks: 0 };
  if (slab.chunks === 0) slabs.set(buffer, slab);
  slab.start = Math.min(slab.start, byteOffset);
  slab.end = Math.max(slab.end, byteOffset + length);
  slab.bytes += length;
  slab.chunks++;
  if (!isAllData(slab, buffer.byteLength)) return;
  if (spent.length === 0) setImmediate(giveBack);
  spent.push(buffer as ArrayBuffer);
}

function isAllData({ start, end, bytes, chunks }: Slab, length: number): boolean {
  return start <= frameHeaderLength && end === length && end - start === bytes + frameHeaderLength * (chunks - 1);
}

function giveBack(): void {
  const buffers = spent;
  spent = [];
  for (const buffer of buffers) buffer.transfer(0);
}
