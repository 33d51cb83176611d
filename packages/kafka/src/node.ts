/** The transcoding ports for Node, apart from the checksum of FleetMQ's own batches. */
import { createRequire } from 'node:module';
import { promisify } from 'node:util';
import { gunzip, gzip, type ZlibOptions } from 'node:zlib';
import { corruptBatch, overInflationCap } from '@fleetmq/record';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import { tableCrc } from '@fleetmq/shared';
import type { TranscodingPorts } from './batch-layout.ts';

const castagnoliPolynomial = 0x82f63b78;
let crc32c: TranscodingPorts['crc32c'] | undefined;

/** Node 26.8 lacks `zlib.crc32c`, so a slower one in JavaScript replaces an addon that does not load. */
function loadCrc32c(): TranscodingPorts['crc32c'] {
  try {
    return (createRequire(import.meta.url)('@node-rs/crc32') as typeof import('@node-rs/crc32')).crc32c;
  } catch {
    return tableCrc(castagnoliPolynomial);
  }
}

export const nodeTranscoding: Omit<TranscodingPorts, 'checksum'> = {
  codecs: nodeCodecs,
  crc32c(bytes) {
    crc32c ??= loadCrc32c();
    return crc32c(bytes);
  },
  async gunzip(bytes, maxOutputLength) {
    try {
      return await promisify<Uint8Array, ZlibOptions, Buffer>(gunzip)(bytes, { maxOutputLength });
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      if (code === 'ERR_BUFFER_TOO_LARGE') throw overInflationCap('gzip', maxOutputLength);
      throw corruptBatch(`the gzip data is corrupt: ${message}`, error);
    }
  },
  gzip: (bytes) => promisify<Uint8Array, ZlibOptions, Buffer>(gzip)(bytes, { level: 1, chunkSize: 256 * 1024 }),
  allocate(length) {
    const { buffer, byteOffset } = Buffer.allocUnsafe(length);
    return new Uint8Array(buffer, byteOffset, length);
  },
};
