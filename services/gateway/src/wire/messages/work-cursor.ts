/**
 * The text form of a Work cursor, which the gateways of the next release must read too. It is base64url of:
 *
 *   version (65) | queue | topic ID | worker ID | request ID | end of the lease | extensions | jobs | CRC-32
 *   job: twice the partition, plus 1 if the job is cancelled | offset
 *
 * Numbers are varints, texts are protobuf fields with number 1, and the checksum is little-endian. No Pull cursor has this version.
 */

import { base64Encode } from '@bufbuild/protobuf/wire';
import { type Checksum, inlineTextField, jobsPerCallMax, readText, type WireReader, WireWriter } from '@fleetmq/shared';
import { type CursorJob, extensionsMax, requestIdRange, type WorkCursor } from '../../domain/messages/work.ts';
import { cursorVersions, decodeCursor } from './cursor-frame.ts';

export function encodeWorkCursor(cursor: WorkCursor, checksum: Checksum): string {
  const writer = WireWriter.transient(256 + 8 * cursor.jobs.length).varint(cursorVersions.Work);
  for (const text of [cursor.queue, cursor.topicId, cursor.workerId]) writer.textField(inlineTextField, text);
  writer.varint(cursor.requestId).varint(cursor.leaseEndMs).varint(cursor.extensions);
  for (const { partition, offset, isCancelled = false } of cursor.jobs)
    writer.varint(2 * partition + Number(isCancelled)).varint(offset);
  return base64Encode(writer.fixed32(checksum.crc32(writer.finish())).finish(), 'url');
}

/** Throws INVALID_REQUEST. */
export function decodeWorkCursor(text: string, checksum: Checksum): WorkCursor {
  return decodeCursor('Work', text, checksum, readCursor);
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
  const names = { queue: text(), topicId: text(), workerId: text() };
  const requestId = number(requestIdRange.min, requestIdRange.max);
  const leaseEndMs = number(0, Number.MAX_SAFE_INTEGER);
  const extensions = number(0, extensionsMax);
  const jobs: CursorJob[] = [];
  while (!reader.done) {
    if (jobs.length === jobsPerCallMax) throw new RangeError('too many jobs');
    const doubled = number(0, 2 ** 33 - 1);
    const offset = number(0, Number.MAX_SAFE_INTEGER);
    jobs.push({ partition: Math.floor(doubled / 2), offset, isCancelled: doubled % 2 === 1 });
  }
  return { ...names, requestId, leaseEndMs, extensions, jobs };
}
