/** What a view or a presence shares with the code that keeps it up to date. */
import type { DomainError } from '@fleetmq/shared';
import type { ClientPorts } from '../rpc/ports.ts';

/** What the snapshots of a view and of a presence have in common. */
export interface LiveStatus {
  /** An outage is not an error once the data has loaded: see `client.connectionState`. */
  readonly status: 'loading' | 'ready' | 'error';
  /** The latest failure. If it can pass, it is retried automatically. */
  readonly error?: DomainError | undefined;
}

/** What one run, from the first subscriber to the last, has of its store. */
export interface Run<Snapshot> {
  readonly ports: ClientPorts;
  readonly signal: AbortSignal;
  readonly snapshot: () => Snapshot;
  readonly publish: (change: Partial<Snapshot>) => void;
}
