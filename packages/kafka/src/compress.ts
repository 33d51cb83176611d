/** Compresses the batches of a fetch response. A batch never grows, so the consumer's size limits still hold. */
import { codecId, requireCodec } from '@fleetmq/record';
import { viewOf } from '@fleetmq/shared';
import { compression, header, type TranscodingPorts } from './batch-layout.ts';

type CompressionName = Exclude<keyof typeof compression, 'none'>;

/** Shorter records gain too little. This also excludes control batches, which must stay uncompressed. */
const recordBytesMin = 256;

/** Overwrites `batches`, which are uncompressed, and returns the part of their memory that the result takes. */
export async function compressKafkaRecords(
  batches: Uint8Array,
  name: CompressionName,
  ports: TranscodingPorts,
): Promise<Uint8Array> {
  let length = 0;
  for (let start = 0; start < batches.length;) {
    const end = start + header.leaderEpoch + viewOf(batches).getInt32(start + header.length);
    const batch = await compressBatch(batches.subarray(start, end), name, ports);
    batches.copyWithin(length, start, start + batch.length);
    length += batch.length;
    start = end;
  }
  return batches.subarray(0, length);
}

async function compressBatch(plain: Uint8Array, name: CompressionName, ports: TranscodingPorts): Promise<Uint8Array> {
  const records = plain.subarray(header.records);
  const compressed = records.length < recordBytesMin ? records : await compress(records, name, ports);
  if (compressed.length >= records.length) return plain;
  records.set(compressed);
  const batch = plain.subarray(0, header.records + compressed.length);
  const view = viewOf(batch);
  view.setInt32(header.length, batch.length - header.leaderEpoch);
  view.setInt16(header.attributes, view.getInt16(header.attributes) | compression[name]);
  view.setUint32(header.crc, ports.crc32c(batch.subarray(header.attributes)));
  return batch;
}

function compress(bytes: Uint8Array, name: CompressionName, ports: TranscodingPorts): Uint8Array | Promise<Uint8Array> {
  if (name === 'gzip') return ports.gzip(bytes);
  const codec = requireCodec(ports.codecs, codecId[name]);
  const { background } = codec;
  return (background !== undefined && bytes.length >= background.compressFrom ? background : codec).compress(bytes);
}
