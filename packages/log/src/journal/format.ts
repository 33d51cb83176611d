/**
 * The journal's files (packages/log/README.md, "The journal"). Generations alternate between two data files,
 * which are overwritten in place, because a sync that does not change a file's size is cheaper. Each write is one block:
 *
 *     salt (8 bytes) | generation (4) | length of the entries (4) | entries | CRC-32 of all of these (4)
 *
 * An entry is a path, a position in that file and the bytes that belong there. The salt is random, so that records which
 * an earlier generation left in the file cannot pass for a block.
 */

import { type Checksum, inlineTextField, viewOf, WireReader, WireWriter } from '@fleetmq/shared';
import { corruptLog, newEnvelope, openEnvelope, sealEnvelope } from '../files.ts';

export const journalFolder = 'journal';
export const statePath = `${journalFolder}/state`;
export const saltBytes = 8;

/** What recovery needs besides the blocks. */
export interface JournalState {
  readonly salt: Uint8Array;
  /** Only this generation and the next can have entries that their files lack. */
  readonly firstGeneration: number;
  /** The data files that are known to exist, as bit 0 and bit 1. A file that was created since is not listed. */
  readonly files: number;
  /** The paths whose entries must be ignored, because their files have since been truncated or replaced. */
  readonly revoked: readonly string[];
}

export interface BlockContext {
  readonly salt: Uint8Array;
  readonly generation: number;
  readonly checksum: Checksum;
}

export interface Entry {
  readonly path: string;
  readonly position: number;
  readonly buffers: readonly Uint8Array[];
  /** The total length of `buffers`. */
  readonly length: number;
}

const magic = 'FMQJ';
const headerBytes = saltBytes + 8;
const crcBytes = 4;
const decoder = new TextDecoder();

export function dataPath(generation: number): string {
  return `${journalFolder}/${generation % 2}.journal`;
}

export function encodeState({ salt, firstGeneration, files, revoked }: JournalState, checksum: Checksum): Uint8Array {
  const writer = newEnvelope(magic).varint(salt.length).raw(salt).varint(firstGeneration).varint(files);
  for (const path of revoked) writer.textField(inlineTextField, path);
  return sealEnvelope(writer, checksum);
}

/** Returns undefined if the file is missing or corrupt. */
export function decodeState(bytes: Uint8Array | undefined, checksum: Checksum): JournalState | undefined {
  return openEnvelope(bytes, magic, checksum, (reader) => {
    const state = {
      salt: reader.view(),
      firstGeneration: reader.varint(),
      files: reader.varint(),
      revoked: [] as string[],
    };
    while (!reader.done) state.revoked.push(readPath(reader));
    return state;
  });
}

/** An entry whose path is the result of `encodePath`, which a file with many entries needs only once. */
export interface BlockContent extends Omit<Entry, 'path'> {
  readonly encodedPath: Uint8Array;
}

export function encodePath(path: string): Uint8Array {
  return new WireWriter(path.length + 4).textField(inlineTextField, path).finish();
}

/** The result is a view of `memory` if it fits there. */
export function encodeBlock(entries: readonly BlockContent[], context: BlockContext, memory: Uint8Array): Uint8Array {
  const writer = new WireWriter(memory).raw(context.salt).fixed32(context.generation).fixed32(0);
  for (const { encodedPath, position, buffers, length } of entries) {
    writer.raw(encodedPath).varint(position).varint(length);
    for (const buffer of buffers) writer.raw(buffer);
  }
  const bytes = writer.finish();
  viewOf(bytes).setUint32(headerBytes - 4, bytes.length - headerBytes, true);
  return writer.fixed32(context.checksum.crc32(bytes)).finish();
}

/**
 * Yields a generation's entries from its data file. Only one block is ever in flight, so an invalid block is the end of
 * the generation, unless a valid one follows. In that case, this throws CORRUPT_LOG.
 */
export function* readEntries(bytes: Uint8Array, context: BlockContext): Generator<Entry> {
  let at = 0;
  for (let reader = blockAt(bytes, at, context); reader !== undefined; reader = blockAt(bytes, at, context)) {
    while (!reader.done) {
      const [path, position, content] = [readPath(reader), reader.varint(), reader.view()];
      yield { path, position, buffers: [content], length: content.length };
    }
    at = reader.position + crcBytes;
  }
  const first = context.salt[0] as number;
  for (let later = bytes.indexOf(first, at); later >= 0; later = bytes.indexOf(first, later + 1)) {
    if (blockAt(bytes, later, context) === undefined) continue;
    throw corruptLog(dataPath(context.generation), at, 'an invalid block is followed by intact ones');
  }
}

/** Returns a reader for the entries of the block at this position, or undefined if there is no valid one. */
function blockAt(bytes: Uint8Array, at: number, { salt, generation, checksum }: BlockContext): WireReader | undefined {
  if (at + headerBytes > bytes.length || salt.some((byte, i) => bytes[at + i] !== byte)) return undefined;
  const view = viewOf(bytes);
  const end = at + headerBytes + view.getUint32(at + headerBytes - 4, true);
  if (view.getUint32(at + saltBytes, true) !== generation >>> 0 || end + crcBytes > bytes.length) return undefined;
  if (view.getUint32(end, true) !== checksum.crc32(bytes.subarray(at, end))) return undefined;
  return new WireReader(bytes, at + headerBytes, end);
}

function readPath(reader: WireReader): string {
  reader.next();
  return decoder.decode(reader.view());
}
