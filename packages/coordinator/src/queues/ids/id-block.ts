/**
 * Encodes the blocks in which spilled IDs are stored, and hashes those IDs. A block is a `fleetmq.storage.v1.QueueIdBlock`. Each
 * of its entries has the length of an ID, that ID in UTF-8, and three varints: the job's partition, its offset and the time when
 * it finished.
 */
import { QueueIdBlockField } from '@fleetmq/gen/fields';
import { readBytes, readUint53, visitFields, WireReader, WireWriter } from '@fleetmq/shared';
import { attachmentKind, attachmentWriter } from '../storage/record-codec.ts';
import { createJob, type Job, jobState } from '../values.ts';

export interface IdBlock {
  readonly segment: number;
  readonly index: number;
  readonly blockCount: number;
  readonly idCount: number;
  readonly entries: Uint8Array;
}

/** Two independent 32-bit hashes of an ID. The first decides in which block the ID is stored, so it must never change. */
export interface IdHash {
  readonly first: number;
  readonly second: number;
}

const utf8 = new TextEncoder();
const scratch = new Uint8Array(1_024);

/**
 * Returns an ID in UTF-8. The next call overwrites the result, because allocating an array would cost more than the rest of a
 * lookup.
 */
export function bytesOfId(id: string): Uint8Array {
  const { read, written } = utf8.encodeInto(id, scratch);
  return read === id.length ? scratch.subarray(0, written) : utf8.encode(id);
}

export function hashOf(id: Uint8Array): IdHash {
  let first = 0x811c_9dc5;
  let second = 0x9747_b28c;
  for (let at = 0; at < id.length; at++) {
    const byte = id[at] as number;
    first = Math.imul(first ^ byte, 0x0100_0193);
    second = Math.imul(second ^ byte, 0x5bd1_e995);
    second ^= second >>> 15;
  }
  return { first: mix(first), second: mix(second) };
}

/** MurmurHash3's finalizer. */
export function mix(hash: number): number {
  let mixed = Math.imul(hash ^ (hash >>> 16), 0x85eb_ca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2_ae35);
  return mixed ^ (mixed >>> 16);
}

export function blockIndexOf({ first }: IdHash, blockCount: number): number {
  return (first >>> 0) % blockCount;
}

export function writeEntry(writer: WireWriter, id: Uint8Array, { partition, offset, dueMs }: Job): void {
  writer.varint(id.length).raw(id).varint(partition).varint(offset).varint(Math.max(0, dueMs));
}

/** Yields the ID of each entry. Like the other functions that read entries, it throws INVALID_REQUEST if they are malformed. */
export function* idsOf(entries: Uint8Array): Generator<Uint8Array, void> {
  for (const reader = new WireReader(entries); !reader.done; skipJob(reader)) yield reader.view();
}

/** Returns the entry with this ID as a finished job, which has only the entry's fields, or undefined if there is none. */
export function findEntry(entries: Uint8Array, id: string): Job | undefined {
  const reader = seek(entries, bytesOfId(id))?.reader;
  if (reader === undefined) return undefined;
  const partition = reader.varint();
  const offset = reader.varint();
  const dueMs = reader.varint();
  const job = createJob({ partition, offset, key: 0, id, addedMs: dueMs, dueMs, error: '' });
  job.state = jobState.finished;
  return job;
}

/** Returns a writer that holds all entries except the one with this ID, or undefined if no entry has it. */
export function withoutEntry(entries: Uint8Array, id: Uint8Array): WireWriter | undefined {
  const found = seek(entries, id);
  if (found === undefined) return undefined;
  skipJob(found.reader);
  return new WireWriter(entries.length)
    .raw(entries.subarray(0, found.start))
    .raw(entries.subarray(found.reader.position));
}

/** Finds the entry with this ID. Returns its start, and a reader that is positioned just after the ID. */
function seek(
  entries: Uint8Array,
  id: Uint8Array,
): { readonly start: number; readonly reader: WireReader } | undefined {
  for (const reader = new WireReader(entries); !reader.done; skipJob(reader)) {
    const start = reader.position;
    const other = reader.view();
    if (other.length === id.length && other.every((byte, at) => byte === id[at])) return { start, reader };
  }
  return undefined;
}

function skipJob(reader: WireReader): void {
  for (let field = 0; field < 3; field++) reader.varint();
}

export function encodeIdBlock({ segment, index, blockCount, idCount, entries }: IdBlock): Uint8Array {
  return attachmentWriter(attachmentKind.idBlock, 64 + entries.length)
    .varintField(QueueIdBlockField.segment, segment)
    .varintField(QueueIdBlockField.index, index)
    .varintField(QueueIdBlockField.blockCount, blockCount)
    .varintField(QueueIdBlockField.idCount, idCount)
    .bytesField(QueueIdBlockField.entries, entries)
    .finish();
}

export function decodeIdBlock(message: WireReader): IdBlock {
  const head = { segment: 0, index: 0, blockCount: 0, idCount: 0 };
  let entries: Uint8Array = new Uint8Array(0);
  visitFields(message, (field, reader) => {
    if (field === QueueIdBlockField.segment) head.segment = readUint53(reader, 'segment');
    else if (field === QueueIdBlockField.index) head.index = readUint53(reader, 'index');
    else if (field === QueueIdBlockField.blockCount) head.blockCount = readUint53(reader, 'block_count');
    else if (field === QueueIdBlockField.idCount) head.idCount = readUint53(reader, 'id_count');
    else if (field === QueueIdBlockField.entries) entries = readBytes(reader, 'entries');
  });
  return { ...head, entries };
}
