/**
 * The port through which the backup and tiered storage reach their store. `stores/` implements it for S3 and for a
 * directory.
 *
 * Every method ends within a limited time, and promptly once its signal aborts. Any other failure is a
 * BACKUP_STORE_FAILED error, whose message names the store and the cause, and never contains a credential.
 */
import { DomainError } from '@fleetmq/shared';
import type { Leftover } from '../../domain/erasure-status/store-holders.ts';
import type { VersionedStore } from './versioned-store.ts';

/**
 * The store itself works, but it cannot read or delete certain objects, for example because they are archived or
 * locked.
 */
export class ObjectFailure extends DomainError {
  constructor(message: string) {
    super('BACKUP_STORE_FAILED', message);
  }
}

export interface StoredObject {
  /** The object's full key. The key of a directory ends with `/`, and its size is 0. */
  readonly key: string;
  readonly size: number;
}

export interface ListOptions {
  /** Lists only the keys that sort after this one. */
  readonly after?: string;
  /** The maximum number of entries to return. By default, there is no limit. */
  readonly limit?: number;
}

export interface ByteRange {
  readonly start: number;
  readonly length: number;
}

/**
 * A budget limits the number of concurrent requests, so that heavy reading cannot delay uploads. `reads` is for
 * consumers, restores and verification. `uploads` is for all requests that the backup and offloading need to make
 * progress, including their own listings and reads.
 */
export type Budget = 'reads' | 'uploads';

/**
 * A key is relative to the store's URL, and consists of ASCII names separated by `/`. The default budget is `uploads`.
 */
export interface ObjectStore {
  /** Absent if this kind of store keeps nothing of a deleted object. */
  readonly versions?: VersionedStore;
  /** Absent if an interrupted write leaves nothing in this kind of store. */
  leftovers?(signal: AbortSignal): Promise<Leftover[]>;
  /**
   * Stores the pieces as one object, durably and atomically. The caller must not change them until the promise settles.
   */
  put(key: string, pieces: readonly Uint8Array[], signal: AbortSignal): Promise<void>;
  /**
   * Reads an object or a range of it, and returns undefined if the object does not exist. If the object ends before the
   * range does, the result is shorter or empty. The caller owns the result's whole buffer, and may free it.
   */
  get(key: string, signal: AbortSignal, range?: ByteRange, budget?: Budget): Promise<Uint8Array | undefined>;
  /**
   * Lists the objects and directories whose keys start with `prefix`, in ascending order, without entering the
   * directories.
   */
  list(prefix: string, signal: AbortSignal, options?: ListOptions, budget?: Budget): Promise<StoredObject[]>;
  /**
   * Yields the keys of a directory's objects, in pages and in any order. If a store lacks this method, callers use
   * `list`.
   */
  scan?(directory: string, signal: AbortSignal): AsyncIterable<readonly string[]>;
  /**
   * Deletes the objects, and ignores keys that do not exist. A key that ends with `/` removes that directory if it is
   * empty. If it rejects with an `ObjectFailure`, some objects remain, but all others have been deleted.
   */
  delete(keys: readonly string[], signal: AbortSignal): Promise<void>;
}

/** Returns a view of the store whose reads and listings use the `reads` budget. */
export function forReads(store: ObjectStore): ObjectStore {
  return {
    put: (...args) => store.put(...args),
    get: (key, signal, range) => store.get(key, signal, range, 'reads'),
    list: (prefix, signal, options) => store.list(prefix, signal, options, 'reads'),
    delete: (...args) => store.delete(...args),
  };
}
