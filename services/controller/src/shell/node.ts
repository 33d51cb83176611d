/**
 * A controller without its listeners: the storage, Raft driver, state machine and their dependents. Events that cross
 * from one part to another pass through here: applied entries, leadership changes, messages and failures. The code is
 * in startup order, and shutdown runs in reverse.
 */

import type { MetadataImage } from '@fleetmq/metadata';
import { memberIds } from '@fleetmq/raft';
import { AccessGate } from '@fleetmq/security/gate';
import { type Clock, Conditions, DomainError, type StorageGuard } from '@fleetmq/shared';
import type { DataFolder } from '@fleetmq/shared/node';
import type { ControllerConfig } from '../config.ts';
import type { PeerAddress } from '../domain/peers.ts';
import { watchController } from './metadata/controller-conditions.ts';
import { Migration } from './metadata/migration.ts';
import { refuseSecuredLog, watchForSecuredData } from './metadata/open-mode.ts';
import { StateMachine } from './metadata/state-machine.ts';
import type { NodePorts, Start } from './node-ports.ts';
import { createRaft, openStorage, type RaftParts } from './node-raft.ts';
import { createServers, type ServerParts } from './node-servers.ts';
import { createServices, type ServiceParts } from './node-services.ts';
import { AddressBook } from './quorum/address-book.ts';
import { type DirectoryCheck, directoryCheck } from './quorum/directory-check.ts';
import { guardFolder } from './storage/guarded-folder.ts';
import type { DiskRaftStorage } from './storage/raft-storage.ts';

export type { NodePorts } from './node-ports.ts';

export interface ControllerNode extends AsyncDisposable, RaftParts, ServiceParts, ServerParts {
  readonly controllerId: number;
  /** Read-only, because only the driver may write. */
  readonly storage: DiskRaftStorage;
  readonly stateMachine: StateMachine;
  readonly gate: AccessGate;
  readonly clock: Clock;
  readonly conditions: Conditions;
  readonly guard: StorageGuard;
  readonly checkDirectory: DirectoryCheck;
  /** Starts participating in Raft. Call this once, after the listeners are open. */
  start(): void;
}

export async function createNode(
  config: ControllerConfig,
  unguarded: DataFolder,
  endpoints: ReadonlyMap<number, PeerAddress>,
  ports: NodePorts,
): Promise<ControllerNode> {
  await using opened = new AsyncDisposableStack();
  const conditions = new Conditions(`controller ${config.node.id}`, ports);
  const { folder, guard } = await guardFolder(unguarded, { ...ports, conditions, path: config.data.folder });
  opened.use(guard);
  const start: Start = { config, folder, endpoints, ports, conditions, guard, opened };
  const storage = await openStorage(start);
  const stateMachine = new StateMachine(storage.currentSnapshot());
  requireKnown(storage, new AddressBook(endpoints, stateMachine.membership));
  const refusesSecuredData = config.security.mode === 'open' && !config.security['confirm-open'];
  if (refusesSecuredData) refuseSecuredLog(storage, stateMachine);
  const raft = await createRaft(start, storage, stateMachine);
  const onNeedsConsent = ports.onNeedsConsent ?? ports.onFatal;
  if (refusesSecuredData) watchForSecuredData(stateMachine, raft.loaded, onNeedsConsent);
  const isConfirmed = config.data['confirm-migration'];
  opened.use(new Migration({ ...ports, ...raft, stateMachine, conditions, isConfirmed, onNeedsConsent }));
  const services = createServices(start, stateMachine, raft);
  const { servers, planner, judge } = createServers(start, raft, services);
  const { leadership, clusterName } = raft;
  stateMachine.addListener({
    onEvents: (events, version, timestampMs) => {
      services.feed.add(events, version, timestampMs);
      services.reassignments.onEvents(events);
      planner.onChange();
      judge.onChange();
      clusterName.check();
    },
    onRestore: () => {
      services.feed.reset();
      services.reassignments.onRestore();
      raft.confProposals.restored();
      clusterName.check();
    },
    onApplied: (entry, outcome) => {
      raft.proposals.settle(entry, outcome);
      raft.reads.applied(entry.index);
      leadership.applied(entry.term);
      raft.confProposals.applied(entry);
    },
    onMembership: (membership) => {
      raft.addresses.update(membership);
      raft.memberStatus.check();
      services.feed.membersChanged();
      planner.onChange();
    },
  });
  clusterName.check();
  raft.memberStatus.check();
  const image = (): MetadataImage => raft.loaded.image;
  const gate = opened.use(new AccessGate({ ...ports, mode: config.security.mode, metadata: image }));
  watchController(conditions, { ...raft, ...services, judge, config, clock: ports.clock, image });
  opened.use(conditions.sample(ports.timers));
  const parts = opened.move();
  return {
    controllerId: config.node.id,
    storage,
    stateMachine,
    gate,
    clock: ports.clock,
    conditions,
    guard,
    ...raft,
    ...services,
    servers,
    planner,
    judge,
    checkDirectory: directoryCheck(raft, ports),
    start: () => raft.driver.start(),
    [Symbol.asyncDispose]: () => parts.disposeAsync(),
  };
}

function requireKnown(storage: DiskRaftStorage, addresses: AddressBook): void {
  const missing = memberIds(storage.initialState().confState).filter((id) => addresses.get(id) === undefined);
  if (missing.length === 0) return;
  throw new DomainError(
    'INVALID_CONFIG',
    `quorum.peers does not include controller ${missing.join(', ')}, which is a voter or learner`,
  );
}
