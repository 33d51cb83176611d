/**
 * The text form of a Pull cursor. Callers may store it, so every later release must read it. It is base64url of:
 *
 *   version (1) | topic | topic ID | group | member ID | member epoch | timeout | late count | turn | positions | CRC-32
 *   position: twice the partition, plus 1 if it has moved | the offset plus 1, or 0 if it is unknown
 *
 * Numbers are varints, texts are protobuf fields with number 1, and the checksum is little-endian.
 */

import { base64Encode } from '@bufbuild/protobuf/wire';
import { cursorEntriesMax } from '@fleetmq/metadata';
import { type Checksum, inlineTextField, readText, type WireReader, WireWriter } from '@fleetmq/shared';
import type { Position, PullCursor } from '../../domain/messages/cursor.ts';
import { cursorVersions, decodeCursor } from './cursor-frame.ts';

export function encodePullCursor(cursor: PullCursor, checksum: Checksum): string {
  const writer = WireWriter.transient(256 + 8 * cursor.positions.length).varint(cursorVersions.Pull);
  for (const text of [cursor.topic, cursor.topicId, cursor.group, cursor.memberId])
    writer.textField(inlineTextField, text);
  for (const number of [cursor.memberEpoch, cursor.timeoutMs, cursor.lateCount, cursor.turn]) writer.varint(number);
  for (const { partition, offset = -1, hasMoved } of cursor.positions)
    writer.varint(2 * partition + Number(hasMoved)).varint(offset + 1);
  return base64Encode(writer.fixed32(checksum.crc32(writer.finish())).finish(), 'url');
}

/** Throws INVALID_REQUEST. */
export function decodePullCursor(text: string, checksum: Checksum): PullCursor {
  return decodeCursor('Pull', text, checksum, readCursor);
}

function readCursor(reader: WireReader): PullCursor {
  const number = (min = 0, max = 2 ** 32 - 1): number => {
    const value = reader.varint();
    if (value < min || value > max) throw new RangeError(`${value} is out of range`);
    return value;
  };
  const text = (): string => {
    reader.next();
    return readText(reader, 'a name', 1024);
  };
  const names = { topic: text(), topicId: text(), group: text(), memberId: text() };
  const numbers = { memberEpoch: number(), timeoutMs: number(), lateCount: number(), turn: number() };
  const positions: Position[] = [];
  while (!reader.done) {
    const doubled = number(2 * ((positions.at(-1)?.partition ?? -1) + 1), 2 * cursorEntriesMax);
    const offset = number(doubled % 2, Number.MAX_SAFE_INTEGER) - 1;
    positions.push({ partition: doubled >> 1, offset: offset < 0 ? undefined : offset, hasMoved: doubled % 2 === 1 });
  }
  return { ...names, ...numbers, positions };
}
