/** Converts the requests of ImportService. An offset that is not a safe integer is refused. */
import type { AppendImportRequest, FinishImportRequest, ImportOffsetsRequest } from '@fleetmq/gen/client/import';
import { type TopicPartitionName, toOffset } from '@fleetmq/shared';
import type { ImportedOffset, ImportRange } from '../domain/import.ts';

export function importTargetOf({ topicPartition }: Pick<AppendImportRequest, 'topicPartition'>): TopicPartitionName {
  return { topic: topicPartition?.topic ?? '', partition: topicPartition?.partition ?? 0 };
}

export function importRangeOf(request: AppendImportRequest): ImportRange {
  return {
    fromOffset: toOffset(request.fromOffset),
    toOffset: toOffset(request.toOffset),
    batches: request.batches.map(({ baseOffset, endOffset, compressionType, records, logAppendTimeMs }) => ({
      baseOffset: toOffset(baseOffset),
      endOffset: toOffset(endOffset),
      compressionType,
      records,
      logAppendTimeMs: logAppendTimeMs === undefined ? undefined : Number(logAppendTimeMs),
    })),
    digest: { recordCount: Number(request.digest?.recordCount ?? 0), checksum: request.digest?.checksum ?? 0 },
    gapTimeMs: Number(request.gapTimeMs),
    compareOnly: request.compareOnly,
  };
}

export function importedOffsetsOf({ offsets }: ImportOffsetsRequest): ImportedOffset[] {
  return offsets.map(({ topic, partition, offset, metadata }) => ({
    topic,
    partition,
    offset: toOffset(offset),
    metadata,
  }));
}

export function importEndsOf({ ends }: FinishImportRequest): Map<string, number[]> {
  return new Map(ends.map(({ topic, offsets }) => [topic, offsets.map((offset) => toOffset(offset))]));
}
