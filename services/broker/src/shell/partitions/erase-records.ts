/**
 * EraseRecords: the leader checks what the request names, and appends an erasure marker. It never writes a marker for an
 * offset that holds another key's record, and a marker's range always ends before the marker.
 */
import type { PartitionLog } from '@fleetmq/log';
import type { ListenerName } from '@fleetmq/metadata';
import type { LatestMetadata } from '@fleetmq/metadata/link';
import { attribute, type BatchHeader, FrameCursor, openBatchInBackground, viewRecords } from '@fleetmq/record';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import type { Erasure } from '@fleetmq/record/internal';
import {
  DomainError,
  isDomainError,
  isReplaced,
  type TopicPartitionName,
  toOffset,
  topicReplaced,
} from '@fleetmq/shared';
import { toLatin1 } from '@fleetmq/shared/internal';
import { assertServable } from '../../domain/fetch.ts';
import { EndCheck } from '../fetch/end-check.ts';
import type { Producer } from '../produce/producer.ts';
import type { Partitions } from './partitions.ts';
import type { Replica } from './replica.ts';

export interface EraseRecordsContext {
  readonly partitions: Partitions;
  readonly producer: Pick<Producer, 'erase'>;
  readonly latest: Pick<LatestMetadata, 'reach' | 'reachUnlessDown'>;
  readonly listener: ListenerName;
  readonly assertServing: () => void;
}

export interface EraseRecordsParams {
  readonly target: TopicPartitionName;
  readonly topicId: string;
  readonly key: Uint8Array;
  readonly records: { readonly offset: number } | { readonly beforeOffset: number };
  readonly validateOnly: boolean;
  readonly timeoutMs: number;
}

export interface EraseRecordsResult {
  /** Undefined unless the request has an offset. */
  readonly found: Lookup['kind'] | undefined;
  readonly endOffset: number;
}

type Lookup = { readonly kind: 'found'; readonly header: BatchHeader } | { readonly kind: 'removed' | 'absent' };

/** Resolves once the marker is committed. Rejects with the errors of a write, INVALID_CONFIG or INVALID_REQUEST. */
export async function eraseRecords(context: EraseRecordsContext, ask: EraseRecordsParams): Promise<EraseRecordsResult> {
  const { key, records, validateOnly } = ask;
  const replica = await erasableReplica(context, ask);
  const { leader } = replica.state;
  if (leader === undefined) throw new DomainError('NOT_AVAILABLE', `${replica.name} is changing its leader`);
  assertServable(leader);
  const log = replica.openLog();
  const { endOffset } = log;
  const append = (range: Omit<Erasure, 'key'>): Promise<void> => {
    // Another leader may have replaced the records that were just checked.
    if (replica.state.leader !== leader)
      throw new DomainError('NOT_AVAILABLE', `${replica.name} has changed its leader`);
    return new Promise((resolve, reject) => {
      context.producer.erase(ask, { key, ...range }, (outcome) =>
        isDomainError(outcome) ? reject(outcome) : resolve(),
      );
    });
  };
  // A former leader lacks its successor's records. The caller would leave them in place, and take them for erased or absent.
  const confirmEnd = async (): Promise<void> => {
    if ((await new EndCheck(context).doubt(replica, leader.leaderEpoch)) === undefined) return;
    const text = `the controllers do not confirm that this broker still leads ${replica.name}`;
    throw new DomainError('NOT_AVAILABLE', text, { retryAfterMs: 100 });
  };
  if ('beforeOffset' in records) {
    const toOffset = Math.min(records.beforeOffset, endOffset);
    if (!validateOnly && toOffset > 0) await append({ fromOffset: 0, toOffset });
    else await confirmEnd();
    return { found: undefined, endOffset };
  }
  const lookup = await lookUp(log, key, records.offset);
  if (lookup.kind === 'absent') await confirmEnd();
  if (!validateOnly) await append(rangeOf(replica, lookup, records.offset));
  return { found: lookup.kind, endOffset };
}

async function erasableReplica(
  context: EraseRecordsContext,
  { target, topicId, key }: EraseRecordsParams,
): Promise<Replica> {
  const { partitions, latest, listener, assertServing } = context;
  assertServing();
  const find = (): Replica => partitions.leading(target.topic, target.partition, listener);
  // The setting may have just been changed.
  if (!find().config.isErasable) await latest.reachUnlessDown();
  const replica = find();
  const { isErasable, maxMessageBytes } = replica.config;
  if (isReplaced(topicId, replica.topicId)) throw topicReplaced(replica.topic);
  if (!isErasable)
    throw new DomainError('INVALID_CONFIG', `erasing records needs erasable=true on the topic ${replica.topic}`);
  // Records that were stored under a higher limit stay erasable.
  const keyBytesMax = Math.max(maxMessageBytes, 1024 * 1024);
  if (key.length < 1 || key.length > keyBytesMax)
    throw new DomainError('INVALID_REQUEST', `the key to erase must have 1 to ${keyBytesMax} bytes, not ${key.length}`);
  return replica;
}

async function lookUp(log: PartitionLog, key: Uint8Array, offset: number): Promise<Lookup> {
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
      return hasKey ? { kind: 'found', header } : { kind: 'absent' };
    }
    return { kind: 'removed' };
  } finally {
    lease?.release();
  }
}

/** In a compacted topic, the values that the record has replaced must not become current again. An aborted record replaced none. */
function rangeOf(replica: Replica, lookup: Lookup, offset: number): Omit<Erasure, 'key'> {
  if (lookup.kind === 'absent')
    throw new DomainError('INVALID_REQUEST', `${replica.name} has no record with this key at offset ${offset}`);
  const own = { fromOffset: offset, toOffset: offset + 1 };
  if (lookup.kind !== 'found' || !replica.config.compacts) return own;
  const { attributes, producerId } = lookup.header;
  if ((attributes & attribute.transactional) === 0) return { ...own, fromOffset: 0 };
  const log = replica.openLog();
  const isOwn = (each: { readonly producerId: bigint; readonly firstOffset: number }): boolean =>
    each.producerId === producerId && each.firstOffset <= offset;
  if ([...log.openTransactions()].some(isOwn)) {
    const text = `the record at offset ${offset} of ${replica.name} is in an open transaction, whose outcome decides whether it replaces the key's value`;
    throw new DomainError('NOT_AVAILABLE', text, { retryAfterMs: 200 });
  }
  return log.abortedTransactions(offset, offset + 1).some(isOwn) ? own : { ...own, fromOffset: 0 };
}
