/** Writes seeded records, and reads them back as a consumer would deliver them. */
import { gunzipSync, gzipSync, zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import { Fetch, Produce } from '@fleetmq/kafka/messages';
import { kafkaBatch, readKafkaRecords, sealBatch } from '@fleetmq/kafka/testing/batches';
import { range, type Session } from './session.ts';
import { timeoutMs } from './topics.ts';

export const gzip = { type: 1, compress: gzipSync, decompress: gunzipSync };
export const zstd = { type: 4, compress: zstdCompressSync, decompress: zstdDecompressSync };
/** The positions of the fields in a batch header. */
export const at = {
  length: 8,
  magic: 16,
  crc: 17,
  attributes: 21,
  lastOffsetDelta: 23,
  maxTimestamp: 35,
  producerId: 43,
  count: 57,
  records: 61,
};
export const attribute = { codec: 7, logAppendTime: 8, transactional: 16, control: 32, deleteHorizon: 64 };

export function someRecords(s: Session, count = s.int(1, 5)) {
  const bytes = () => s.pick(null, s.bytes(0), s.bytes(s.int(1, 20)), s.bytes(s.pick(63, 64, 127, 128, 300)));
  return range(count).map(() => ({
    key: bytes(),
    value: bytes(),
    headers: range(s.pick(0, 0, 1, 3)).map(() => [s.pick('', 'trace', 'größe'), bytes()]),
    timestampMs: s.nowMs - s.int(0, 50),
  }));
}

export const someBatch = (s: Session, options = {}, count = undefined) =>
  kafkaBatch(someRecords(s, count), { compression: s.pick(undefined, undefined, gzip), ...options });

export function produceRequest({ name, topicId }, index: number, records, fields = {}) {
  return { acks: -1, timeoutMs, topicData: [{ name, topicId, partitionData: [{ index, records }] }], ...fields };
}

/** Returns whether the batch was accepted. */
export async function produce(s: Session, topic, index: number, records, { version, ...fields } = {}) {
  const { responses } = await s.call(Produce, produceRequest(topic, index, records, fields), version);
  return responses?.[0].partitionResponses[0].errorCode === 0;
}

export function fetchEntry({ name, topicId }, indexes: number[], fields = {}) {
  const partitions = indexes.map((partition) => ({
    partition,
    fetchOffset: 0n,
    partitionMaxBytes: 2 ** 23,
    ...fields,
  }));
  return { topic: name, topicId, partitions };
}

/** Compares one response without its records, because a server is free to return only some of them. */
export function fetchOnce(s: Session, request, version = undefined) {
  const strip = ({ records, abortedTransactions, ...partition }) => partition;
  return s.call(Fetch, request, version, (response) => ({
    ...response,
    responses: response.responses.map((topic) => ({ ...topic, partitions: topic.partitions.map(strip) })),
  }));
}

/** Fetches until the position stops advancing. */
export async function consume(
  s: Session,
  topic,
  index: number,
  { from = 0, isolationLevel = 0, version = undefined, partitionMaxBytes = 2 ** 23 } = {},
) {
  for (let position = from, records = []; ;) {
    const topics = [fetchEntry(topic, [index], { fetchOffset: BigInt(position), partitionMaxBytes })];
    const [partition] = (await s.send(Fetch, { topics, isolationLevel }, version)).responses[0].partitions;
    const read = deliver(partition, position);
    const { errorCode, highWatermark, lastStableOffset, logStartOffset } = partition;
    if (read.position === position)
      return { errorCode, highWatermark, lastStableOffset, logStartOffset, position, records };
    records = records.concat(read.records);
    position = read.position;
  }
}

export async function compareRecords(s: Session, topic, index: number, options = {}) {
  const all = {
    version: s.version(Fetch),
    isolationLevel: s.int(0, 1),
    partitionMaxBytes: s.pick(1, 500, 2 ** 23),
    ...options,
  };
  s.observe('Fetched records', await consume(s, topic, index, all), { index, ...all });
}

/** Kafka may end a response with part of a batch, which is left out. */
export function* batchesIn(records: Uint8Array | null) {
  for (let rest = Buffer.from(records ?? []); rest.length >= at.records;) {
    const length = 12 + rest.readInt32BE(at.length);
    if (length > rest.length) return;
    yield rest.subarray(0, length);
    rest = rest.subarray(length);
  }
}

/** Skips aborted records and those before `from`. */
export function deliver(partition, from: number) {
  let aborted = partition.abortedTransactions ?? [];
  let [position, records] = [from, []];
  for (const batch of batchesIn(partition.records)) {
    const attributes = batch.readInt16BE(at.attributes);
    const codec = [gzip, zstd].find(({ type }) => type === (attributes & attribute.codec));
    const read = readKafkaRecords(
      codec
        ? sealBatch(Buffer.concat([batch.subarray(0, at.records), codec.decompress(batch.subarray(at.records))]))
        : batch,
    );
    position = Math.max(position, read.nextOffset);
    const covers = ({ producerId, firstOffset }) =>
      producerId === batch.readBigInt64BE(at.producerId) && firstOffset < read.nextOffset;
    if (attributes & attribute.control) aborted = aborted.filter((each) => !covers(each));
    if (attributes & attribute.transactional && aborted.some(covers)) continue;
    const appendTime = attributes & attribute.logAppendTime && {
      timestampMs: Number(batch.readBigInt64BE(at.maxTimestamp)),
      isAppendTime: true,
    };
    records = records.concat(
      read.records.filter(({ offset }) => offset >= from).map((record) => ({ ...record, ...appendTime })),
    );
  }
  return { position, records };
}
