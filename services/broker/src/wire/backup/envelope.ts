/**
 * The envelope of every object in a backup. Chunks and tails continue with their frames after it.
 *
 *     "FMQB" | version (1 byte) | length of the message (4) | protobuf message | CRC-32 of all of these (4)
 */
import {
  create,
  type DescMessage,
  fromBinary,
  type MessageInitShape,
  type MessageShape,
  toBinary,
} from '@bufbuild/protobuf';
import { type Checksum, concatBytes, DomainError, WireReader, WireWriter } from '@fleetmq/shared';

const magic = new TextEncoder().encode('FMQB');
const version = 1;
const headBytes = 9;
const crcBytes = 4;

export function sealEnvelope<Schema extends DescMessage>(
  schema: Schema,
  message: MessageInitShape<Schema>,
  checksum: Checksum,
): Uint8Array {
  const payload = toBinary(schema, create(schema, message));
  const bytes = new WireWriter(headBytes + payload.length)
    .raw(magic)
    .varint(version)
    .fixed32(payload.length)
    .raw(payload)
    .finish();
  return concatBytes([bytes, new WireWriter(crcBytes).fixed32(checksum.crc32(bytes)).finish()]);
}

/** Returns the length of the envelope that `bytes` start with, as its unverified head declares it. */
export function envelopeLength(bytes: Uint8Array): number {
  return headBytes + (bytes.length < headBytes ? 0 : new WireReader(bytes, magic.length + 1).fixed32()) + crcBytes;
}

/** Throws BACKUP_CORRUPT, or UNSUPPORTED_VERSION for an intact object from a later release. */
export function openEnvelope<Schema extends DescMessage>(
  schema: Schema,
  key: string,
  bytes: Uint8Array | undefined,
  checksum: Checksum,
): MessageShape<Schema> {
  if (bytes === undefined) throw new DomainError('BACKUP_CORRUPT', `${key} is missing`);
  const end = envelopeLength(bytes) - crcBytes;
  if (end + crcBytes > bytes.length) throw new DomainError('BACKUP_CORRUPT', `${key} is truncated or corrupt`);
  if (new WireReader(bytes, end).fixed32() !== checksum.crc32(bytes.subarray(0, end))) {
    throw new DomainError('BACKUP_CORRUPT', `${key} fails its checksum`);
  }
  const found = bytes[magic.length];
  if (found === version) return fromBinary(schema, bytes.subarray(headBytes, end));
  const text = `${key} has backup format ${found}, and this release reads only ${version}: use a newer release`;
  throw new DomainError('UNSUPPORTED_VERSION', text);
}
