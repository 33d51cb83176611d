/**
 * Turns the oldest waiting writes of one partition into one batch. Pure. Each update sees the results of the writes
 * before it, so calls in one process never conflict with each other.
 */
import { DomainError } from '@fleetmq/shared';
import type { OutgoingRecord } from '../producer/batch.ts';
import { acceptRecord, keepRecord } from '../producer/record.ts';
import { codec } from '../values/serde.ts';
import { copyingDecoder, type Entries, partitionerAdvice, sizeOf } from './entries.ts';
import type { TableSettings } from './options.ts';

/** Returns the key's new value, `null` to delete the key, or `undefined` to leave it as it is. */
export type Updater<Value> = (current: Value | undefined) => Value | null | undefined;

export interface Write<Value> {
  readonly id: string;
  readonly keyBytes: Uint8Array;
  /** An update's function, or the finished record of another write. */
  readonly change: Updater<Value> | OutgoingRecord;
  /** Whether the record is written only if the key has no value. */
  readonly isCreation?: boolean;
  /** The partition of a key that is being deleted, which need not be the partitioner's choice. */
  readonly partition?: number | undefined;
  /** It was in a batch that was refused, and gets its own to find out whether it was the cause. */
  isAlone: boolean;
}

/** An update's resulting value, and the record to write, if there is one. */
export interface Effect<Value> {
  readonly value: Value | undefined;
  readonly record?: OutgoingRecord;
}

/** The planned effect of a write, provided that the entries are up to date. */
export type Step<Planned, Value> = { readonly write: Planned; readonly record?: OutgoingRecord } & (
  | { readonly value: Value | undefined }
  | { readonly error: unknown }
);

type Settings<Value> = Pick<TableSettings<unknown, Value>, 'topic' | 'value'>;

export interface PlanContext<Value> {
  readonly settings: Settings<Value>;
  readonly entries: Pick<Entries<unknown, Value>, 'byId' | 'copiesOf' | 'assertDecodable' | 'spareBytes'>;
  readonly partition: number;
  readonly bytesMax: number;
  readonly nowMs: number;
}

const writesMax = 1000;

/** Whether the write depends on the key's current value. */
export function isUpdate<Value>({ change, isCreation }: Write<Value>): boolean {
  return typeof change === 'function' || isCreation === true;
}

/** Throws INVALID_REQUEST, RECORD_TOO_LARGE, or whatever the codec throws. */
export function recordOf<Value>(
  { topic, value: serde }: Settings<Value>,
  key: Uint8Array,
  value: Value | null,
  nowMs: number,
): OutgoingRecord {
  return keepRecord(acceptRecord(topic, value, { key }, { key: codec.bytes, value: serde }, nowMs));
}

/** Plans at least the first write. Updates are never batched with the other writes, which need no condition. */
export function planBatch<Value, Planned extends Write<Value>>(
  writes: Iterable<Planned>,
  context: PlanContext<Value>,
): Step<Planned, Value>[] {
  const steps: Step<Planned, Value>[] = [];
  const planned = new Map<string, OutgoingRecord>();
  let bytes = 0;
  let { spareBytes } = context.entries;
  for (const write of writes) {
    const first = steps[0]?.write;
    const mayJoin = first === undefined || (!first.isAlone && !write.isAlone && isUpdate(first) === isUpdate(write));
    if (!mayJoin || steps.length === writesMax) break;
    try {
      const step = { write, ...stepOf(write, planned.get(write.id), context) };
      bytes += step.record?.cost ?? 0;
      if (first !== undefined && bytes > context.bytesMax) break;
      if (step.record !== undefined) {
        const growth = growthOf(write, step.record, planned.get(write.id), context);
        if (growth > spareBytes) throw tooLarge(context.settings.topic);
        spareBytes -= growth;
        planned.set(write.id, step.record);
      }
      steps.push(step);
    } catch (error) {
      steps.push({ write, error });
    }
  }
  return steps;
}

/** Returns the offset of the oldest record whose value one of these updates is given. */
export function oldestSeenOffset<Value>(
  steps: readonly Step<Write<Value>, Value>[],
  { entries, partition }: PlanContext<Value>,
): number | undefined {
  const offsets = steps.flatMap(({ write }) => {
    const entry = isUpdate(write) ? entries.byId.get(write.id) : undefined;
    return entry?.partition === partition ? entry.offset : [];
  });
  return offsets.length === 0 ? undefined : Math.min(...offsets);
}

function stepOf<Value>(
  { id, keyBytes, change, isCreation, partition: fixed }: Write<Value>,
  earlier: OutgoingRecord | undefined,
  { settings, entries, partition, nowMs }: PlanContext<Value>,
): Effect<Value> {
  const entry = entries.byId.get(id);
  const elsewhere = entries.copiesOf(id).find((copy) => copy.partition !== partition);
  if (elsewhere !== undefined && fixed === undefined) {
    const text = `the key is in partition ${elsewhere.partition} of ${settings.topic}, but the partitioner chooses ${partition}: ${partitionerAdvice}; give the table the partitioner that wrote the key, or delete() the key and write it again`;
    throw new DomainError('INVALID_CONFIG', text);
  }
  if (typeof change !== 'function' && !isCreation) return { value: undefined, record: change };
  entries.assertDecodable(partition, id, keyBytes);
  if (typeof change !== 'function') {
    const isAbsent = (earlier === undefined ? entry : earlier.value) === undefined;
    return { value: undefined, ...(isAbsent && { record: change }) };
  }
  // The function gets a copy, because a change in place would outlive an attempt that conflicts.
  const bytes = earlier === undefined ? entry && settings.value.encode(entry.value) : earlier.value;
  const decode = copyingDecoder(settings.value);
  const value = change(bytes && decode(bytes));
  if (value === undefined) return { value: bytes && decode(bytes) };
  if (typeof (value as Partial<PromiseLike<unknown>> | null)?.then === 'function') {
    throw new DomainError(
      'INVALID_REQUEST',
      'the function given to update() returned a promise: it must be synchronous',
    );
  }
  const record = recordOf(settings, keyBytes, value, nowMs);
  return { value: record.value && decode(record.value), record };
}

function growthOf<Value>(
  { id, keyBytes }: Write<Value>,
  record: OutgoingRecord,
  earlier: OutgoingRecord | undefined,
  { entries }: PlanContext<Value>,
): number {
  const before = earlier === undefined ? (entries.byId.get(id)?.size ?? 0) : sizeOf(keyBytes, earlier.value);
  return sizeOf(keyBytes, record.value) - before;
}

function tooLarge(topic: string): DomainError {
  const text = `the write would take the table of ${topic} past maxBytes: delete keys, or raise maxBytes in every process`;
  return new DomainError('LIMIT_EXCEEDED', text, { retriable: false });
}
