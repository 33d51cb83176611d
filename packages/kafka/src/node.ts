/** The transcoding ports for Node, apart from the checksum of FleetMQ's own batches. */
import { promisify } from 'node:util';
import { gunzip, type ZlibOptions } from 'node:zlib';
import { corruptBatch, overInflationCap } from '@fleetmq/record';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import { crc32c } from '@node-rs/crc32';
import type { TranscodingPorts } from './batch-layout.ts';

export const nodeTranscoding: Omit<TranscodingPorts, 'checksum'> = {
  codecs: nodeCodecs,
  crc32c: (bytes) => crc32c(bytes),
  async gunzip(bytes, maxOutputLength) {
    try {
      return await promisify<Uint8Array, ZlibOptions, Buffer>(gunzip)(bytes, { maxOutputLength });
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      if (code === 'ERR_BUFFER_TOO_LARGE') throw overInflationCap('gzip', maxOutputLength);
      throw corruptBatch(`the gzip data is corrupt: ${message}`, error);
    }
  },
  allocate(length) {
    const { buffer, byteOffset } = Buffer.allocUnsafe(length);
    return new Uint8Array(buffer, byteOffset, length);
  },
};
