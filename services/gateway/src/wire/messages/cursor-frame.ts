/** The frame that the cursors of Pull and Work share: base64url of a version, the fields and a little-endian CRC-32. */
import { base64Decode } from '@bufbuild/protobuf/wire';
import { type Checksum, DomainError, viewOf, WireReader } from '@fleetmq/shared';

/** The versions differ, so that a cursor shows which call has returned it. */
export const cursorVersions = { Pull: 1, Work: 65 };

/** Checks the frame, and reads the fields with `read`. Throws INVALID_REQUEST. */
export function decodeCursor<Cursor>(
  call: keyof typeof cursorVersions,
  text: string,
  checksum: Checksum,
  read: (reader: WireReader) => Cursor,
): Cursor {
  const other = call === 'Pull' ? 'Work' : 'Pull';
  try {
    const bytes = base64Decode(text);
    const end = bytes.length - 4;
    if (viewOf(bytes).getUint32(end, true) !== checksum.crc32(bytes.subarray(0, end)))
      throw new RangeError('wrong checksum');
    const reader = new WireReader(bytes, 0, end);
    const version = reader.varint();
    if (version === cursorVersions[call]) return read(reader);
    if (version !== cursorVersions[other]) throw new RangeError(`unknown version ${version}`);
  } catch (cause) {
    const advice = `send it exactly as ${call} returned it, or start without one`;
    throw new DomainError('INVALID_REQUEST', `the cursor is corrupt: ${advice}`, { cause });
  }
  const advice = `send it to ${other}, or start without one`;
  throw new DomainError('INVALID_REQUEST', `the cursor comes from ${other}, not ${call}: ${advice}`);
}
