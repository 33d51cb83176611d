/** The options and the snapshot of `client.view()`. */
import type { Serde } from '../values/serde.ts';
import type { LiveStatus } from './run.ts';

/** Up to 5,000 keys, or the text that they begin with. */
export type ViewKeys = readonly string[] | { readonly prefix: string };

/** A record as plain data. It stays the same object until it is edited, or the view loads again. */
export interface ViewRecord<Value> {
  /** Unique within the view, and unchanged by edits, so it suits React's `key`. */
  readonly id: string;
  readonly key: string;
  readonly value: Value;
  /** The end user that wrote it. */
  readonly subject?: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestampMs: number;
  /** With `idOf`: the earlier records that this one has replaced, oldest first. */
  readonly replaces: readonly ViewRecord<Value>[];
}

export interface ViewSnapshot<Value> extends LiveStatus {
  /** Oldest first. An edit has the position of its original. */
  readonly records: readonly ViewRecord<Value>[];
  /** Whether `loadOlder()` may find more. */
  readonly hasOlder: boolean;
  readonly isLoadingOlder: boolean;
  /** The keys that the user may not read, or no longer. The others continue. */
  readonly deniedKeys: readonly string[];
  /** How many records among these are left out, because they have no value, or the codec or `idOf` has thrown. */
  readonly invalidCount: number;
}

export interface ViewOptions<Value> {
  readonly topic: string;
  readonly onlyKeys: ViewKeys;
  /** How many records the list has, and how many each `loadOlder()` adds: 1 to 10,000. Default 50. */
  readonly limit?: number | undefined;
  /** Applies `limit` to each key, as for a list of rooms. */
  readonly perKey?: boolean | undefined;
  /** Default: `codec.string`. */
  readonly key?: Serde<string> | undefined;
  /** Default: `codec.bytes`. */
  readonly value?: Serde<Value> | undefined;
  /** A record replaces the earlier ones that have the same key, author and ID. Return undefined for a record without an ID. */
  readonly idOf?: ((record: ViewRecord<Value>) => string | number | undefined) | undefined;
  /** Marks a record that only replaces another. It is then hidden if its original is erased, or older than the list. */
  readonly isEdit?: ((record: ViewRecord<Value>) => boolean | undefined) | undefined;
  /** A snapshot from `load()` on a server, which is shown until the view has loaded. */
  readonly initial?: ViewSnapshot<Value> | undefined;
}
