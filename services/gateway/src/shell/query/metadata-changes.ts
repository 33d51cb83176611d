/** Delivers topic, leader and broker events to subscriptions. It tracks the metadata only while there are any. */

import type { MetadataWatch } from '@fleetmq/metadata/link';
import { LimitExceeded } from '@fleetmq/shared';
import { type ClusterChange, ClusterChanges } from '../../domain/query/cluster-changes.ts';

type Listener = (change: ClusterChange) => void;

/** The failure of one broker can move this many leaders at once. The queues share the events' memory. */
const queuedMax = 100_000;

export class MetadataChanges {
  readonly #watch: Pick<MetadataWatch, 'image' | 'onChange'>;
  readonly #listeners = new Set<Listener>();
  #stopWatching: (() => void) | undefined;

  constructor(watch: Pick<MetadataWatch, 'image' | 'onChange'>) {
    this.#watch = watch;
  }

  /**
   * Queues the wanted changes from now until `signal` aborts. The iterator throws if its reader falls too far behind.
   */
  subscribe(isWanted: (change: ClusterChange) => boolean, signal: AbortSignal): AsyncGenerator<ClusterChange> {
    signal.throwIfAborted();
    const queue: ClusterChange[] = [];
    let wake: (() => void) | undefined;
    const stop = this.#listen((change) => {
      if (isWanted(change) && queue.length <= queuedMax) queue.push(change);
      wake?.();
    });
    signal.addEventListener('abort', () => {
      stop();
      wake?.();
    });
    return (async function* () {
      while (!signal.aborted) {
        if (queue.length > queuedMax) {
          throw new LimitExceeded(`the subscriber is more than ${queuedMax} cluster events behind`);
        }
        if (queue.length > 0) yield* queue.splice(0);
        else await new Promise<void>((resolve) => (wake = resolve));
      }
    })();
  }

  #listen(listener: Listener): () => void {
    if (this.#listeners.size === 0) {
      const changes = new ClusterChanges(this.#watch.image);
      this.#stopWatching = this.#watch.onChange((events) => {
        for (const change of events.flatMap((event) => changes.apply(event) ?? [])) {
          for (const each of this.#listeners) each(change);
        }
      });
    }
    this.#listeners.add(listener);
    return () => {
      this.#listeners.delete(listener);
      if (this.#listeners.size === 0) this.#stopWatching?.();
    };
  }
}
