/** `CopyPorts.decompressStream` for Node. */
import { createGunzip, createZstdDecompress } from 'node:zlib';
import { corruptBatch } from '@fleetmq/record';
import { compression } from '../batch-layout.ts';

export async function* decompressStream(type: number, bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  const options = { chunkSize: 256 * 1024 };
  const stream = type === compression.gzip ? createGunzip(options) : createZstdDecompress(options);
  try {
    yield* stream.end(bytes);
  } catch (error) {
    throw corruptBatch(`the compressed data is corrupt: ${(error as Error).message}`, error);
  }
}
