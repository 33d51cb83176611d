/** Follows a view's keys from a cursor. When the keys change, it continues from where it was, so the keys that stay miss nothing. */
import type { HistoryCursor } from '@fleetmq/shared';
import type { SourceFeed, SourceListener, SourcePage, SourceRecord, ViewSource, ViewTarget } from './view-source.ts';
import type { ViewKeys } from './view-types.ts';

interface FeedListener extends SourceListener {
  /** After this many records of a backlog, loading the list again is cheaper than reading on. */
  backlogMax(): number;
}

/** A feed that is this many offsets behind a partition's end is reading a backlog. */
const backlogLag = 1_000;

export class ViewFeed {
  readonly #source: ViewSource;
  readonly #listener: FeedListener;
  #target: ViewTarget;
  #from: HistoryCursor;
  /** Undefined between a change of the keys and the next feed. */
  #feed: SourceFeed | undefined;
  #backlogCount = 0;

  constructor(source: ViewSource, target: ViewTarget, from: HistoryCursor, listener: FeedListener) {
    this.#source = source;
    this.#target = target;
    this.#from = from;
    this.#listener = listener;
  }

  /** Resolves if the backlog is too long, or the client has closed. `continueFeed` is that of the first page. */
  async follow(signal: AbortSignal, continueFeed: SourcePage['continueFeed']): Promise<void> {
    const onRecords = (records: readonly SourceRecord[], lag: number): void => {
      this.#listener.onRecords(records, lag);
      this.#backlogCount = lag > backlogLag ? this.#backlogCount + records.length : 0;
      if (this.#backlogCount > this.#listener.backlogMax()) this.#feed?.stop();
    };
    const listener = { ...this.#listener, onRecords };
    this.#feed = continueFeed?.(listener);
    do {
      this.#feed ??= this.#source.open(this.#target, this.#from, listener, signal);
      await this.#feed.done;
    } while (this.#feed === undefined);
  }

  /** A page of history that is requested after this call reaches at least as far as the position from which the feed continues. */
  setKeys(onlyKeys: ViewKeys): void {
    this.#target = { ...this.#target, onlyKeys };
    this.#from = this.#feed?.stop() ?? this.#from;
    this.#feed = undefined;
  }
}
