/** Decompresses the records of a Kafka batch, by default within the limits that apply to stored batches. */
import {
  codecId,
  type InflationLimits,
  inflateRecords,
  inflateRecordsInBackground,
  requireCodec,
  storedInflationLimits,
} from '@fleetmq/record';
import { concatBytes, DomainError, viewOf } from '@fleetmq/shared';
import { compression, type TranscodingPorts } from './batch-layout.ts';
import { KafkaError } from './errors.ts';

/** The codec with which each of Kafka's is stored. FleetMQ has no gzip. */
const storedCodecs: Readonly<Record<number, number>> = {
  [compression.none]: codecId.none,
  [compression.gzip]: codecId.zstd,
  [compression.snappy]: codecId.snappy,
  [compression.lz4]: codecId.lz4,
  [compression.zstd]: codecId.zstd,
};

/** Java's snappy stream starts with these bytes and two version numbers, which blocks with a 4-byte length follow. */
const xerialMagic = [0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0];
const xerialHeaderBytes = 16;

export function storedCodecOf(type: number): number {
  const id = storedCodecs[type];
  if (id !== undefined) return id;
  throw new KafkaError('UNSUPPORTED_COMPRESSION_TYPE', `compression type ${type} is not supported`);
}

/** Rejects with RECORD_TOO_LARGE or CORRUPT_BATCH. */
export async function decompress(
  type: number,
  bytes: Uint8Array,
  ports: TranscodingPorts,
  outerLimits: InflationLimits = storedInflationLimits,
): Promise<Uint8Array> {
  const bytesMax = outerLimits.inflatedBytesMax;
  if (type === compression.gzip) return ports.gunzip(bytes, bytesMax);
  const codec = requireCodec(ports.codecs, storedCodecOf(type));
  const inflate = (block: Uint8Array, inflatedBytesMax: number): Uint8Array | Promise<Uint8Array> => {
    const limits = { ...outerLimits, inflatedBytesMax };
    const isLarge = block.length >= (codec.background?.decompressFrom ?? Number.POSITIVE_INFINITY);
    return (isLarge ? inflateRecordsInBackground : inflateRecords)(codec, block, limits);
  };
  const isXerial = type === compression.snappy && xerialMagic.every((byte, index) => bytes[index] === byte);
  if (!isXerial) return inflate(bytes, bytesMax);

  const blocks: Uint8Array[] = [];
  let bytesLeft = bytesMax;
  for (let at = xerialHeaderBytes; at < bytes.length;) {
    const end = at + 4 > bytes.length ? Number.POSITIVE_INFINITY : at + 4 + viewOf(bytes).getUint32(at);
    if (end > bytes.length) throw new DomainError('CORRUPT_BATCH', 'a snappy block is longer than its batch');
    const block = await inflate(bytes.subarray(at + 4, end), bytesLeft);
    blocks.push(block);
    bytesLeft -= block.length;
    at = end;
  }
  return concatBytes(blocks);
}
