/** What the planner knows: the replicated state, and what the controllers' leader observes of each node. */
import type { PartitionImage, ServerRegistry } from '@fleetmq/metadata';
import type { BrokerId } from '@fleetmq/shared';
import type { PeerAddress } from '../peers.ts';
import type { MetadataView } from '../view.ts';

export interface ControllerFacts extends PeerAddress {
  readonly isVoter: boolean;
  readonly isActive: boolean;
  readonly isCaughtUp: boolean;
}

export interface Situation {
  readonly view: MetadataView;
  readonly registry: ServerRegistry;
  readonly controllers: readonly ControllerFacts[];
  /** The quorum is in a joint configuration, and accepts no other change. */
  readonly isJoint: boolean;
  readonly fullDisks: readonly BrokerId[];
  /** The IDs of the reassignments whose remaining bytes have stopped shrinking. */
  readonly stalled: readonly string[];
  /** See `balance.bytes-per-second`. */
  readonly bytesPerSecond: number;
  /** False if the replica has failed, has a full disk, or is cut off from the others. */
  readonly mayLead: (brokerId: BrokerId, partition: PartitionImage) => boolean;
}

export function controllerOf({ controllers }: Situation, serverId: number): ControllerFacts | undefined {
  return controllers.find(({ controllerId }) => controllerId === serverId);
}

export function isBrokerUp(view: MetadataView, brokerId: BrokerId): boolean {
  return (view.broker(brokerId)?.state ?? 'fenced') !== 'fenced';
}

export function isUp(situation: Situation, serverId: BrokerId): boolean {
  return isBrokerUp(situation.view, serverId) && controllerOf(situation, serverId)?.isActive === true;
}

export function serversIn({ registry }: Situation, state: 'member' | 'leaving'): BrokerId[] {
  return registry.servers.filter((each) => each.state === state).map(({ serverId }) => serverId);
}

/** Returns why a server cannot receive replicas now, with advice, or undefined if it can. */
export function obstacleOf({ view, fullDisks }: Situation, serverId: BrokerId): string | undefined {
  const broker = view.broker(serverId);
  if (!isBrokerUp(view, serverId) || broker?.stopping) return describeDown(serverId);
  if (broker?.state === 'draining')
    return `server ${serverId} is drained: run "fleetmq broker drain ${serverId} --cancel"`;
  return fullDisks.includes(serverId) ? `the disk of server ${serverId} is full: free some space` : undefined;
}

/** Advises on a server that is not up. One whose broker still sends heartbeats must not be taken for dead. */
export function describeAbsent(situation: Situation, serverId: BrokerId): string {
  const controller = controllerOf(situation, serverId);
  if (controller === undefined || !isBrokerUp(situation.view, serverId)) return describeDown(serverId);
  return `server ${serverId} is running, but its controller does not respond: open port ${controller.port} to the other servers`;
}

export function describeDown(serverId: number): string {
  return `server ${serverId} is down: start it, or run "fleetmq cluster remove-server ${serverId}"`;
}
