/** The public table. Reads come from memory, `follower.ts` keeps that up to date, and `writer.ts` makes the writes. */

import { DomainError, type KeySelection, selectsKey, toLatin1, whenAborted } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkArgument, checkBounds, checkCloseBounds } from '../options/call-bounds.ts';
import { is, show } from '../options/check-options.ts';
import type { ProducerDeps } from '../producer/deps.ts';
import { cancelled } from '../rpc/errors.ts';
import { withDeadline } from '../rpc/retry.ts';
import { withSignal } from '../rpc/signals.ts';
import type { Entries, TableChange } from './entries.ts';
import { Follower } from './follower.ts';
import { checkWriteOptions, type TableSettings } from './options.ts';
import type { Scan } from './scan.ts';
import { recordOf, type Updater, type Write } from './write-plan.ts';
import { TableWriter } from './writer.ts';

/** The events of `table.on`, with their payloads. */
export interface TableEvents<Key, Value> {
  /** A key was written or deleted, by this table or anyone else. The table already shows the change. */
  readonly change: TableChange<Key, Value>;
  /** The table has stopped following its topic. From now on, its methods throw this error. */
  readonly error: DomainError;
}

const isPresent = (value: unknown): boolean => value !== undefined && value !== null;
const keyRule = is.rule('a key', isPresent);
const valueRule = is.rule('a value (use delete() to remove a key)', isPresent);

/**
 * A live map of a compacted topic. Open it with `client.table()`. Reads are synchronous and may lag the topic slightly,
 * except that they include this table's own finished writes. Treat the keys and values that it returns as read-only.
 * Kafka Streams: `GlobalKTable`.
 *
 * A table needs READ on its topic, and WRITE to change it. It holds at most 100,000 pending writes, or 64 MiB. In a
 * browser, it shares the page's one stream.
 *
 * @see docs/reference/tables.md#edge-cases
 */
export class Table<Key = string, Value = Uint8Array> implements Iterable<[Key, Value]>, AsyncDisposable {
  readonly #settings: TableSettings<Key, Value>;
  readonly #deps: ProducerDeps;
  readonly #follower: Follower<Key, Value>;
  readonly #selection: KeySelection | undefined;
  readonly #writer: TableWriter<Key, Value>;
  readonly #listeners = { change: new Set<(event: never) => void>(), error: new Set<(event: never) => void>() };
  readonly #closedError = new DomainError('CANCELLED', 'the table is closed');
  #isClosing = false;
  #failure: DomainError | undefined;

  /** Waits for the first load, and closes the table if that fails. */
  static async open<Key, Value>(table: Table<Key, Value>): Promise<Table<Key, Value>> {
    const { topic, timeoutMs, signal } = table.#settings;
    table.#follower.start();
    try {
      await table.#use(`loading the table of ${topic}`, { timeoutMs, signal }, (scan) => scan.warnIfUncompacted());
      return table;
    } catch (error) {
      await table.close();
      throw error;
    }
  }

  constructor(settings: TableSettings<Key, Value>, deps: ProducerDeps) {
    this.#settings = settings;
    const { selection } = settings;
    this.#selection = selection && {
      keys: new Set(selection.keys.map(toLatin1)),
      prefixes: selection.prefixes.map(toLatin1),
    };
    this.#deps = deps;
    this.#follower = new Follower(settings, deps, (changes) => this.#emit('change', changes));
    this.#writer = new TableWriter(settings, deps, this.#follower);
    const { stopped } = this.#follower;
    whenAborted(stopped, () => {
      void this.#writer.close();
      deps.onClosed?.();
      if (stopped.reason === this.#closedError) return;
      this.#failure = stopped.reason;
      const isUnnoticed = this.#listeners.error.size === 0 && this.#follower.current !== undefined;
      if (isUnnoticed) console.warn(`fleetmq: the table of ${settings.topic} has stopped: ${stopped.reason.message}`);
      this.#emit('error', [stopped.reason]);
    });
  }

  /** The number of keys. */
  get size(): number {
    return this.#entries.byId.size;
  }

  /** Returns the key's value, or undefined if it has none. */
  get(key: Key): Value | undefined {
    return this.#entries.find(key)?.value;
  }

  /** Returns whether the key has a value. */
  has(key: Key): boolean {
    return this.#entries.find(key) !== undefined;
  }

  /**
   * Iterates over the keys and values, in no particular order. A loop that awaits can see later changes. A `for...of`
   * loop over the table does the same.
   */
  *entries(): IterableIterator<[Key, Value]> {
    for (const { key, value } of this.#entries.byId.values()) yield [key, value];
  }

  /** Iterates over the keys, in no particular order. */
  *keys(): IterableIterator<Key> {
    for (const { key } of this.#entries.byId.values()) yield key;
  }

  /** Iterates over the values, in no particular order. */
  *values(): IterableIterator<Value> {
    for (const { value } of this.#entries.byId.values()) yield value;
  }

  [Symbol.iterator](): IterableIterator<[Key, Value]> {
    return this.entries();
  }

  /**
   * Adds a listener, and returns a function that removes it. If a listener throws, that is an uncaught exception.
   *
   * @example
   * table.on('change', ({ key, value, previous }) => console.log(key, previous, value));
   */
  on<Name extends keyof TableEvents<Key, Value>>(
    name: Name,
    listener: (event: TableEvents<Key, Value>[Name]) => void,
  ): () => void {
    checkArgument('event', name, is.oneOf('change', 'error'));
    checkArgument('listener', listener, is.function);
    this.#listeners[name].add(listener);
    return () => void this.#listeners[name].delete(listener);
  }

  /**
   * Resolves when the table shows every write that was acknowledged with `acks: 'all'` before the call. It also waits
   * for the transactions that are open in the topic.
   */
  async sync(bounds: CallBounds = {}): Promise<void> {
    const { timeoutMs = this.#settings.callTimeoutMs, signal } = checkBounds('sync()', bounds);
    const what = 'sync(), which also waits for open transactions,';
    await this.#use(what, { timeoutMs, signal }, (scan, valid) => scan.refresh('uncommitted', valid));
  }

  /**
   * Writes a value whatever the current one is, and resolves when the table has read it back.
   *
   * @throws Any error with `outcomeUnknown` if the value may have been written.
   */
  async set(key: Key, value: Value, bounds: CallBounds = {}): Promise<void> {
    checkArgument('value', value, valueRule);
    const checked = checkWriteOptions('set()', bounds);
    const target = this.#admit(key, checked);
    await this.#writer.write({ ...target, change: this.#recordOf(target.keyBytes, value) }, checked);
  }

  /**
   * Writes a value only if the key has none, and resolves with whether it did. Of several concurrent calls for a key, in
   * any processes, at most one resolves with true. It throws like `update`. NATS: `kv.create`. Redis: `SET NX`.
   *
   * @example
   * if (!(await usernames.create('alice', userId))) throw new Error('that name is taken');
   */
  async create(key: Key, value: Value, bounds: CallBounds = {}): Promise<boolean> {
    checkArgument('value', value, valueRule);
    // No release has ignored this call's unknown options.
    const checked = checkBounds('create()', bounds);
    const target = this.#admit(key, checked);
    const write = { ...target, change: this.#recordOf(target.keyBytes, value), isCreation: true };
    return (await this.#writer.write(write, checked)).record !== undefined;
  }

  /**
   * Deletes a key by writing a tombstone to each partition that has it, and resolves when the table has read them back.
   * It throws like `set`.
   */
  async delete(key: Key, bounds: CallBounds = {}): Promise<void> {
    const checked = checkWriteOptions('delete()', bounds);
    const target = this.#admit(key, checked);
    const tombstone = { ...target, change: this.#recordOf(target.keyBytes, null) };
    const writes = this.#entries.copiesOf(target.id).map(({ partition }) => ({ ...tombstone, partition }));
    await Promise.all((writes.length > 0 ? writes : [tombstone]).map((write) => this.#writer.write(write, checked)));
  }

  /**
   * Changes a key atomically, and resolves with its new value. `updater` gets a copy of the current value, and returns
   * the new one, `null` to delete the key, or `undefined` to write nothing. It runs again whenever someone else has
   * written to the key's partition first (with `onlyKeys`, to the key), so it must be synchronous and free of side effects.
   *
   * @throws Whatever `updater` throws for the up-to-date value.
   * @throws OFFSET_CONFLICT if other writers win until the timeout. Nothing was written.
   * @throws Any error with `outcomeUnknown` if the update may have been applied.
   * @example
   * const visits = await table.update('home', (count = 0) => count + 1);
   */
  update(key: Key, updater: (current: Value | undefined) => NonNullable<Value>, bounds?: CallBounds): Promise<Value>;
  update(key: Key, updater: Updater<Value>, bounds?: CallBounds): Promise<Value | undefined>;
  async update(key: Key, updater: Updater<Value>, bounds: CallBounds = {}): Promise<Value | undefined> {
    checkArgument('updater', updater, is.function);
    const checked = checkWriteOptions('update()', bounds);
    return (await this.#writer.write({ ...this.#admit(key, checked), change: updater }, checked)).value;
  }

  /**
   * Waits for the pending writes, and stops following the topic. The last contents stay readable. If `timeoutMs`
   * expires or `signal` aborts first, the remaining writes fail with CANCELLED.
   */
  async close(bounds: CallBounds = {}): Promise<void> {
    const checked = checkCloseBounds(bounds);
    this.#isClosing = true;
    // The writes report their own failures.
    await withDeadline(this.#writer.idle(), 'closing', this.#deps.ports.timers, checked).catch(() => undefined);
    this.#follower.stop(this.#closedError);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  get #entries(): Entries<Key, Value> {
    if (this.#failure !== undefined) throw this.#failure;
    return (this.#follower.current as Scan<Key, Value>).entries;
  }

  /** Throws unless a write may start, and returns its key. */
  #admit(key: Key, bounds: CallBounds): Pick<Write<Value>, 'id' | 'keyBytes'> {
    if (this.#failure !== undefined || this.#isClosing) throw this.#failure ?? this.#closedError;
    if (bounds.signal?.aborted) throw cancelled(bounds.signal.reason);
    checkArgument('key', key, keyRule);
    const keyBytes = new Uint8Array(this.#settings.key.encode(key));
    const id = toLatin1(keyBytes);
    if (this.#selection === undefined || selectsKey(this.#selection, id)) return { id, keyBytes };
    throw new DomainError(
      'INVALID_REQUEST',
      `the key ${show(key)}, as its codec encodes it, is outside the table's onlyKeys; nothing was written`,
    );
  }

  #recordOf(keyBytes: Uint8Array, value: Value | null): Write<Value>['change'] {
    return recordOf(this.#settings, keyBytes, value, this.#deps.ports.clock.wallMs());
  }

  #use(
    what: string,
    bounds: CallBounds,
    work: (scan: Scan<Key, Value>, signal: AbortSignal) => unknown,
  ): Promise<unknown> {
    const { timeoutMs, signal } = bounds;
    return withSignal([signal], (wanted) =>
      withDeadline(this.#follower.use(wanted, work), what, this.#deps.ports.timers, { timeoutMs }),
    );
  }

  #emit<Name extends keyof TableEvents<Key, Value>>(
    name: Name,
    events: readonly TableEvents<Key, Value>[Name][],
  ): void {
    const listeners = [...this.#listeners[name]];
    for (const event of events) {
      for (const listener of listeners) {
        try {
          if (this.#listeners[name].has(listener)) listener(event as never);
        } catch (error) {
          // Thrown from here, it would stop the table and hide the event from the other listeners.
          queueMicrotask(() => {
            throw error;
          });
        }
      }
    }
  }
}
