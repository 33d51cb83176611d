/** Follows a view's keys from a cursor. When the keys change, it continues from where it was, so the keys that stay miss nothing. */
import type { HistoryCursor } from '@fleetmq/shared';
import type { Feeds, Update } from '../watch/watch.ts';
import { type KeyFeed, openFeed, type SourcePage, type ViewTarget } from './view-source.ts';
import type { ViewKeys } from './view-types.ts';

export class ViewFeed {
  readonly #feeds: Feeds;
  #target: ViewTarget;
  #from: HistoryCursor;
  /** Undefined between a change of the keys and the next feed. */
  #feed: KeyFeed | undefined;

  constructor(feeds: Feeds, target: ViewTarget, { newer, feed }: Pick<SourcePage, 'newer' | 'feed'>) {
    this.#feeds = feeds;
    this.#target = target;
    this.#from = newer;
    this.#feed = feed;
  }

  /** Passes each update to `take`, until that returns false. An outage does not reject it. */
  async follow(signal: AbortSignal, take: (update: Update) => boolean): Promise<void> {
    for (;;) {
      const feed = this.#feed ?? openFeed(this.#feeds, this.#target, { from: this.#from }, signal);
      this.#feed = feed;
      try {
        for await (const update of feed.updates) {
          this.#from = update.cursor as HistoryCursor;
          if (!take(update)) return;
        }
      } catch (error) {
        if (feed === this.#feed) throw error;
      }
    }
  }

  /** A page of history that is requested after this call reaches at least as far as the position from which the feed continues. */
  setKeys(onlyKeys: ViewKeys): void {
    this.#target = { ...this.#target, onlyKeys };
    this.#feed?.stop();
    this.#feed = undefined;
  }
}
