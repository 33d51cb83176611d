import { BatchBuilder, joinFrame, sealFrame } from '@fleetmq/record';
import { concatBytes, tableChecksum } from '@fleetmq/shared';

const encode = (text) => (typeof text === 'string' ? new TextEncoder().encode(text) : text);

export const queryText = (fields = {}) => ({ filter: '', select: [], groupBy: [], windowMs: 0, ...fields });

/** Stores records, or just their values, in batches of three. Record N has offset N, and by default the time N seconds. */
export function chunkOf(records, fields = {}) {
  const frames = [];
  for (let baseOffset = 0; baseOffset < records.length; baseOffset += 3) {
    const builder = new BatchBuilder({ recordBytesMax: 4 * 1024 * 1024 });
    const batch = records.slice(baseOffset, baseOffset + 3);
    for (const [index, record] of batch.entries()) {
      const { key, value, headers = [], timestampMs } = typeof record === 'string' ? { value: record } : record;
      const encodedHeaders = headers.map(([name, text]) => ({ key: name, value: encode(text) }));
      builder.append(encode(key), encode(value), encodedHeaders, timestampMs ?? 1_000 * (baseOffset + index));
    }
    const { bytes } = builder.build({}, tableChecksum);
    const leader = { baseOffset, leaderEpoch: 1, appendTimeMs: 5 };
    frames.push(joinFrame(sealFrame({ bytes, recordCount: batch.length }, leader, tableChecksum)));
  }
  return { topic: 'orders', partition: 2, frames: concatBytes(frames), low: 0, high: records.length, ...fields };
}

export function scanJob(query, chunks, fields = {}) {
  const limits = { matchesMax: Infinity, skipsExcess: false, matchBytesMax: Infinity };
  return { query: queryText(query), chunks, times: {}, isBackward: false, ...limits, ...fields };
}
