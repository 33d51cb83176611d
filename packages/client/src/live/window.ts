/**
 * The newest records of a view, or of one of its keys. It decides their order, which of them replace others, and which fall out.
 *
 * Invariant: it has every record that it was given from `startOffsets` on, unless that was removed. Older pages therefore join without a gap.
 */
import { assert } from '@fleetmq/shared';
import type { ViewRecord } from './view-types.ts';

export interface Entry<Value> {
  readonly key: string;
  readonly partition: number;
  readonly offset: number;
  /** The time by which history orders the records of different partitions. */
  readonly timeMs: number;
  /** Undefined if it is invalid. */
  readonly record: ViewRecord<Value> | undefined;
  /** The entries with the same identity are versions of one item. */
  readonly identity: string;
  isEdit: boolean;
  /** The record with the versions that it replaces, kept so that a UI can compare objects. */
  edited?: ViewRecord<Value>;
}

/** The versions of one record, oldest first. */
export type Item<Value> = [Entry<Value>, ...Entry<Value>[]];

/** Edits and invalid records are not items, but must not fill the memory either. A streamed reply has hundreds of edits. */
const entriesPerItemMax = 200;
const spareEntries = 5_000;

export class Window<Value> {
  /** How many items it keeps. */
  capacity: number;
  hasOlder = false;
  /** Set until an added key has had a page. Its feed alone can fill the window with records that are not the newest. */
  needsPage = false;
  /** By partition. One that is missing starts at 0. */
  startOffsets: number[] = [];
  entries: Entry<Value>[] = [];
  items: Item<Value>[] = [];
  /** No record that it lacks is later than this. An earlier one, from a partition that is behind, would hide those in between. */
  #startMs = 0;

  constructor(capacity: number) {
    this.capacity = capacity;
  }

  /** How many older records would fill it, if they are all items. */
  get missingCount(): number {
    if (this.needsPage) return this.capacity;
    return this.hasOlder && this.entries.length < this.#entriesMax ? this.capacity - this.items.length : 0;
  }

  get #entriesMax(): number {
    return entriesPerItemMax * this.capacity + spareEntries;
  }

  /** Moves the start back to that of a page, which must be added next. */
  extendTo(page: readonly Entry<Value>[], hasOlder: boolean, startOffsets: readonly number[] = []): void {
    this.hasOlder = hasOlder;
    this.needsPage = false;
    this.startOffsets = [...startOffsets];
    this.#startMs = hasOlder && page.length > 0 ? Math.min(...page.map(({ timeMs }) => timeMs)) : 0;
  }

  /** Ignores the entries that it already has. */
  add(entries: readonly Entry<Value>[]): void {
    const inRange = entries.filter(({ partition, offset }) => offset >= (this.startOffsets[partition] ?? 0));
    const byPosition = new Map([...inRange, ...this.entries].map((each) => [`${each.partition} ${each.offset}`, each]));
    this.#set(inHistoryOrder([...byPosition.values()], (entry) => entry));
  }

  remove(isRemoved: (entry: Entry<Value>) => boolean): void {
    if (this.entries.some(isRemoved)) this.#set(this.entries.filter((entry) => !isRemoved(entry)));
  }

  #set(entries: Entry<Value>[]): void {
    const items = itemsOf(entries);
    const lastExcess = items[items.length - this.capacity - 1];
    const droppedCount = Math.max(
      lastExcess ? entries.indexOf(lastExcess[0]) + 1 : 0,
      entries.length - this.#entriesMax,
      entries.findLastIndex(({ timeMs }) => timeMs < this.#startMs) + 1,
    );
    const dropped = new Set(entries.splice(0, droppedCount));
    for (const { partition, offset, timeMs } of dropped) {
      this.startOffsets[partition] = offset + 1;
      this.#startMs = Math.max(this.#startMs, timeMs);
    }
    // Otherwise an edit would appear as a new record when its original falls out.
    for (const [first, ...edits] of items) if (dropped.has(first)) for (const edit of edits) edit.isEdit = true;
    this.hasOlder ||= dropped.size > 0;
    this.entries = entries;
    this.items = items.filter(([first]) => !dropped.has(first));
    assert(this.items.length <= this.capacity, 'a view has more items than its limit');
  }
}

/** Sorts by time, except that each partition keeps the order of its offsets. */
export function inHistoryOrder<Each>(
  all: readonly Each[],
  entryOf: (each: Each) => Pick<Entry<unknown>, 'partition' | 'offset' | 'timeMs'>,
): Each[] {
  const newestFirst = all.map((each) => {
    const { partition, offset, timeMs } = entryOf(each);
    return { each, partition, offset, timeMs };
  });
  newestFirst.sort((a, b) => b.offset - a.offset);
  const earliestMs: number[] = [];
  for (const entry of newestFirst) {
    entry.timeMs = Math.min(entry.timeMs, earliestMs[entry.partition] ?? entry.timeMs);
    earliestMs[entry.partition] = entry.timeMs;
  }
  return newestFirst
    .sort((a, b) => a.timeMs - b.timeMs || b.partition - a.partition || a.offset - b.offset)
    .map(({ each }) => each);
}

export function recordOf<Value>(item: Item<Value>): ViewRecord<Value> {
  const original = item[0].record as ViewRecord<Value>;
  if (item.length === 1) return original;
  const replaces = item.flatMap(({ record }) => record ?? []);
  const newest = replaces.pop() as ViewRecord<Value>;
  const last = item[replaces.length] as Entry<Value>;
  if (last.edited?.replaces.length !== replaces.length || last.edited.id !== original.id)
    last.edited = { ...newest, id: original.id, replaces };
  return last.edited;
}

function itemsOf<Value>(entries: readonly Entry<Value>[]): Item<Value>[] {
  const items = new Map<string, Item<Value>>();
  for (const entry of entries) {
    const item = items.get(entry.identity);
    if (item !== undefined) item.push(entry);
    else if (entry.record !== undefined && !entry.isEdit) items.set(entry.identity, [entry]);
  }
  return [...items.values()];
}
