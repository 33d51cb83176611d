/**
 * The state of a view: it takes pages of history, new records, erasures and lost keys in any order, and says which page it needs next. Pure.
 * No page can bring back a record that has been erased, or whose key has been lost, while the page was in flight.
 */
import { erases } from '@fleetmq/record';
import { decodeOffsetCursor, encodeOffsetCursor, type HistoryCursor, type HistoryPosition } from '@fleetmq/shared';
import type { ConsumedErasure } from '../consumer/erasure.ts';
import type { ViewKeys, ViewSnapshot } from './view-types.ts';
import { type Entry, inHistoryOrder, recordOf, Window } from './window.ts';

export interface PageRequest {
  readonly onlyKeys: ViewKeys;
  readonly limit: number;
  readonly perKey: boolean;
  readonly before?: HistoryCursor;
}

export interface Page<Value> {
  readonly entries: readonly Entry<Value>[];
  readonly older?: HistoryCursor | undefined;
  readonly newer: HistoryCursor;
}

export type Erasure = Pick<ConsumedErasure<string>, 'key' | 'partition' | 'fromOffset' | 'toOffset'>;

const pageMax = 10_000;
/** A page has at least this many records after the first, so that a run of edits does not take one request each. */
const refillMin = 20;

export class ViewList<Value> {
  readonly deniedKeys = new Set<string>();
  #keys: ViewKeys;
  /** The same keys as a set, once they have changed. An earlier feed or page can still deliver others. */
  #listed: ReadonlySet<string> | undefined;
  readonly #perKey: boolean;
  /** By key or, without `perKey`, the only one under the empty key. */
  readonly #windows = new Map<string, Window<Value>>();
  #capacity = 0;
  /** Where the first page ends. Undefined until it has arrived. */
  #end: HistoryPosition | undefined;
  /** The erasures since the page in flight was requested. Undefined if none is in flight. */
  #erasures: Erasure[] | undefined;
  /** The keys that were added since then. The page may be older than the start of their feed. */
  readonly #addedKeys = new Set<string>();

  constructor(keys: ViewKeys, perKey: boolean) {
    this.#keys = keys;
    this.#perKey = perKey;
  }

  get content(): Pick<ViewSnapshot<Value>, 'records' | 'hasOlder' | 'deniedKeys' | 'invalidCount'> {
    const windows = [...this.#windows.values()];
    const items = windows.flatMap((window) => window.items);
    return {
      records: (this.#perKey ? inHistoryOrder(items, ([first]) => first) : items).map(recordOf),
      hasOlder: windows.some(({ hasOlder }) => hasOlder),
      deniedKeys: [...this.deniedKeys],
      invalidCount: windows.flatMap(({ entries }) => entries.filter(({ record }) => record === undefined)).length,
    };
  }

  get entryCount(): number {
    return [...this.#windows.values()].reduce((sum, { entries }) => sum + entries.length, 0);
  }

  /** Keeps the records of the keys that stay, and tries denied keys again. Returns false unless each listed key has its own window. */
  setKeys(keys: ViewKeys): boolean {
    const before = this.#allowedKeys;
    if (!this.#perKey || 'prefix' in before || 'prefix' in keys) return false;
    const known = new Set(before);
    this.#keys = keys;
    this.#listed = new Set(keys);
    this.deniedKeys.clear();
    for (const key of this.#windows.keys()) if (!this.#listed.has(key)) this.#windows.delete(key);
    for (const key of keys.filter((each) => !known.has(each))) {
      this.#windowOf(key).needsPage = true;
      this.#addedKeys.add(key);
    }
    return true;
  }

  /** Takes the place of a first page that was denied. The feed has every record from this cursor on. */
  startAt(cursor: HistoryCursor): void {
    this.#end = decodeOffsetCursor(cursor);
    const keys = 'prefix' in this.#keys ? [] : this.#keys;
    for (const key of keys) this.#windowOf(key).extendTo([], true, this.#end.offsets);
  }

  setCapacity(capacity: number): void {
    this.#capacity = capacity;
    for (const window of this.#windows.values()) window.capacity = capacity;
  }

  /** Returns undefined if the list is complete. Only the latest request's page may be added. */
  nextRequest(capacity: number): PageRequest | undefined {
    this.setCapacity(capacity);
    const request = this.#end === undefined ? this.#firstRequest() : this.#refillRequest(this.#end);
    this.#erasures = request && [];
    this.#addedKeys.clear();
    return request && { ...request, limit: Math.min(request.limit, pageMax) };
  }

  addPage(request: PageRequest, received: Page<Value>): void {
    const page = { ...received, entries: received.entries.filter(({ key }) => !this.#addedKeys.has(key)) };
    const isErased = (entry: Entry<Value>): boolean =>
      this.#erasures?.some((erasure) => covers(erasure, entry)) === true;
    this.#end ??= decodeOffsetCursor(page.newer);
    if (this.#perKey) this.#extendKeys(request, page);
    else if (!this.#extendAll(request, page, this.#end)) return;
    this.add(page.entries.filter((entry) => !isErased(entry)));
  }

  add(entries: readonly Entry<Value>[]): void {
    for (const [window, own] of this.#byWindow(entries)) window.add(own);
  }

  erase(erasure: Erasure): void {
    this.#erasures?.push(erasure);
    this.#windowOf(erasure.key).remove((entry) => covers(erasure, entry));
  }

  deny(keys: readonly string[]): void {
    for (const key of keys.filter((each) => this.#isWanted(each))) {
      this.deniedKeys.add(key);
      this.#windows.delete(key);
    }
    this.#windows.get('')?.remove(({ key }) => this.deniedKeys.has(key));
  }

  get #allowedKeys(): ViewKeys {
    return 'prefix' in this.#keys ? this.#keys : this.#keys.filter((key) => !this.deniedKeys.has(key));
  }

  #isWanted(key: string): boolean {
    return !this.deniedKeys.has(key) && (this.#listed?.has(key) ?? true);
  }

  #firstRequest(): PageRequest {
    return { onlyKeys: this.#allowedKeys, perKey: this.#perKey, limit: this.#capacity };
  }

  #refillRequest(end: HistoryPosition): PageRequest | undefined {
    const short = [...this.#windows].filter(([, window]) => window.missingCount > 0);
    const window = short[0]?.[1];
    if (window === undefined) return undefined;
    // Older items probably have as many edits as the loaded ones. Within one long run of edits, each page doubles what is loaded.
    const { entries, items, missingCount } = window;
    const expectedCount = Math.ceil((missingCount * entries.length) / Math.max(1, items.length));
    const limit = Math.max(missingCount, refillMin, Math.min(expectedCount, entries.length));
    if (!this.#perKey) return { onlyKeys: this.#allowedKeys, perKey: false, limit, before: cursorOf(window, end) };
    // Such a page has no cursor, so it includes the records that the keys already have.
    const keptCount = short.reduce((most, [, { entries }]) => Math.max(most, entries.length), 0);
    return { onlyKeys: short.slice(0, 5_000).map(([key]) => key), perKey: true, limit: keptCount + limit };
  }

  /** Returns false if the page does not adjoin the window, because new records have pushed others out meanwhile. */
  #extendAll({ before }: PageRequest, { entries, older }: Page<Value>, end: HistoryPosition): boolean {
    const window = this.#windowOf('');
    if (before !== undefined && before !== cursorOf(window, end)) return false;
    window.extendTo(entries, older !== undefined, older && decodeOffsetCursor(older).offsets);
    return true;
  }

  #extendKeys({ onlyKeys, limit }: PageRequest, { entries, newer }: Page<Value>): void {
    const { offsets } = decodeOffsetCursor(newer);
    const found = this.#byWindow(entries);
    const windows =
      'prefix' in onlyKeys
        ? [...found.keys()]
        : onlyKeys.filter((key) => !this.#addedKeys.has(key)).flatMap((key) => this.#windows.get(key) ?? []);
    for (const window of windows) {
      // Records that are newer than the page have already fallen out, so it must be requested again.
      if (window.startOffsets.some((start, partition) => start > (offsets[partition] ?? 0))) continue;
      const own = found.get(window) ?? [];
      window.extendTo(own, own.length >= limit && limit < pageMax);
    }
  }

  #byWindow(entries: readonly Entry<Value>[]): Map<Window<Value>, Entry<Value>[]> {
    const groups = new Map<Window<Value>, Entry<Value>[]>();
    for (const entry of entries.filter(({ key }) => this.#isWanted(key))) {
      const window = this.#windowOf(entry.key);
      const group = groups.get(window) ?? [];
      group.push(entry);
      groups.set(window, group);
    }
    return groups;
  }

  #windowOf(key: string): Window<Value> {
    const name = this.#perKey ? key : '';
    const window = this.#windows.get(name) ?? new Window<Value>(this.#capacity);
    this.#windows.set(name, window);
    return window;
  }
}

function covers(erasure: Erasure, { key, partition, offset }: Entry<unknown>): boolean {
  return erasure.partition === partition && erases(erasure, offset) && erasure.key === key;
}

function cursorOf({ startOffsets }: Window<unknown>, { topicId, offsets }: HistoryPosition): HistoryCursor {
  const length = Math.max(offsets.length, startOffsets.length);
  return encodeOffsetCursor({
    topicId,
    offsets: Array.from({ length }, (_, partition) => startOffsets[partition] ?? 0),
  });
}
