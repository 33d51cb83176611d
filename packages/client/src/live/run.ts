/** What a view or a presence shares with the code that keeps it up to date. */
import type { DomainError } from '@fleetmq/shared';
import type { Consumer } from '../consumer/consumer.ts';
import type { ConsumerOptions } from '../consumer/options.ts';
import type { HistoryOptions, HistoryPage } from '../history/options.ts';
import type { Metadata } from '../rpc/metadata.ts';
import type { Parts } from '../rpc/parts.ts';

/** What the snapshots of a view and of a presence have in common. */
export interface LiveStatus {
  /** An outage is not an error once the data has loaded: see `client.connectionState`. */
  readonly status: 'loading' | 'ready' | 'error';
  /** The latest failure. If it can pass, it is retried automatically. */
  readonly error?: DomainError | undefined;
}

export interface LiveDeps {
  readonly client: {
    history(options: HistoryOptions<string, Uint8Array>): Promise<HistoryPage<string, Uint8Array>>;
    consumer(options: ConsumerOptions<string, Uint8Array>): Consumer<string, Uint8Array>;
  };
  readonly metadata: Metadata;
  readonly parts: Parts;
  /** Makes the client close this before it disconnects. Returns the function that undoes that. */
  readonly own: (close: () => Promise<void>) => () => void;
}

/** What one run, from the first subscriber to the last, has of its store. */
export interface Run<Snapshot> extends LiveDeps {
  readonly signal: AbortSignal;
  readonly snapshot: () => Snapshot;
  readonly publish: (change: Partial<Snapshot>) => void;
}
