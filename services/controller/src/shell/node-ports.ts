/** The ports that a controller node depends on, and the context that its startup steps share. */

import type { Transport } from '@connectrpc/connect';
import type { SchemaChecker } from '@fleetmq/schema/jobs';
import type { Checksum, Clock, Conditions, DomainError, Logger, Random, StorageGuard, Timers } from '@fleetmq/shared';
import type { DataFolder, ServiceContext } from '@fleetmq/shared/node';
import type { ControllerConfig } from '../config.ts';
import type { PeerAddress } from '../domain/peers.ts';
import type { Failpoints } from './raft/failpoint.ts';

export interface NodePorts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly checksum: Checksum;
  readonly logger: Logger;
  /** Called once, when the node cannot continue. It has stopped participating. */
  readonly onFatal: (error: unknown) => void;
  /** Called once, with advice, if a leader's message shows that the data directory was wiped or is an old copy. */
  readonly onStaleDirectory?: ((error: DomainError) => void) | undefined;
  /** Called once if the data needs `security.confirm-open` or `data.confirm-migration`. The node must then be stopped. */
  readonly onNeedsConsent?: ((error: DomainError) => void) | undefined;
  /** See `ServiceContext`. */
  readonly dataLoss?: AbortController | undefined;
  /** See `ServiceContext`. */
  readonly server?: ServiceContext['server'];
  readonly failpoint?: Failpoints | undefined;
  readonly isBrokerRunning?: ((brokerId: number) => boolean) | undefined;
  /** Overrides how the other controllers are reached. By default, the node connects to their addresses. */
  readonly transportTo?: ((controllerId: number) => Transport) | undefined;
  /** Reaches the controller at an address, whether or not it is a member. */
  readonly transportAt: (address: Pick<PeerAddress, 'host' | 'port'>) => Transport;
  /** Simulations have none. */
  readonly schemaChecker?: SchemaChecker | undefined;
}

/** The context that all startup steps share. */
export interface Start {
  readonly config: ControllerConfig;
  readonly folder: DataFolder;
  readonly endpoints: ReadonlyMap<number, PeerAddress>;
  readonly ports: NodePorts;
  readonly conditions: Conditions;
  readonly guard: StorageGuard;
  /** The resources opened so far, which are closed in reverse order. */
  readonly opened: AsyncDisposableStack;
}
