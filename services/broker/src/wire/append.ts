/** Decodes AppendRequest and encodes AppendResponse (client/producer.proto), which share their numbers with Produce. */

import {
  DomainError,
  OffsetConflictError,
  readBool,
  readUint53,
  text,
  visitFields,
  WireReader,
  WireWriter,
  writeError,
} from '@fleetmq/shared';
import { readUnchangedKeys, type UnchangedKeys } from '@fleetmq/shared/internal';
import { ackLevel } from '../domain/custom-acks.ts';
import { decodeProduce, type ProduceOutcome, type ProduceParams } from './produce.ts';

const readTopicId = text(64);
const nextOffsetField = 30;
const duplicateField = 31;

/** Throws INVALID_REQUEST for a malformed AppendRequest or one without a condition, or UNSUPPORTED_VERSION. */
export function decodeAppend(request: Uint8Array): ProduceParams {
  const params = decodeProduce(request);
  let expected: number | 'any' | UnchangedKeys | undefined;
  let topicId = '';
  let partitionCount = 0;
  let retainedOffset: number | undefined;
  visitFields(new WireReader(request), (field, reader) => {
    if (field === 30) expected = readUint53(reader, 'expected_offset');
    else if (field === 31) expected = readBool(reader, 'any_offset') ? 'any' : undefined;
    else if (field === 32) topicId = readTopicId(reader, 'topic_id');
    else if (field === 33) partitionCount = readUint53(reader, 'partition_count');
    else if (field === 34) retainedOffset = readUint53(reader, 'retained_offset');
    else if (field === 35) expected = readUnchangedKeys(reader);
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
  return { ...params, ...fixed, condition };
}

export function encodeAppendResponse(outcome: ProduceOutcome, recordCount: number): Uint8Array {
  const writer = WireWriter.transient(96);
  if (outcome instanceof Error) {
    writeError(writer, outcome, { code: 1, message: 2, retriable: 8, retryAfter: 9, hint: 10 });
    if (outcome instanceof OffsetConflictError) writer.varintField(nextOffsetField, outcome.nextOffset);
  } else {
    writer.varintField(3, outcome.offset);
    writer.varintField(5, outcome.appendTimeMs);
    writer.varintField(nextOffsetField, outcome.offset + recordCount);
    writer.varintField(duplicateField, Number(outcome.isDuplicate));
  }
  return writer.finish();
}
