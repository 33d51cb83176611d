/** Where a view gets its records. */
import type { HistoryCursor } from '@fleetmq/shared';
import type { Erasure, PageRequest } from './view-list.ts';
import type { ViewOptions } from './view-types.ts';

/** The gateway's limit. A far larger selection would fail the request that it shares with the page's other feeds. */
export const keysBytesMax = 256 * 1024;

export type ViewTarget = Pick<ViewOptions<unknown>, 'topic' | 'onlyKeys' | 'key'>;

export interface SourceRecord {
  readonly key: string;
  /** Undefined for a tombstone. */
  readonly bytes: Uint8Array | undefined;
  readonly subject: string | undefined;
  readonly partition: number;
  readonly offset: number;
  readonly timestampMs: number;
  readonly appendTimeMs: number;
}

export interface SourcePage {
  readonly records: readonly SourceRecord[];
  readonly older?: HistoryCursor | undefined;
  readonly newer: HistoryCursor;
  /** Present if a feed has delivered this page. It replaces `open` from `newer`. The signal of `readPage` ends that feed. */
  readonly continueFeed?: (listener: SourceListener) => SourceFeed;
}

export interface SourceListener {
  /** `lag` is how many offsets the feed is still behind in some partition. */
  onRecords(records: readonly SourceRecord[], lag: number): void;
  onErase(erasure: Erasure): void;
  onDenied(keys: readonly string[]): void;
}

export interface SourceFeed {
  /** Resolves after `stop`, or when the client has closed. An outage does not reject it. */
  readonly done: Promise<void>;
  /** Returns the cursor from which another feed continues this one. */
  stop(): HistoryCursor;
}

export interface ViewSource {
  /** Throws INVALID_REQUEST for invalid keys. */
  check(target: ViewTarget): void;
  /** Without keys, the page has only `newer`. */
  readPage(target: ViewTarget, request: PageRequest, signal: AbortSignal): Promise<SourcePage>;
  open(target: ViewTarget, from: HistoryCursor, listener: SourceListener, signal: AbortSignal): SourceFeed;
}
