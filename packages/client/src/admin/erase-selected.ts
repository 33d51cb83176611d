/** Implements `admin.erase` for all that a subject, a key or a prefix selects in a topic or queue. The servers do the searching. */
import { type EraseSelectedResponse, ErasureService, type SearchedOffsets } from '@fleetmq/gen/client/erasure';
import { DomainError } from '@fleetmq/shared';
import { type CallBounds, checkArgument, checkCall } from '../options/call-bounds.ts';
import { checkOptions, is, type Rule } from '../options/check-options.ts';
import type { Metadata, TopicView } from '../rpc/metadata.ts';
import { type Plain, plainSerde } from '../values/serde.ts';
import type { AdminCalls } from './calls.ts';
import { eraseJobs } from './erase-jobs.ts';
import { type ErasureStatus, erasureStatus } from './erasure-status.ts';

/** What an end user wrote, or what has this key or key prefix. Keys are given as they are stored. */
export type EraseSelector = { readonly subject: string } | { readonly key: Plain } | { readonly keyPrefix: Plain };

/** How far a search has come. */
export interface EraseProgress {
  /** The records or jobs that have been found, without those that were erased before. */
  readonly count: number;
  /** For a queue: the records of its jobs' output that have been found in stream topics. Absent if there are none. */
  readonly chunkCount?: number;
  /** The share of the topic or queue that has been searched, from 0 to 1. */
  readonly fraction: number;
  /** Describes whatever could not be searched or erased. */
  readonly notErased: readonly string[];
}

/** The options of an `admin.erase` that searches. It takes exactly one of `subject`, `keyPrefix` and `anyOf`. */
export interface EraseSelectedOptions extends CallBounds {
  /** Erases all that this end user wrote. */
  readonly subject?: string;
  /** Erases all that has a key with this prefix, whoever wrote it. */
  readonly keyPrefix?: Plain;
  /** Erases all that any of these selects, in one search. It takes up to 1,000 entries. */
  readonly anyOf?: readonly EraseSelector[];
  /** Only counts. */
  readonly dryRun?: boolean;
  /** Called after each request. */
  readonly onProgress?: (progress: EraseProgress) => void;
}

/** What a search has erased, and what still holds the bytes. A dry run has the dates that erasing now would give. */
export interface EraseResult extends Omit<EraseProgress, 'fraction'>, ErasureStatus {}

interface Search {
  readonly selector: { subjects: string[]; keys: Uint8Array[]; keyPrefixes: Uint8Array[] };
  readonly validateOnly: boolean;
}

export const keyRule: Rule = is.rule(
  'text or bytes, and not empty',
  (value) => (typeof value === 'string' || value instanceof Uint8Array) && value.length > 0,
);
export const subjectRule: Rule = is.rule('text, and not empty', (value) => is.string.accepts(value) && value !== '');
export const searchNames = ['subject', 'keyPrefix', 'anyOf'] as const;

const selectorRules = { subject: subjectRule, key: keyRule, keyPrefix: keyRule };
const optionRules = {
  subject: subjectRule,
  keyPrefix: keyRule,
  anyOf: is.rule('a list', Array.isArray),
  dryRun: is.boolean,
  onProgress: is.function,
};
const hints = { key: "use ifSubject to check one record's author, or anyOf to erase both a key and a subject" };
const notErasedMax = 100;
/** A busy broker gives a search only a small share of its time. */
const attemptMinMs = 30_000;

export async function eraseSelected(
  calls: AdminCalls,
  metadata: Metadata,
  topic: string,
  given: EraseSelectedOptions,
): Promise<EraseResult> {
  const options = checkCall('erase()', given, optionRules, { hints });
  const name = onlyOneOf(searchNames, given, optionRules);
  const selector = selectorOf(options.anyOf ?? [{ [name]: options[name] }]);
  const search = { selector, validateOnly: options.dryRun === true };
  const bounds = calls.bounds(options);
  // The status needs a gateway, and that must not turn out only once the records are erased.
  calls.assertGateway();
  const view = await metadata.refresh(topic, bounds);
  const steps =
    view.cleanupPolicy === 'queue'
      ? eraseJobs(calls, metadata, topic, search, bounds)
      : eraseRecords(calls, view, search, bounds);
  let progress: EraseProgress = { count: 0, fraction: 0, notErased: [] };
  for await (progress of steps) options.onProgress?.(progress);
  const { fraction, ...found } = progress;
  return { ...found, ...(await erasureStatus(calls, topic, bounds)) };
}

/** Two selectors side by side could mean what both select or what either does, so that is refused. */
function onlyOneOf<Name extends string>(
  names: readonly Name[],
  given: Partial<Record<Name, unknown>>,
  rules: Record<NoInfer<Name>, Rule>,
): Name {
  const [name, ...others] = names.filter((each) => each in given);
  if (name === undefined || others.length > 0)
    throw new DomainError('INVALID_REQUEST', `erase() expected exactly one of ${names.join(', ')}`);
  checkArgument(name, given[name], rules[name]);
  return name;
}

function selectorOf(entries: readonly { subject?: string; key?: Plain; keyPrefix?: Plain }[]): Search['selector'] {
  const selector: Search['selector'] = { subjects: [], keys: [], keyPrefixes: [] };
  for (const entry of entries) {
    const { subject, key, keyPrefix } = checkOptions('anyOf', entry, selectorRules, {
      code: 'INVALID_REQUEST',
    });
    onlyOneOf(['subject', 'key', 'keyPrefix'], entry, selectorRules);
    if (subject !== undefined) selector.subjects.push(subject);
    if (key !== undefined) selector.keys.push(Uint8Array.from(plainSerde.encode(key)));
    if (keyPrefix !== undefined) selector.keyPrefixes.push(Uint8Array.from(plainSerde.encode(keyPrefix)));
  }
  return selector;
}

async function* eraseRecords(
  calls: AdminCalls,
  { name: topic, topicId, partitions }: TopicView,
  search: Search,
  bounds: CallBounds,
): AsyncGenerator<EraseProgress> {
  const call = (partition: number, offsets?: SearchedOffsets): Promise<EraseSelectedResponse> => {
    const topicPartition = { topic, partition };
    const request = { clientId: calls.clientId, topicPartition, topicId, ...search, ...(offsets && { offsets }) };
    return calls.idempotent(
      bounds,
      (channel, each) => channel.unary(ErasureService.method.eraseSelected, request, each),
      attemptMinMs,
    );
  };
  const notErased: string[] = [];
  let count = 0;
  let partitionCount = partitions.length;
  for (let partition = 0; partition < partitionCount; partition++) {
    let response = await call(partition);
    const total = lengthOf(response.remaining);
    // A leader may know of partitions that were just added.
    partitionCount = Math.max(partitionCount, response.partitionCount);
    while (response.remaining !== undefined) {
      yield { count, notErased, fraction: (partition + 1 - lengthOf(response.remaining) / total) / partitionCount };
      response = await call(partition, response.remaining);
      count += response.count;
      if (response.unreadable === undefined || notErased.length === notErasedMax) continue;
      const { fromOffset, toOffset } = response.unreadable;
      notErased.push(
        `offsets ${fromOffset} to ${toOffset - 1n} of partition ${partition} are corrupt or cannot be decoded, so they were not searched`,
      );
    }
  }
  yield { count, notErased, fraction: 1 };
}

function lengthOf(offsets: SearchedOffsets | undefined): number {
  return offsets === undefined ? 0 : Number(offsets.toOffset - offsets.fromOffset);
}
