/**
 * proto/storage declares what coordinators store. Every such record in the frozen releases must be one of its messages, and
 * today's code must write the same bytes again.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromBinary, toBinary } from '@bufbuild/protobuf';
import * as groups from '@fleetmq/gen/storage/groups';
import * as queues from '@fleetmq/gen/storage/queues';
import * as transactions from '@fleetmq/gen/storage/transactions';
import {
  decodeGroupRecord,
  decodeQueueRecord,
  decodeTransactionRecord,
  encodeGroupRecord,
  encodeQueueRecord,
  encodeTransactionRecord,
} from '../../packages/coordinator/src/index.ts';
import { decodeIdBlock, encodeIdBlock } from '../../packages/coordinator/src/queues/ids/id-block.ts';
import { decodeSegmentHead, encodeSegmentHead } from '../../packages/coordinator/src/queues/ids/id-segment.ts';
import * as queueCodec from '../../packages/coordinator/src/queues/storage/record-codec.ts';
import { FrameCursor, openBatch, readBatchHeader, viewRecords } from '../../packages/record/src/index.ts';
import { releases } from './testing/release.ts';

/** Yields the uncompressed records with a key in all of a release's clusters. */
function* recordsOf(release) {
  const clusters = [release, ...Object.values(release).filter((value) => value.files !== undefined)];
  for (const [path, content] of clusters.flatMap(({ files }) => Object.entries(files))) {
    if (!/partitions\/.*\.log$/.test(path)) continue;
    const cursor = new FrameCursor(new Uint8Array(Buffer.from(content, 'base64')));
    while (cursor.next() === 'frame') {
      const batch = cursor.bytes.subarray(cursor.batchStart, cursor.end);
      if (readBatchHeader(batch).compressionType !== 0) continue;
      for (const { key, value } of viewRecords(openBatch(batch))) if (key !== undefined) yield { key, value };
    }
  }
}

const seen = new Set();

/** Decodes with the protobuf library, and fails if the message has a field that `schema` lacks. */
function parse(schema, bytes) {
  const message = fromBinary(schema, bytes);
  assert.deepEqual(toBinary(schema, message, { writeUnknownFields: false }), toBinary(schema, message), schema.name);
  seen.add(schema.name);
  return message;
}

const { GroupRecordKind } = groups;
const groupValues = {
  [GroupRecordKind.GROUP]: groups.GroupHeadSchema,
  [GroupRecordKind.MEMBER]: groups.GroupMemberSchema,
  [GroupRecordKind.OFFSET]: groups.GroupOffsetSchema,
  [GroupRecordKind.STAGED]: groups.GroupOffsetSchema,
  [GroupRecordKind.BASELINE]: groups.GroupBaselineSchema,
};

function checkGroupRecord(record) {
  const { kind } = parse(groups.GroupKeySchema, record.key);
  if (kind === GroupRecordKind.BARRIER) return;
  if (record.value !== undefined) parse(groupValues[kind], record.value);
  assert.deepEqual(encodeGroupRecord(decodeGroupRecord(record)), record);
}

function checkTransactionRecord(record) {
  parse(transactions.TransactionKeySchema, record.key);
  if (record.value !== undefined) parse(transactions.TransactionalProducerSchema, record.value);
  assert.deepEqual(encodeTransactionRecord(decodeTransactionRecord(record)), record);
}

const { attachmentKind } = queueCodec;
const attachments = {
  [attachmentKind.schedule]: { schema: queues.QueueScheduleSchema },
  [attachmentKind.idBlock]: {
    schema: queues.QueueIdBlockSchema,
    rewrite: (reader) => encodeIdBlock(decodeIdBlock(reader)),
  },
  [attachmentKind.idSegment]: {
    schema: queues.QueueIdSegmentSchema,
    rewrite: (reader) => encodeSegmentHead(decodeSegmentHead(reader)),
  },
  [attachmentKind.losses]: { schema: queues.QueueLossesSchema },
};

function checkQueueRecord(record) {
  const { slot } = parse(queues.QueueKeySchema, record.key);
  assert.deepEqual(encodeQueueRecord(decodeQueueRecord(record)), record);
  const { value } = record;
  if (value === undefined) return;
  const attachment = queueCodec.openAttachment(value);
  if (slot === 0n) {
    parse(queues.QueueCursorsSchema, value);
    assert.deepEqual(queueCodec.encodeCursors(queueCodec.decodeCursors(value)), value);
  } else if (attachment === undefined) {
    parse(queues.QueuePageSchema, value);
    assert.deepEqual(queueCodec.encodePage(queueCodec.decodePage(value)), value);
  } else if (attachment.kind in attachments) {
    const { schema, rewrite } = attachments[attachment.kind];
    parse(schema, value.subarray(attachment.reader.position));
    if (rewrite !== undefined) assert.deepEqual(rewrite(attachment.reader), value);
  }
}

/** A partition's directory does not name its topic, but the first tag of a key shows its message. The other topics' keys are text. */
const checks = { 8: checkGroupRecord, 10: checkTransactionRecord, 18: checkQueueRecord };

for (const release of releases()) {
  test(`the coordinators' records of release ${release.version} match proto/, and encode to the same bytes`, () => {
    const records = [...recordsOf(release)].filter(({ key }) => key[0] in checks);
    assert.ok(records.length > 0);
    for (const record of records) checks[record.key[0]](record);
  });
}

test('the releases have each kind of record that is checked', () => {
  const schemas = [groups.GroupKeySchema, ...Object.values(groupValues)];
  schemas.push(...Object.values(attachments).map(({ schema }) => schema));
  schemas.push(transactions.TransactionalProducerSchema, queues.QueueCursorsSchema, queues.QueuePageSchema);
  assert.deepEqual(
    schemas.map(({ name }) => name).filter((name) => !seen.has(name)),
    [],
  );
});
