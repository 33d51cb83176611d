/**
 * The port through which backups reach their store. `stores/` implements it for S3 and for a directory.
 *
 * Every method ends in bounded time, and promptly once its signal aborts. Other failures are BACKUP_STORE_FAILED, with a
 * message that names the store and the cause, and never a credential.
 */
import { DomainError } from '@fleetmq/shared';

/** The store works, but cannot read or delete particular objects, which may be archived, locked or damaged. */
export class ObjectFailure extends DomainError {
  constructor(message: string) {
    super('BACKUP_STORE_FAILED', message);
  }
}

export interface StoredObject {
  /** The full key. It ends with `/` for a directory, whose size is 0. */
  readonly key: string;
  readonly size: number;
}

export interface ListOptions {
  /** Lists only the keys that sort after this one. */
  readonly after?: string;
  /** Default: all. */
  readonly limit?: number;
}

export interface ByteRange {
  readonly start: number;
  readonly length: number;
}

/**
 * Each budget has its own slots. `reads` is for consumers, restores and verification, and `uploads` for everything that the
 * backup and offloading need to make progress, including their own listings and reads.
 */
export type Budget = 'reads' | 'uploads';

/** Keys are relative to the store's URL, and consist of ASCII names that are separated by `/`. The default budget is `uploads`. */
export interface ObjectStore {
  /** Stores the pieces as one object, durably and atomically. They must stay unchanged until the promise settles. */
  put(key: string, pieces: readonly Uint8Array[], signal: AbortSignal): Promise<void>;
  /**
   * Returns undefined if there is no such object, and fewer bytes than the range, or none, if the object ends earlier.
   * The caller owns the result's whole buffer, and may free it.
   */
  get(key: string, signal: AbortSignal, range?: ByteRange, budget?: Budget): Promise<Uint8Array | undefined>;
  /** Lists the objects and directories whose keys start with `prefix`, in ascending order. It does not descend. */
  list(prefix: string, signal: AbortSignal, options?: ListOptions, budget?: Budget): Promise<StoredObject[]>;
  /** Yields the keys of a directory's objects in pages, in any order. Without it, callers page through `list`. */
  scan?(directory: string, signal: AbortSignal): AsyncIterable<readonly string[]>;
  /**
   * Keys that do not exist are ignored. A key that ends with `/` removes a directory if it is empty. An `ObjectFailure`
   * means that some objects remain, and that the others were deleted.
   */
  delete(keys: readonly string[], signal: AbortSignal): Promise<void>;
}

/** Returns the same store, with its reads and listings in the readers' budget. */
export function forReads(store: ObjectStore): ObjectStore {
  return {
    put: (...args) => store.put(...args),
    get: (key, signal, range) => store.get(key, signal, range, 'reads'),
    list: (prefix, signal, options) => store.list(prefix, signal, options, 'reads'),
    delete: (...args) => store.delete(...args),
  };
}
