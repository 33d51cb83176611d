/** Converts the messages of a bulk load, and encodes its checkpoints and its writes. */

import { create, toBinary } from '@bufbuild/protobuf';
import { AcknowledgmentLevel } from '@fleetmq/gen/common/types';
import { ProduceBatchRequestField } from '@fleetmq/gen/fields';
import {
  type BulkLoadChunk,
  type BulkLoadHeader,
  CsvLayoutSchema,
  LoadChunkResponseSchema,
} from '@fleetmq/gen/streaming/stream';
import { columnNames } from '@fleetmq/record/rows';
import { type Checksum, DomainError, toResultError, WireWriter } from '@fleetmq/shared';
import { z } from 'zod';
import { type Checkpoint, noProgress } from '../domain/load/checkpoint.ts';
import type { Chunk } from '../domain/load/input.ts';
import type { BuiltBatch } from '../domain/load/plan.ts';
import { InputFault, invalid } from '../domain/load/rows.ts';
import type { LoadSpec } from '../domain/load/spec.ts';
import { writeProduceEntry } from './entries.ts';

export const chunkBytesMax = 1024 * 1024;

export function specFromProto(header: BulkLoadHeader | undefined): LoadSpec {
  if (header === undefined) throw invalid('a load must begin with a header');
  const { topic, partition, loadId, format, key, allowDuplicates, acks } = header;
  const { delimiter = '', headerLine = 0, decimalMark = '', padRows = false, textColumns = [] } = header.csv ?? {};
  const csv = { delimiter, headerLine, decimalMark, padRows, textColumns };
  return {
    topic,
    partition,
    loadId,
    format,
    key,
    csv,
    allowDuplicates,
    needsMajority: acks === AcknowledgmentLevel.ACK_MAJORITY,
  };
}

/** Throws an InputFault if the chunk is invalid. */
export function chunkFromProto({ position, data, crc32, prefixCrc32 }: BulkLoadChunk, checksum: Checksum): Chunk {
  const name = `the chunk at position ${position}`;
  if (position > 2n ** 52n) throw new InputFault('OFFSET_OUT_OF_RANGE', `${name} is past the end of any input`);
  if (data.length > chunkBytesMax) {
    throw new InputFault('REQUEST_TOO_LARGE', `${name} has ${data.length} bytes; the limit is ${chunkBytesMax}`);
  }
  if (crc32 !== 0 && checksum.crc32(data) !== crc32) {
    throw new InputFault('CORRUPT_BATCH', `${name} does not match its crc32`);
  }
  return { position: Number(position), data, prefixCrc: prefixCrc32 };
}

/** Encodes a LoadChunkResponse, which is also a valid BulkLoadResponse. */
export function encodeLoadResponse(
  { partition }: LoadSpec,
  checkpoint: Checkpoint | undefined,
  fault?: InputFault,
): Uint8Array {
  const { stored, csv } = checkpoint ?? { stored: noProgress };
  const response = create(LoadChunkResponseSchema, {
    position: BigInt(stored.position),
    records: BigInt(stored.records),
    prefixCrc32: stored.crc,
    ...(partition !== undefined && { partition }),
  });
  if (fault !== undefined) Object.assign(response, toResultError(fault), { errorLine: BigInt(fault.line) });
  if (csv !== undefined) {
    const { delimiter, line: headerLine, titleRows } = csv;
    response.csv = create(CsvLayoutSchema, { delimiter, headerLine, titleRows, columns: columnNames(csv.cells) });
  }
  return toBinary(LoadChunkResponseSchema, response);
}

/** Encodes a ProduceBatchRequest. */
export function encodeProduceBatch({ topic, needsMajority }: LoadSpec, batches: readonly BuiltBatch[]): Uint8Array {
  const writer = new WireWriter(batches.reduce((total, { bytes }) => total + bytes.length + topic.length + 32, 8));
  for (const { partition, bytes } of batches) writeProduceEntry(writer, { topic, partition }, bytes);
  writer.varintField(ProduceBatchRequestField.trustsSequences, 1);
  writer.varintField(
    ProduceBatchRequestField.acks,
    needsMajority ? AcknowledgmentLevel.ACK_MAJORITY : AcknowledgmentLevel.ACK_ALL,
  );
  return writer.finish();
}

const count = z.int().nonnegative();
const progress = z.object({
  position: count,
  crc: count,
  line: count,
  records: count,
  isUnterminated: z.boolean(),
  marks: z.array(z.tuple([count, count])),
});

/** This is a stored format: later releases must read it. */
const checkpointSchema = z.object({
  format: z.literal(1),
  settingsCrc: count,
  producerId: z.string().regex(/^[1-9]\d*$/),
  epoch: count,
  stored: progress,
  pending: z
    .object({
      end: progress,
      partitionCount: count,
      batchBytes: count,
      schemaVersion: count.optional(),
      planCrc: count,
      startedAtMs: count,
    })
    .optional(),
  csv: z
    .object({
      delimiter: z.string().length(1),
      cells: z.array(z.string()),
      line: count,
      titleRows: count,
      dataPosition: count,
      dataLine: count,
    })
    .optional(),
});

/** Returns the checkpoint as two JSON texts: a short one that changes, and the CSV header, which can be long. */
export function encodeCheckpoint({ csv, ...state }: Checkpoint): [state: string, csv: string] {
  return [JSON.stringify({ format: 1, ...state }), JSON.stringify({ csv })];
}

export function decodeCheckpoint(state: string, csv: string, groupId: string): Checkpoint {
  try {
    return checkpointSchema.parse({ ...JSON.parse(state), ...JSON.parse(csv) });
  } catch (cause) {
    const text = `the checkpoint in group ${groupId} is unreadable: it was changed, has partly expired, or is from a newer release`;
    throw new DomainError('UNSUPPORTED_VERSION', text, { cause });
  }
}
