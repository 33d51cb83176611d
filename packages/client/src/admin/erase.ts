/**
 * Implements `admin.erase`. For a key, it first asks the leaders what they have, and then erases exactly that, so that a retry cannot
 * reach a newer record. A key can be in any partition, so it asks all of them unless the caller names one.
 */

import { create } from '@bufbuild/protobuf';
import {
  AuthoredOffsetSchema,
  ConsumerService,
  type EraseRecordsRequest,
  ErasureTarget,
} from '@fleetmq/gen/client/consumer';
import { chunksOf, DomainError, partitionOfKey } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkArgument, checkCall } from '../options/call-bounds.ts';
import { is } from '../options/check-options.ts';
import { topicName } from '../producer/append.ts';
import type { Metadata, TopicView } from '../rpc/metadata.ts';
import { askLeaders } from '../rpc/offsets.ts';
import { type Plain, plainSerde } from '../values/serde.ts';
import { idRule } from './arguments.ts';
import type { AdminCalls } from './calls.ts';
import {
  type EraseResult,
  type EraseSelectedOptions,
  eraseSelected,
  keyRule,
  searchNames,
  subjectRule,
} from './erase-selected.ts';

/** The options of `admin.erase` for one record or one key. */
export interface EraseOptions extends CallBounds {
  /** The key as it is stored: text, or the bytes that its codec has produced. */
  readonly key: Plain;
  /** The offset of the one record to erase. Leave it out to erase all earlier records of the key. */
  readonly offset?: number;
  /** The record's partition. By default, every partition is searched. */
  readonly partition?: number;
  /** Erases the record only if this end user wrote it. It needs `partition` and `offset`. */
  readonly ifSubject?: string;
}

interface Survey {
  readonly partition: number;
  readonly target: ErasureTarget;
  readonly endOffset: bigint;
}

const offsetRule = is.integer(0, Number.MAX_SAFE_INTEGER);
const callsAtOnce = 32;

export async function erase(
  calls: AdminCalls,
  metadata: Metadata,
  topic: string,
  given: EraseOptions | EraseSelectedOptions,
): Promise<EraseResult | undefined> {
  checkArgument('topic', topic, topicName);
  if (isSearch(given)) return await eraseSelected(calls, metadata, topic, given);
  const options = checkEraseOptions(given);
  const key = Uint8Array.from(plainSerde.encode(options.key));
  const view = await metadata.refresh(topic, calls.bounds(options));
  const eraseIn = view.cleanupPolicy === 'queue' ? eraseInQueue : eraseInTopic;
  await eraseIn(calls, metadata, view, { ...options, key });
  return undefined;
}

function isSearch(given: EraseOptions | EraseSelectedOptions): given is EraseSelectedOptions {
  return searchNames.some((name) => name in Object(given));
}

/** This form has no result, so it fails if something is left. */
async function eraseInQueue(
  calls: AdminCalls,
  metadata: Metadata,
  { name }: TopicView,
  options: EraseOptions,
): Promise<void> {
  if (options.offset !== undefined || options.partition !== undefined) {
    const text = `${name} is a queue, whose jobs are erased by key or subject: to remove one job, cancel or discard it`;
    throw new DomainError('INVALID_CONFIG', text);
  }
  const { notErased } = await eraseSelected(calls, metadata, name, {
    anyOf: [{ key: options.key }],
    ...calls.bounds(options),
  });
  if (notErased.length > 0) throw new DomainError('INVALID_REQUEST', `not all was erased in ${name}: ${notErased[0]}`);
}

async function eraseInTopic(
  calls: AdminCalls,
  metadata: Metadata,
  { name: topic, topicId, partitions }: TopicView,
  options: EraseOptions & { readonly key: Uint8Array },
): Promise<void> {
  const { key, offset, partition: named, ifSubject } = options;
  const bounds = calls.bounds(options);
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
  if (ifSubject !== undefined) {
    const value = create(AuthoredOffsetSchema, { offset: BigInt(offset as number), subject: ifSubject });
    await call(named as number, { case: 'authored', value }, false);
    return;
  }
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

/** An `offset` that is undefined must be refused, because it would erase all of the key's records. */
function checkEraseOptions(given: EraseOptions): EraseOptions {
  const options = checkCall(
    'erase()',
    given,
    {
      key: keyRule,
      offset: offsetRule,
      partition: idRule,
      ifSubject: subjectRule,
    },
    { hints: { dryRun: 'to count, use anyOf: [{ key }] in place of key' } },
  );
  checkArgument('key', options.key, keyRule);
  if ('offset' in given) checkArgument('offset', given.offset, offsetRule);
  if ('ifSubject' in given) {
    checkArgument('ifSubject', given.ifSubject, subjectRule);
    checkArgument('offset', given.offset, offsetRule);
    checkArgument('partition', given.partition, idRule);
  }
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
