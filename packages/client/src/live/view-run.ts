/**
 * Keeps a view up to date. A session reads the newest page, follows the topic from there, and reads further pages whenever the list is
 * short. After a failure or a long outage, a new session loads as many records again, while the old ones stay visible.
 */

import { pause } from '@fleetmq/shared';
import { checkArgument, invalid, nameRule } from '../options/call-bounds.ts';
import { checkOptionsTersely, is } from '../options/check-options.ts';
import { toDomainError } from '../rpc/errors.ts';
import { bytesSerde, type Serde } from '../values/serde.ts';
import type { Feeds, Update } from '../watch/watch.ts';
import type { Run } from './run.ts';
import { repeatSessions } from './sessions.ts';
import { ViewFeed } from './view-feed.ts';
import { type PageRequest, ViewList } from './view-list.ts';
import { keysRule, readPage, recordsOf, type SourcePage, type SourceRecord } from './view-source.ts';
import type { ViewKeys, ViewOptions, ViewSnapshot } from './view-types.ts';
import type { Entry } from './window.ts';

const codecRule = is.objectWith('a codec, such as codec.string', 'decode');
const rules = {
  topic: is.anything,
  onlyKeys: is.anything,
  limit: is.integer(1, 10_000),
  perKey: is.boolean,
  key: codecRule,
  value: codecRule,
  idOf: is.function,
  isEdit: is.function,
  initial: is.rule('a snapshot', (value) => Array.isArray(Object(value).records)),
};

/** After a page was denied, the feed names the lost keys well within this time. */
const deniedMs = 3_000;
const noKeys: PageRequest = { onlyKeys: [], limit: 1, perKey: false };
const idleMs = 3_600_000;
/** After `loadOlder`, this many new records lengthen the list, instead of pushing out those that the user is reading. */
const growthMax = 1_000;
/** Even a short list reads this much of a backlog before it loads again, because that takes a pause and two calls. */
const backlogMin = 200;
/** A feed that is this many offsets behind a partition's end is reading a backlog. */
const backlogLag = 1_000;

export class ViewRun<Value> {
  #options: ViewOptions<Value>;
  readonly #run: Run<ViewSnapshot<Value>>;
  readonly #feeds: Feeds;
  readonly #limit: number;
  #capacity: number;
  #growthLeft = 0;
  #backlogCount = 0;
  /** Undefined between sessions. */
  #list: ViewList<Value> | undefined;
  #feed: ViewFeed | undefined;
  /** A new session's list is shown once it is full. It stays visible and live while it loads further keys. */
  #phase: 'filling' | 'adding keys' | 'ready' = 'filling';
  #wake: (() => void) | undefined;
  #older: Promise<void> | undefined;
  #onOlder: (() => void) | undefined;

  constructor(given: ViewOptions<Value>, run: Run<ViewSnapshot<Value>>, feeds: Feeds) {
    const options = checkOptionsTersely('view()', given, rules, invalid);
    checkArgument('topic', options.topic, nameRule);
    checkArgument('onlyKeys', options.onlyKeys, keysRule);
    this.#feeds = feeds;
    this.#options = options;
    this.#run = run;
    this.#limit = options.limit ?? 50;
    this.#capacity = Math.max(this.#limit, options.perKey ? 0 : run.snapshot().records.length);
  }

  async follow(): Promise<void> {
    try {
      await repeatSessions(this.#run, (signal) => this.#session(signal).finally(() => this.#endSession()));
    } catch (thrown) {
      const error = toDomainError(thrown);
      if (error.code !== 'UNAUTHORIZED') throw error;
      const { onlyKeys } = this.#options;
      const deniedKeys = 'prefix' in onlyKeys ? [] : onlyKeys;
      this.#run.publish({ status: 'error', error, records: [], hasOlder: false, invalidCount: 0, deniedKeys });
    }
  }

  loadOlder(): Promise<void> | undefined {
    const { snapshot, publish, signal } = this.#run;
    if (this.#older !== undefined || !snapshot().hasOlder || snapshot().error || signal.aborted) return this.#older;
    this.#capacity += this.#limit;
    if (!this.#options.perKey) this.#growthLeft = growthMax;
    this.#older = new Promise((resolve) => {
      this.#onOlder = resolve;
    });
    this.#wake?.();
    publish({ isLoadingOlder: true });
    return this.#older;
  }

  /** Returns false if the view must load again instead. That takes only one page of `limit` records without `perKey`. */
  setKeys(onlyKeys: ViewKeys): boolean {
    // The next run reports invalid keys.
    if (!keysRule.accepts(onlyKeys) || this.#run.signal.aborted || !this.#list?.setKeys(onlyKeys)) return false;
    this.#options = { ...this.#options, onlyKeys };
    if (this.#phase === 'ready') this.#phase = 'adding keys';
    this.#feed?.setKeys(onlyKeys);
    this.#wake?.();
    return true;
  }

  async #session(signal: AbortSignal): Promise<void> {
    const { onlyKeys, perKey = false } = this.#options;
    const list = new ViewList<Value>(onlyKeys, perKey);
    this.#list = list;
    this.#phase = 'filling';
    const page = await this.#readPage(list, list.nextRequest(this.#capacity) as PageRequest, signal);
    // Only a feed says which keys are lost, so it opens first if the page is denied.
    const start = page ?? (await readPage(this.#feeds, this.#options.topic, noKeys, signal));
    if (page === undefined) list.startAt(start.newer);
    this.#backlogCount = 0;
    this.#feed = new ViewFeed(this.#feeds, this.#options, start);
    const following = this.#feed.follow(signal, (update) => this.#take(list, update));
    await Promise.race([following, this.#keepFilled(list, page === undefined, signal)]);
  }

  #endSession(): void {
    this.#list = undefined;
    this.#feed = undefined;
    this.#endLoadingOlder();
    this.#run.publish({ isLoadingOlder: false });
  }

  #endLoadingOlder(): void {
    this.#onOlder?.();
    this.#older = undefined;
  }

  /** Returns false once it has read so much of a backlog that loading the list again is cheaper than reading on. */
  #take(list: ViewList<Value>, { messages, erasures = [], deniedKeys = [], lag = 0 }: Update): boolean {
    const entries = recordsOf(messages).map((record) => this.#entryOf(record));
    if (entries.length + erasures.length + deniedKeys.length === 0) return true;
    if (deniedKeys.length > 0) list.deny(deniedKeys);
    if (this.#growthLeft > 0) this.#growFor(entries, list);
    list.add(entries);
    for (const { key = '', partition = 0, fromOffset = 0, toOffset } of erasures)
      list.erase({ key, partition, fromOffset: Number(fromOffset), toOffset: Number(toOffset) });
    if (this.#wake !== undefined) this.#wake();
    else this.#publish();
    this.#backlogCount = lag > backlogLag ? this.#backlogCount + entries.length : 0;
    return this.#growthLeft > 0 || this.#backlogCount <= Math.max(backlogMin, list.entryCount);
  }

  #growFor(entries: readonly Entry<Value>[], list: ViewList<Value>): void {
    const shown = entries.filter(({ record, isEdit }) => record !== undefined && !isEdit);
    const growth = Math.min(shown.length, this.#growthLeft);
    this.#growthLeft -= growth;
    this.#capacity += growth;
    list.setCapacity(this.#capacity);
  }

  async #keepFilled(list: ViewList<Value>, isDenied: boolean, signal: AbortSignal): Promise<void> {
    if (isDenied) await this.#awaitChange(deniedMs, signal);
    while (!signal.aborted) {
      const request = list.nextRequest(this.#capacity);
      if (request === undefined) {
        this.#phase = 'ready';
        this.#endLoadingOlder();
      }
      // A listener may call `loadOlder`, which must find the wait in place.
      const next = request === undefined ? this.#awaitChange(idleMs, signal) : this.#refill(list, request, signal);
      this.#publish();
      await next;
    }
  }

  async #refill(list: ViewList<Value>, request: PageRequest, signal: AbortSignal): Promise<void> {
    const deniedCount = list.deniedKeys.size;
    const page = await this.#readPage(list, request, signal);
    if (page === undefined && list.deniedKeys.size === deniedCount) await this.#awaitChange(deniedMs, signal);
  }

  async #awaitChange(timeoutMs: number, signal: AbortSignal): Promise<void> {
    await pause(this.#run.ports.timers, timeoutMs, signal, (wake) => {
      this.#wake = wake;
      return () => {
        this.#wake = undefined;
      };
    });
  }

  /** Adds a page to the list, and returns it without its records. Returns undefined if it is denied. */
  async #readPage(
    list: ViewList<Value>,
    request: PageRequest,
    signal: AbortSignal,
  ): Promise<Omit<SourcePage, 'records'> | undefined> {
    try {
      const { records, ...page } = await readPage(this.#feeds, this.#options.topic, request, signal);
      list.addPage(request, { ...page, entries: records.map((record) => this.#entryOf(record)) });
      return page;
    } catch (thrown) {
      if (toDomainError(thrown).code === 'UNAUTHORIZED') return undefined;
      throw thrown;
    }
  }

  /** Keeps the snapshot, and its list of records, unless they have changed. */
  #publish(): void {
    if (this.#list === undefined || this.#phase === 'filling') return;
    const { records, ...rest } = this.#list.content;
    const shown = this.#run.snapshot();
    const status = this.#phase === 'ready' ? 'ready' : 'loading';
    const change = { ...rest, status, error: undefined, isLoadingOlder: this.#older !== undefined } as const;
    const hasSameRecords =
      records.length === shown.records.length && records.every((each, at) => each === shown.records[at]);
    const hasSameState = Object.entries(change).every(
      ([name, value]) => String(Reflect.get(shown, name)) === String(value),
    );
    if (!hasSameRecords) this.#run.publish({ ...change, records });
    else if (!hasSameState) this.#run.publish(change);
  }

  #entryOf(source: SourceRecord): Entry<Value> {
    const { value: serde = bytesSerde as Serde<unknown> as Serde<Value>, idOf, isEdit } = this.#options;
    const { key, bytes, partition, offset, timestampMs, timeMs, subject } = source;
    const id = `${partition}:${offset}`;
    const position = { key, partition, offset };
    const unreadable = { ...position, timeMs, record: undefined, identity: id, isEdit: false };
    if (bytes === undefined) return unreadable;
    try {
      const value = serde.decode(bytes);
      const record = { id, ...position, value, ...(subject && { subject }), timestampMs, replaces: [] };
      const name = idOf?.(record) ?? undefined;
      const identity = name === undefined ? id : JSON.stringify([key, subject, name]);
      return { ...unreadable, record, identity, isEdit: Boolean(isEdit?.(record)) };
    } catch {
      return unreadable; // The snapshot counts it. Any member of a room can write any value.
    }
  }
}
