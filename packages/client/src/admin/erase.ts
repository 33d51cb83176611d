/**
 * Implements `admin.erase`. It first asks the leaders what they have, and then erases exactly that, so that a retry cannot
 * reach a newer record. A key can be in any partition, so it asks all of them unless the caller names one.
 */
import { ConsumerService, type EraseRecordsRequest, ErasureTarget } from '@fleetmq/gen/client/consumer';
import { chunksOf, DomainError, partitionOfKey } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkArgument, checkCall } from '../options/call-bounds.ts';
import { is } from '../options/check-options.ts';
import { topicName } from '../producer/append.ts';
import type { Metadata } from '../rpc/metadata.ts';
import { askLeaders } from '../rpc/offsets.ts';
import { type Plain, plainSerde } from '../values/serde.ts';
import { idRule } from './arguments.ts';
import type { AdminCalls } from './calls.ts';

/** The options of `admin.erase`. */
export interface EraseOptions extends CallBounds {
  /** The key as it is stored: text, or the bytes that its codec has produced. */
  readonly key: Plain;
  /** The offset of the one record to erase. Leave it out to erase all earlier records of the key. */
  readonly offset?: number;
  /** The record's partition. By default, every partition is searched. */
  readonly partition?: number;
}

interface Survey {
  readonly partition: number;
  readonly target: ErasureTarget;
  readonly endOffset: bigint;
}

const keyRule = is.rule(
  'text or bytes, and not empty',
  (value) => (typeof value === 'string' || value instanceof Uint8Array) && value.length > 0,
);
const offsetRule = is.integer(0, Number.MAX_SAFE_INTEGER);
const callsAtOnce = 32;

export async function erase(calls: AdminCalls, metadata: Metadata, topic: string, given: EraseOptions): Promise<void> {
  const options = checkEraseOptions(topic, given);
  const { offset, partition: named } = options;
  const key = Uint8Array.from(plainSerde.encode(options.key));
  const bounds = calls.bounds(options);
  const { topicId, partitions } = await metadata.refresh(topic, bounds);
  const call = async (partition: number, records: EraseRecordsRequest['records'], validateOnly: boolean) => {
    const topicPartition = { topic, partition };
    const request = { clientId: calls.clientId, topicPartition, topicId, key, records, validateOnly };
    const [response] = await askLeaders(
      metadata,
      [{ ...topicPartition, extra: undefined }],
      bounds,
      async (channel, _, each) => [await channel.unary(ConsumerService.method.eraseRecords, request, each)],
    );
    return { ...(response as NonNullable<typeof response>), partition };
  };
  const recordsBefore = (endOffset: bigint): EraseRecordsRequest['records'] =>
    offset === undefined ? { case: 'beforeOffset', value: endOffset } : { case: 'offset', value: BigInt(offset) };

  const surveys: Survey[] = named === undefined ? [] : [await call(named, recordsBefore(0n), true)];
  let count = named === undefined ? partitions.length : 0;
  while (surveys.length < count) {
    const next = Array.from({ length: Math.min(callsAtOnce, count - surveys.length) }, (_, at) => surveys.length + at);
    const responses = await Promise.all(next.map((partition) => call(partition, recordsBefore(0n), true)));
    surveys.push(...responses);
    // A leader may know of partitions that were just added.
    count = Math.max(count, ...responses.map(({ partitionCount }) => partitionCount));
  }
  const home = named ?? partitionOfKey(key, count);
  const chosen = offset === undefined ? surveys : choosePartitions(surveys, home, `offset ${offset} of ${topic}`);
  for (const some of chunksOf(chosen, callsAtOnce))
    await Promise.all(some.map(({ partition, endOffset }) => call(partition, recordsBefore(endOffset), false)));
}

/** Always strict, because a misspelled or undefined `offset` would erase all of the key's records. */
function checkEraseOptions(topic: string, given: EraseOptions): EraseOptions {
  checkArgument('topic', topic, topicName);
  const options = checkCall({ isStrict: true }, 'erase()', given, {
    key: keyRule,
    offset: offsetRule,
    partition: idRule,
  });
  checkArgument('key', options.key, keyRule);
  if ('offset' in given) checkArgument('offset', given.offset, offsetRule);
  return options;
}

/**
 * Returns the partitions in which to erase an offset. `home` is where the default partitioner puts the key. A record that
 * is found elsewhere may not be the one meant if another partition's has been removed, as by an earlier call.
 */
function choosePartitions(surveys: readonly Survey[], home: number, where: string): Survey[] {
  const found = surveys.filter(({ target }) => target === ErasureTarget.FOUND);
  const removed = surveys.filter(({ target }) => target === ErasureTarget.REMOVED);
  if (found.length + removed.length === 0)
    throw new DomainError('INVALID_REQUEST', `there is no record with this key at ${where}`);
  if (found.length === 0) return removed;
  if (found.length === 1 && (removed.length === 0 || found[0]?.partition === home)) return found;
  const candidates = [...found, ...removed].slice(0, 10).map(({ partition }) => partition);
  const text = `${where} may mean a record in any of the partitions ${candidates.join(', ')}: pass the record's partition`;
  throw new DomainError('INVALID_REQUEST', text);
}
