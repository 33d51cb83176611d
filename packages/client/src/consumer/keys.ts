/** The options `onlyKeys` and `from: { last }`, and the calls of a gateway's KeyService that serve them. */

import { create, type MessageInitShape, toBinary } from '@bufbuild/protobuf';
import {
  type FindLastRequestSchema,
  type FindLastResponse,
  KeyService,
  SubscribeKeysRequestSchema,
} from '@fleetmq/gen/client/keys';
import { DomainError, toLatin1, toOffset } from '@fleetmq/shared';
import { type CallBounds, checkArgument } from '../options/call-bounds.ts';
import { checkOptions, is, type Rule } from '../options/check-options.ts';
import { checkBody, toClientError, toDuration } from '../rpc/errors.ts';
import type { Metadata } from '../rpc/metadata.ts';
import type { PartitionRef, Position } from '../rpc/offsets.ts';
import { type Plain, plainSerde, type Serde } from '../values/serde.ts';
import { type Cut, cutAt } from './cut.ts';
import type { PartitionProgress } from './progress.ts';
import type { SubscribeHead } from './wire.ts';

/** Up to 5,000 keys, or the text or bytes that the encoded keys begin with. */
export type OnlyKeys<Key> = readonly (Key extends Uint8Array ? Plain : Key)[] | { readonly prefix: Plain };

/** The newest 1 to 10,000 records. */
export interface Last {
  readonly last: number;
}

export interface Selection {
  readonly keys: Uint8Array[];
  readonly prefixes: Uint8Array[];
  /** Whether a subscription may leave out the keys whose membership has ended. */
  readonly skipsDenied?: boolean;
}

const expected = 'a list of up to 5,000 keys, or { prefix }';
const isPlain = (value: unknown): value is Plain => typeof value === 'string' || value instanceof Uint8Array;

/** Accepts every evident attempt to select keys, which `selectionOf` then checks, because ignoring it would read them all. */
export const onlyKeysRule: Rule = is.rule(expected, (value) => typeof value === 'object' || typeof value === 'string');

export const isLast = (from: unknown): from is Last => 'last' in Object(from);

/** Throws INVALID_REQUEST, or whatever the codec throws. */
export function selectionOf(onlyKeys: unknown, serde: Partial<Serde<unknown>> = plainSerde): Selection | undefined {
  if (onlyKeys === undefined) return undefined;
  const { prefix } = Object(onlyKeys);
  if ('prefix' in Object(onlyKeys)) {
    checkOptions('onlyKeys', onlyKeys as object, { prefix: is.anything }, { code: 'INVALID_REQUEST' });
    const nonEmpty = is.rule('text or bytes, and not empty', (value) => isPlain(value) && value.length > 0);
    checkArgument('onlyKeys.prefix', prefix, nonEmpty);
    return { keys: [], prefixes: [Uint8Array.from(plainSerde.encode(prefix))] };
  }
  const keys = Array.isArray(onlyKeys) ? [...onlyKeys] : [];
  const isValid = Array.isArray(onlyKeys) && keys.length <= 5_000 && keys.every((key) => (key ?? '') !== '');
  checkArgument(
    'onlyKeys',
    onlyKeys,
    is.rule(expected, () => isValid),
  );
  return { keys: keys.map((key) => Uint8Array.from(serde.encode?.(key) ?? plainSerde.encode(key))), prefixes: [] };
}

/** A gateway refuses such a selection, so its caller must not send it. */
export function selectsNothing(selection: Selection | undefined): boolean {
  return selection !== undefined && selection.keys.length + selection.prefixes.length === 0;
}

/** Like `selectionOf`, but an empty list is taken for a mistake. */
export function nonEmptySelectionOf(...args: Parameters<typeof selectionOf>): Selection | undefined {
  const selection = selectionOf(...args);
  if (!selectsNothing(selection)) return selection;
  throw new DomainError(
    'INVALID_REQUEST',
    'onlyKeys is empty, which only history() and a consumer from its cursor accept',
  );
}

export function withoutKeys(selection: Selection, denied: readonly Uint8Array[]): Selection {
  const names = new Set(denied.map(toLatin1));
  return { ...selection, keys: selection.keys.filter((key) => !names.has(toLatin1(key))) };
}

/** The partitions must be of one topic. */
export function encodeSubscribeKeys(
  { clientId, heartbeatMs, maxAgeMs }: SubscribeHead,
  selection: Selection,
  partitions: readonly PartitionProgress[],
): Uint8Array {
  const { topic, topicId } = partitions[0] as PartitionProgress;
  const request = create(SubscribeKeysRequestSchema, {
    clientId,
    topic,
    topicId,
    selection,
    skipsDeniedKeys: selection.skipsDenied ?? false,
    heartbeatInterval: toDuration(heartbeatMs),
    maxAge: toDuration(maxAgeMs),
    partitions: partitions.map(({ partition, fetched, end, awaited }) => {
      return { partition, offset: BigInt(fetched), awaitedOffset: BigInt(end ?? awaited) };
    }),
  });
  return toBinary(SubscribeKeysRequestSchema, request);
}

/** Returns where the last records begin in partitions of one topic. */
export async function findLast<Target extends PartitionRef>(
  { metadata, clientId }: { readonly metadata: Metadata; readonly clientId: string },
  targets: readonly Target[],
  {
    ends,
    ...wanted
  }: { readonly count: number; readonly selection: Selection | undefined; readonly ends: readonly number[] },
  bounds: CallBounds,
): Promise<{ readonly starts: ReadonlyMap<Target, number>; readonly isPartial: boolean }> {
  const { topic } = targets[0] as Target;
  const partitions = targets.map(({ partition }) => partition);
  const request = { ...wanted, clientId, topic, partitions, endOffsets: ends.map(BigInt) };
  const { offsets, partial } = await callFindLast(metadata, request, bounds);
  const starts = new Map(targets.map((target, index) => [target, toOffset(offsets[index] as bigint)]));
  return { starts, isPartial: partial };
}

/** Takes the offsets of positions in one topic, and corrects those of times for the selected keys. */
export async function findCuts(
  { metadata, clientId }: { readonly metadata: Metadata; readonly clientId: string },
  places: readonly (PartitionRef & { readonly position: Position })[],
  { offsets, selection }: { readonly offsets: readonly number[]; readonly selection: Selection | undefined },
  bounds: CallBounds,
): Promise<Cut[]> {
  const cuts = offsets.map(cutAt);
  if (selection === undefined || selectsNothing(selection)) return cuts;
  const timed = places.flatMap(({ position, ...place }, index) =>
    position instanceof Date ? { ...place, index, timeMs: Math.max(0, position.getTime()) } : [],
  );
  for (const timeMs of new Set(timed.map((each) => each.timeMs))) {
    const asked = timed.filter((each) => each.timeMs === timeMs);
    const request = {
      clientId,
      selection,
      topic: (asked[0] as PartitionRef).topic,
      count: 1,
      timeMs: BigInt(timeMs),
      partitions: asked.map(({ partition }) => partition),
      endOffsets: asked.map(({ index }) => BigInt(offsets[index] as number)),
    };
    const found = await callFindLast(metadata, request, bounds).catch((error: DomainError) => {
      // Such a feed continues without its lost keys, which only the feed itself learns.
      if (error.code !== 'UNAUTHORIZED' || !selection.skipsDenied) throw error;
    });
    for (const [at, { index }] of asked.entries()) {
      const end = found?.laterOffsets[at];
      if (end !== undefined) cuts[index] = { start: Number(found?.offsets[at]), end: Number(end), timeMs };
    }
  }
  return cuts;
}

function callFindLast(
  metadata: Metadata,
  request: MessageInitShape<typeof FindLastRequestSchema>,
  bounds: CallBounds,
): Promise<FindLastResponse> {
  return metadata
    .call(bounds, async (channel, call) =>
      checkBody(await channel.unary(KeyService.method.findLast, request, call), request.topic ?? ''),
    )
    .catch((thrown: unknown) => Promise.reject(explainKeyError(thrown)));
}

export function explainKeyError(thrown: unknown): DomainError {
  const cause = toClientError(thrown);
  if (cause.code !== 'UNIMPLEMENTED') return cause;
  const text = 'onlyKeys and from: { last } need the url of a gateway';
  return new DomainError(cause.code, text, { cause });
}
