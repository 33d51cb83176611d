/**
 * The names of a log's files, and the envelope of the small ones (packages/log/README.md): magic, version,
 * payload and CRC-32. If any byte is wrong, `openEnvelope` returns undefined and none of the file is used. The caller
 * decides whether to rebuild the file or report corruption.
 */
import {
  type Checksum,
  DomainError,
  isDomainError,
  type Offset,
  toOffset,
  WireReader,
  WireWriter,
} from '@fleetmq/shared';

export const checkpointName = 'checkpoint';
export const epochsName = 'epochs';
/** This file records how far the log has been compacted. */
export const compactionName = 'compaction';
/** This file records up to which offset the erasure markers have been applied. */
export const erasureName = 'erasure';
/** This file counts the markers that have been applied. */
export const markersName = 'markers';
/** This file records which segments a compacted segment replaces. */
export const swapName = 'swap';
/** This file holds the producer state that a log starts with after a reset. */
export const seedName = 'seed';
/** An operator creates this file to open a log that has lost its checkpoint or its end. */
export const salvageName = 'salvage';
const nameDigits = 20;
const version = 1;
const crcBytes = 4;

export type FileKind = 'log' | 'index' | 'producers' | 'cleaned' | 'repaired' | 'keys';

/** `00000000000000000042.log` */
export function fileName(offset: number, kind: FileKind): string {
  return `${String(offset).padStart(nameDigits, '0')}.${kind}`;
}

/** Returns the offset in a file name of this kind, or undefined for any other name. */
function offsetOfName(name: string, kind: FileKind): Offset | undefined {
  const match = /^([0-9]{20})\.([a-z]+)$/.exec(name);
  if (match === null || match[2] !== kind) return undefined;
  const offset = Number(match[1]);
  return Number.isSafeInteger(offset) ? toOffset(offset) : undefined;
}

/** Returns the offsets in the file names of this kind, in ascending order. */
export function offsetsOfKind(names: readonly string[], kind: FileKind): Offset[] {
  const offsets = names.map((name) => offsetOfName(name, kind)).filter((offset) => offset !== undefined);
  return offsets.sort((a, b) => a - b);
}

/** Starts a file; the caller writes its payload and calls `sealEnvelope`. */
export function newEnvelope(magic: string): WireWriter {
  return new WireWriter(256).raw(new TextEncoder().encode(magic)).varint(version);
}

export function sealEnvelope(writer: WireWriter, checksum: Checksum): Uint8Array {
  return writer.fixed32(checksum.crc32(writer.finish())).finish().slice();
}

/**
 * Decodes a file with `read`, which must consume the whole payload. Returns undefined if the file is missing or corrupt
 * in any way.
 */
export function openEnvelope<Value>(
  bytes: Uint8Array | undefined,
  magic: string,
  checksum: Checksum,
  read: (reader: WireReader) => Value,
): Value | undefined {
  const expected = new TextEncoder().encode(magic);
  if (bytes === undefined || bytes.length < expected.length + 1 + crcBytes) return undefined;
  if (expected.some((byte, i) => bytes[i] !== byte)) return undefined;
  const end = bytes.length - crcBytes;
  if (new WireReader(bytes, end).fixed32() !== checksum.crc32(bytes.subarray(0, end))) return undefined;
  const reader = new WireReader(bytes, expected.length, end);
  try {
    if (reader.varint() !== version) return undefined;
    const value = read(reader);
    return reader.done ? value : undefined;
  } catch (error) {
    // An unreadable payload with a valid checksum was written by another version. Treat it as corrupt.
    if (isDomainError(error)) return undefined;
    throw error;
  }
}

/** The way out for a log that does not open, although it has intact records. */
export function salvageAdvice({ path }: { readonly path: string }): string {
  return `if no other replica has the log, create the file ${path}/${salvageName} and restart the broker`;
}

/** Whether the disk is full or too many files are open. Nothing is then corrupt, and the operation can be undone. */
export function isOutOfRoom(error: DomainError): boolean {
  return error.code === 'DISK_FULL' || error.code === 'LIMIT_EXCEEDED';
}

/** A CORRUPT_LOG error that names the file and the byte position at which its content becomes invalid. */
export class CorruptFileError extends DomainError {
  readonly position: number;

  constructor(path: string, position: number, what: string) {
    super('CORRUPT_LOG', `${path} at byte ${position}: ${what}`);
    this.position = position;
  }
}

export function corruptLog(path: string, position: number, what: string): DomainError {
  return new CorruptFileError(path, position, what);
}
