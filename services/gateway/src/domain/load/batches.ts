/**
 * Reads a sequence of RecordBatch messages, each preceded by its length as a varint. Only keys, values, headers and
 * timestamps are kept. Whatever a broker would refuse is refused here, before the load commits to writing it.
 */
import type { TopicConfig } from '@fleetmq/metadata';
import { type Codecs, corruptBatch, headersMaxOf, openBatch, viewRecords } from '@fleetmq/record';
import { type Checksum, WireReader } from '@fleetmq/shared';
import { invalid, type LoadRecord, type RowReader } from './rows.ts';

export interface BatchRules
  extends Pick<TopicConfig, 'timestampAfterMaxMs' | 'timestampBeforeMaxMs' | 'mayHaveLargeRecords'> {
  readonly codecs: Codecs;
  readonly checksum: Checksum;
  readonly wallMs: number;
}

const lengthBytesMax = 5;

export function batchReader(rules: BatchRules): RowReader {
  return (bytes, start, isLast) => {
    const head = bytes.subarray(start, start + lengthBytesMax);
    if (head.some((byte) => byte < 0x80)) {
      const reader = new WireReader(bytes, start);
      const next = reader.varint() + reader.position;
      if (next <= bytes.length) {
        return {
          next,
          lines: 1,
          isUnterminated: false,
          records: recordsOf(bytes.subarray(reader.position, next), rules),
        };
      }
    } else if (head.length === lengthBytesMax) {
      throw corruptBatch('it does not start with a valid length');
    }
    if (isLast) throw corruptBatch('the input ends inside it; each batch must follow its length as a varint');
    return undefined;
  };
}

function recordsOf(bytes: Uint8Array, rules: BatchRules): LoadRecord[] {
  const { codecs, checksum, wallMs, timestampAfterMaxMs = Infinity, timestampBeforeMaxMs = Infinity } = rules;
  const headersMax = headersMaxOf(rules);
  return Array.from(viewRecords(openBatch(bytes, { codecs, checksum })), (record) => {
    const { key, value, headers, timestampMs } = record;
    if (headers.length > headersMax) throw corruptBatch(`a record has more than ${headersMax} headers`);
    if (timestampMs === 0 && !record.hasTimestamp) return { key, value, headers };
    const isAhead = timestampMs - wallMs > timestampAfterMaxMs;
    if (!isAhead && wallMs - timestampMs <= timestampBeforeMaxMs) return { key, value, headers, timestampMs };
    throw invalid(
      `timestamp ${timestampMs} exceeds the topic's message.timestamp.${isAhead ? 'after' : 'before'}.max.ms`,
    );
  });
}
