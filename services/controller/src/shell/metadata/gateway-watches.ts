/**
 * Tracks the feature levels of the gateways that watch the metadata on this controller. Gateways do not register, so an
 * open watch is the only record that one exists.
 */
import type { FeatureLevels } from '@fleetmq/metadata';

export interface WatcherFeatures {
  readonly watcher: string;
  readonly features: FeatureLevels;
}

export class GatewayWatches {
  readonly #open = new Set<WatcherFeatures>();

  /** Counts a watch until the result is disposed of. A broker is left out, because its registration counts instead. */
  add(watch: WatcherFeatures): Disposable {
    if (!watch.watcher.startsWith('broker-')) this.#open.add(watch);
    return { [Symbol.dispose]: () => void this.#open.delete(watch) };
  }

  list(): readonly WatcherFeatures[] {
    return [...this.#open];
  }
}
