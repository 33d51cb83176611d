/**
 * EraseRecords: the leader checks what the request names, and appends an erasure marker. It never writes a marker for an
 * offset that holds another key's record, and a marker's range always ends before the marker.
 */
import type { PartitionLog } from '@fleetmq/log';
import { attribute, type BatchHeader, FrameCursor, openBatchInBackground, viewRecords } from '@fleetmq/record';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import { DomainError, toLatin1, toOffset } from '@fleetmq/shared';
import { type ErasureSelector, selectsRecord } from '../../domain/erasure-selector.ts';
import { pendingErasures } from '../fetch/erased-records.ts';
import { type ErasingContext, ErasingLeader, type ErasingParams, only } from './erasing-leader.ts';

export interface EraseRecordsParams extends ErasingParams {
  readonly key: Uint8Array;
  readonly records: OneRecord | { readonly beforeOffset: number };
}

interface OneRecord {
  readonly offset: number;
  /** Selects the subject that must have written the record. */
  readonly author?: ErasureSelector;
}

export interface EraseRecordsResult {
  /** Undefined unless the request has an offset. */
  readonly found: Lookup['kind'] | undefined;
  readonly endOffset: number;
}

type Lookup = { readonly kind: 'found'; readonly header: BatchHeader } | { readonly kind: 'removed' | 'absent' };

/** Resolves once the marker is committed. Rejects with the errors of a write, INVALID_CONFIG or INVALID_REQUEST. */
export async function eraseRecords(context: ErasingContext, params: EraseRecordsParams): Promise<EraseRecordsResult> {
  const { key, records, validateOnly } = params;
  const leader = await ErasingLeader.find(context, params);
  const { replica, log } = leader;
  const { endOffset } = log;
  // Records that were stored under a higher limit stay erasable.
  const keyBytesMax = Math.max(replica.config.maxMessageBytes, 1024 * 1024);
  if (key.length < 1 || key.length > keyBytesMax)
    throw new DomainError('INVALID_REQUEST', `the key to erase must have 1 to ${keyBytesMax} bytes, not ${key.length}`);
  if ('beforeOffset' in records) {
    const toOffset = Math.min(records.beforeOffset, endOffset);
    if (!validateOnly && toOffset > 0) await leader.append({ key, fromOffset: 0, toOffset });
    else await leader.confirmEnd();
    return { found: undefined, endOffset };
  }
  const lookup = await lookUp(log, key, records);
  if (lookup.kind === 'absent') await leader.confirmEnd();
  if (!validateOnly) await eraseOne(leader, key, records, lookup);
  return { found: lookup.kind, endOffset };
}

async function eraseOne(
  leader: ErasingLeader,
  key: Uint8Array,
  { offset, author }: OneRecord,
  lookup: Lookup,
): Promise<void> {
  if (lookup.kind === 'found') {
    const pending = author && (await pendingErasures(leader.replica, offset));
    // As for a removed record, a repeat writes nothing.
    if (pending?.erased.has({ key, offset: toOffset(offset) })) return;
    return await leader.append({ key, ...leader.rangeOf(lookup.header, offset) });
  }
  if (lookup.kind === 'absent') {
    const what = author === undefined ? 'this key' : 'this key and subject';
    throw new DomainError('INVALID_REQUEST', `${leader.replica.name} has no record with ${what} at offset ${offset}`);
  }
  // The author of a removed record is unknown, and the marker would hide it from the readers that still have it.
  if (author === undefined) await leader.append({ key, ...only(offset) });
}

async function lookUp(log: PartitionLog, key: Uint8Array, { offset, author }: OneRecord): Promise<Lookup> {
  if (offset >= log.endOffset) return { kind: 'absent' };
  if (offset < log.startOffset) return { kind: 'removed' };
  const { bytes, lease } = await log.read({ from: toOffset(offset), upTo: log.endOffset, maxBytes: 1 });
  try {
    const cursor = new FrameCursor(bytes);
    if (cursor.next() !== 'frame') throw new DomainError('NOT_AVAILABLE', `offset ${offset} cannot be read yet`);
    const batch = await openBatchInBackground(bytes.subarray(cursor.batchStart, cursor.end), { codecs: nodeCodecs });
    const { header } = batch;
    if ((header.attributes & attribute.control) !== 0) return { kind: 'absent' };
    for (const record of viewRecords(batch)) {
      if (record.offset !== offset) continue;
      const hasKey = record.key !== undefined && toLatin1(record.key) === toLatin1(key);
      const hasAuthor = author === undefined || selectsRecord(author, record);
      return hasKey && hasAuthor ? { kind: 'found', header } : { kind: 'absent' };
    }
    return { kind: 'removed' };
  } finally {
    lease?.release();
  }
}
