/** `client.view()`: a live, bounded list of the records of some keys. `view-run.ts` keeps it up to date. */

import type { Run } from './run.ts';
import type { LiveDeps, Runners } from './runners.ts';
import { LiveStore } from './store.ts';
import type { ViewRun } from './view-run.ts';
import type { ViewKeys, ViewOptions, ViewRecord, ViewSnapshot } from './view-types.ts';

const empty = { records: [], hasOlder: false, isLoadingOlder: false, deniedKeys: [], invalidCount: 0 };

/**
 * A live list of the newest records with some keys. Create one with `client.view()` or `page.view()`. A tombstone
 * deletes nothing from a view, so use a table for rows that come and go.
 */
export class View<Value> extends LiveStore<ViewSnapshot<Value>> {
  #options: ViewOptions<Value>;
  #run: ViewRun<Value> | undefined;

  constructor(options: ViewOptions<Value>, deps: LiveDeps) {
    super(deps, options.initial ?? { ...empty, status: 'loading' });
    this.#options = { ...options, onlyKeys: copyOf(options.onlyKeys) };
  }

  /**
   * Adds `limit` older records. Concurrent calls share one page. It never rejects, because the snapshot has any error.
   * It is bound, so you can pass it as a callback.
   *
   * After each call, the next 1,000 new records lengthen the list, so that the rows that a user has scrolled back to
   * stay. This does not apply with `perKey`.
   */
  readonly loadOlder = async (): Promise<void> => {
    await this.download?.catch(() => undefined);
    await this.#run?.loadOlder();
  };

  /**
   * Follows other keys. It drops the records of the former keys at once, and the remaining records stay visible while
   * the status is `loading`. With `perKey` and lists of keys, it loads only the added keys, and the others stay live.
   * Otherwise it loads the list again. The same keys in the same order change nothing.
   */
  setKeys(onlyKeys: ViewKeys): void {
    if (JSON.stringify(onlyKeys) === JSON.stringify(this.#options.onlyKeys)) return;
    this.#options = { ...this.#options, onlyKeys: copyOf(onlyKeys) };
    // The keys are not checked yet, and an error about them belongs in the snapshot.
    const { prefix } = Object(onlyKeys);
    const listed = new Set(Array.isArray(onlyKeys) ? onlyKeys : []);
    const isKept = ({ key }: ViewRecord<Value>): boolean => (prefix ? key.startsWith(prefix) : listed.has(key));
    const keepsRunning = this.#run?.setKeys(this.#options.onlyKeys);
    this.publish({ ...empty, status: 'loading', records: this.snapshot().records.filter(isKept) });
    if (!keepsRunning) this.reload();
  }

  /** Resolves with the first snapshot that is ready, or rejects with its error. On a server, that gives a page its `initial`. */
  async load(): Promise<ViewSnapshot<Value>> {
    let unsubscribe: (() => void) | undefined;
    return await new Promise<ViewSnapshot<Value>>((resolve, reject) => {
      unsubscribe = this.subscribe(({ error, ...snapshot }) => {
        if (snapshot.status === 'ready') resolve(snapshot);
        else if (error !== undefined) reject(error);
      });
    }).finally(() => unsubscribe?.());
  }

  protected run(runners: Runners, run: Run<ViewSnapshot<Value>>): Promise<void> {
    this.#run = runners.view(this.#options, run);
    return this.#run.follow();
  }
}

/** The caller may change its list, and pass it again. */
function copyOf(keys: ViewKeys): ViewKeys {
  return Array.isArray(keys) ? [...keys] : keys;
}
