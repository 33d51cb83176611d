/**
 * The text form of a Work cursor, which the gateways of the next release must read too. It is base64url of:
 *
 *   version (65) | queue | topic ID | worker ID | request ID | end of the lease | extensions | jobs | CRC-32
 *   job: partition | offset
 *
 * Numbers are varints, texts are protobuf fields with number 1, and the checksum is little-endian. No Pull cursor has this version.
 */
import { base64Decode, base64Encode } from '@bufbuild/protobuf/wire';
import { type Checksum, DomainError, jobsPerCallMax, readText, viewOf, WireReader, WireWriter } from '@fleetmq/shared';
import { extensionsMax, type JobPlace, requestIdRange, type WorkCursor } from '../../domain/messages/work.ts';

const version = 65;

export function encodeWorkCursor(cursor: WorkCursor, checksum: Checksum): string {
  const writer = WireWriter.transient(256 + 8 * cursor.jobs.length).varint(version);
  for (const text of [cursor.queue, cursor.topicId, cursor.workerId]) writer.textField(1, text);
  writer.varint(cursor.requestId).varint(cursor.leaseEndMs).varint(cursor.extensions);
  for (const { partition, offset } of cursor.jobs) writer.varint(partition).varint(offset);
  return base64Encode(writer.fixed32(checksum.crc32(writer.finish())).finish(), 'url');
}

/** Throws INVALID_REQUEST. */
export function decodeWorkCursor(text: string, checksum: Checksum): WorkCursor {
  try {
    const bytes = base64Decode(text);
    const end = bytes.length - 4;
    if (viewOf(bytes).getUint32(end, true) !== checksum.crc32(bytes.subarray(0, end)))
      throw new RangeError('wrong checksum');
    return readCursor(new WireReader(bytes, 0, end));
  } catch (cause) {
    const advice = 'send it exactly as Work returned it, or start without one';
    throw new DomainError('INVALID_REQUEST', `the cursor is corrupt: ${advice}`, { cause });
  }
}

function readCursor(reader: WireReader): WorkCursor {
  const number = (min: number, max: number): number => {
    const value = reader.varint();
    if (value < min || value > max) throw new RangeError(`${value} is out of range`);
    return value;
  };
  const text = (): string => {
    reader.next();
    return readText(reader, 'a name', 1024);
  };
  number(version, version);
  const names = { queue: text(), topicId: text(), workerId: text() };
  const requestId = number(requestIdRange.min, requestIdRange.max);
  const leaseEndMs = number(0, Number.MAX_SAFE_INTEGER);
  const extensions = number(0, extensionsMax);
  const jobs: JobPlace[] = [];
  while (!reader.done) {
    if (jobs.length === jobsPerCallMax) throw new RangeError('too many jobs');
    jobs.push({ partition: number(0, 2 ** 32 - 1), offset: number(0, Number.MAX_SAFE_INTEGER) });
  }
  return { ...names, requestId, leaseEndMs, extensions, jobs };
}
