/** The options and the snapshot of `client.view()`. */
import type { Serde } from '../values/serde.ts';
import type { LiveStatus } from './run.ts';

/** Up to 5,000 keys, or the text that they begin with. */
export type ViewKeys = readonly string[] | { readonly prefix: string };

/**
 * A record as plain data. It stays the same object until it is edited or the view loads again, so a memoized row does
 * not render twice.
 */
export interface ViewRecord<Value> {
  /** Unique within the view, and unchanged by edits, so it suits React's `key`. */
  readonly id: string;
  readonly key: string;
  readonly value: Value;
  /** The end user that wrote it. */
  readonly subject?: string;
  readonly partition: number;
  readonly offset: number;
  /** The record's time, in milliseconds since the Unix epoch. */
  readonly timestampMs: number;
  /** With `idOf`: the earlier records that this one has replaced, oldest first. */
  readonly replaces: readonly ViewRecord<Value>[];
}

export interface ViewSnapshot<Value> extends LiveStatus {
  /**
   * Oldest first, in the order of `client.history()`. An edit has the position of its original.
   *
   * @see docs/reference/end-users.md#history
   */
  readonly records: readonly ViewRecord<Value>[];
  /** Whether `loadOlder()` may find more. */
  readonly hasOlder: boolean;
  /** Whether `loadOlder()` is running. */
  readonly isLoadingOlder: boolean;
  /** The keys that the user may not read, or no longer. The others continue. */
  readonly deniedKeys: readonly string[];
  /** How many records are left out, because they have no value, or because the codec, `idOf` or `isEdit` has thrown. */
  readonly invalidCount: number;
}

export interface ViewOptions<Value> {
  /** The topic to read. */
  readonly topic: string;
  /** Up to 5,000 keys, or a `{ prefix }`. The list may be empty. */
  readonly onlyKeys: ViewKeys;
  /**
   * How many records the list has, and how many each `loadOlder()` adds: 1 to 10,000. Default 50. In a full view, a new
   * record pushes out the oldest, and an erased one makes room for an older one.
   */
  readonly limit?: number | undefined;
  /** Applies `limit` to each key, as for a list of rooms. */
  readonly perKey?: boolean | undefined;
  /** The codec for keys. Default: `codec.string`. */
  readonly key?: Serde<string> | undefined;
  /**
   * The codec for values. A member can write any value, so check its shape in the codec, or enforce a schema. Default:
   * `codec.bytes`.
   *
   * @see docs/using/schemas.md
   */
  readonly value?: Serde<Value> | undefined;
  /**
   * Makes records editable. Those with the same key, subject and ID are versions of one record, and count once towards
   * `limit`. Return undefined for a record that has no versions.
   *
   * The view shows the newest version at the position and with the `id` of the first, and lists the earlier ones in
   * `replaces`. If the newest version is erased, the one before it appears.
   *
   * Including edits and invalid records, a view holds at most 200 records for each that it may show, plus 5,000. With
   * `perKey`, that applies to each key. Beyond that, it shows fewer. It downloads every version, so use a table for a
   * value that never stops changing, such as a location.
   */
  readonly idOf?: ((record: ViewRecord<Value>) => string | number | undefined) | undefined;
  /**
   * With `idOf`: marks a record that only replaces another.
   *
   * - If the original is older than the loaded records, the edit is hidden until `loadOlder()` reaches the original.
   *   Without this option, the edit appears as a new record.
   * - If the original is erased, all versions disappear. Without this option, the next version becomes the original.
   */
  readonly isEdit?: ((record: ViewRecord<Value>) => boolean | undefined) | undefined;
  /**
   * A snapshot from `load()` on a server, which is shown until the view has loaded.
   *
   * @see docs/using/nextjs.md#server-rendering
   */
  readonly initial?: ViewSnapshot<Value> | undefined;
}
