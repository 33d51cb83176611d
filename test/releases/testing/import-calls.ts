import { create, toBinary } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import { ImportService } from '@fleetmq/gen/client/import';
import { RecordBatchSchema } from '@fleetmq/gen/common/types';
import { tableChecksum } from '@fleetmq/shared';
import { DigestBuilder } from '../../../packages/record/src/digest.ts';

/** Calls a method of ImportService, for which the client has no API. */
export function callImport(admin, name, request) {
  return admin.callIdempotent(ImportService.method[name], request, {});
}

/** Creates a closed topic with one partition, and returns the reference of its import. */
export async function createImportTopic(admin, name, config) {
  const importId = `import-${Date.now()}-0123abcd`;
  const { metadataVersion } = await callImport(admin, 'createImportTopic', {
    ref: { importId },
    name,
    sourceId: 'abc',
    partitionCount: 1,
    replicationFactor: 1,
    config,
  });
  return { importId, metadataVersion };
}

/** Appends one batch for each record. `range` has the request's offsets. */
export function appendImport(admin, ref, topic, records, range) {
  const topicPartition = { topic, partition: 0 };
  const content = { batches: records.map(batchOf), digest: digestOf(records) };
  return callImport(admin, 'appendImport', { ref, topicPartition, ...content, ...range });
}

export function batchOf({ offset, key, value, timestampMs }) {
  const batch = create(RecordBatchSchema, {
    records: [{ key: key && Buffer.from(key), value: Buffer.from(value), timestamp: timestampFromMs(timestampMs) }],
  });
  return { baseOffset: BigInt(offset), endOffset: BigInt(offset + 1), records: toBinary(RecordBatchSchema, batch) };
}

export function digestOf(records) {
  const builder = new DigestBuilder(tableChecksum);
  for (const { offset, key, value, timestampMs } of records) {
    const bytes = Buffer.from(value);
    builder.beginRecord(offset, timestampMs);
    builder.addField(Buffer.from(key ?? ''), 0, key === undefined ? -1 : Buffer.byteLength(key));
    builder.addField(bytes, 0, bytes.length);
    builder.endRecord();
  }
  return { recordCount: BigInt(records.length), checksum: builder.digest.checksum };
}
