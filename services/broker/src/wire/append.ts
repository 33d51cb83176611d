/** Decodes AppendRequest and encodes AppendResponse (client/producer.proto), which share their numbers with Produce. */

import { AppendRequestField, AppendResponseField } from '@fleetmq/gen/fields';
import {
  brokerErrorFieldsOf,
  DomainError,
  OffsetConflictError,
  readBool,
  readUint53,
  readUnchangedKeys,
  text,
  type UnchangedKeys,
  visitFields,
  WireReader,
  WireWriter,
  writeError,
} from '@fleetmq/shared';
import { ackLevel } from '../domain/custom-acks.ts';
import { decodeProduce, type ProduceOutcome, type ProduceParams } from './produce.ts';

const readTopicId = text(64);
const errorFields = brokerErrorFieldsOf(AppendResponseField);

/** Throws INVALID_REQUEST for a malformed AppendRequest or one without a condition, or UNSUPPORTED_VERSION. */
export function decodeAppend(request: Uint8Array): ProduceParams {
  const params = decodeProduce(request);
  let expected: number | 'any' | UnchangedKeys | undefined;
  let topicId = '';
  let partitionCount = 0;
  let retainedOffset: number | undefined;
  let hasDefaultTimes = false;
  visitFields(new WireReader(request), (field, reader) => {
    if (field === AppendRequestField.expectedOffset) expected = readUint53(reader, 'expected_offset');
    else if (field === AppendRequestField.anyOffset) expected = readBool(reader, 'any_offset') ? 'any' : undefined;
    else if (field === AppendRequestField.topicId) topicId = readTopicId(reader, 'topic_id');
    else if (field === AppendRequestField.partitionCount) partitionCount = readUint53(reader, 'partition_count');
    else if (field === AppendRequestField.retainedOffset) retainedOffset = readUint53(reader, 'retained_offset');
    else if (field === AppendRequestField.unchangedKeys) expected = readUnchangedKeys(reader);
    else if (field === AppendRequestField.defaultTimestamps) hasDefaultTimes = readBool(reader, 'default_timestamps');
  });
  if (expected === undefined)
    throw new DomainError('INVALID_REQUEST', 'Append needs expected_offset or any_offset, or else unchanged_keys');
  const condition = {
    expectedOffset: typeof expected === 'number' ? expected : undefined,
    unchanged: typeof expected === 'object' ? expected : undefined,
    topicId,
    partitionCount,
    retainedOffset,
  };
  // The other fields of a ProduceRequest are unknown fields here, and must have no effect.
  const fixed = { acks: ackLevel.all, transactional: false, transactionalId: '', batch: undefined };
  return { ...params, ...fixed, condition, hasDefaultTimes };
}

export function encodeAppendResponse(outcome: ProduceOutcome, recordCount: number): Uint8Array {
  const writer = WireWriter.transient(96);
  if (outcome instanceof Error) {
    writeError(writer, outcome, errorFields);
    if (outcome instanceof OffsetConflictError) writer.varintField(AppendResponseField.nextOffset, outcome.nextOffset);
  } else {
    writer.varintField(AppendResponseField.offset, outcome.offset);
    writer.varintField(AppendResponseField.logAppendTime, outcome.appendTimeMs);
    writer.varintField(AppendResponseField.nextOffset, outcome.offset + recordCount);
    writer.varintField(AppendResponseField.duplicate, Number(outcome.isDuplicate));
  }
  return writer.finish();
}
