/**
 * Decides what a cluster of servers does next, as servers join, move and leave. It keeps no state, so any leader resumes
 * where another stopped. `services/controller/src/domain/servers/README.md` describes the steps.
 *
 * Invariants: the quorum never grows from one voter to two unless that voter is leaving; a server's controller is removed
 * only after its last replica, because the process then exits; one automatic reassignment runs at a time.
 */
import {
  endpointOf,
  type ReassignmentImage,
  type ServerImage,
  type ServerRegistry,
  serverPortOffsets,
} from '@fleetmq/metadata';
import type { BrokerId } from '@fleetmq/shared';
import type { AdjustReassignment, AlterServers, ReplicaMove, UnregisterBroker } from '../commands.ts';
import { refusalToRemove } from '../membership.ts';
import { withoutTarget } from '../moves.ts';
import type { PeerAddress } from '../peers.ts';
import { planLeaders } from './plan-leaders.ts';
import { planReplicas, type ReplicaPlan } from './plan-replicas.ts';
import { isLeaving, revised, withServer } from './registry.ts';
import { controllerOf, describeAbsent, isBrokerUp, isUp, obstacleOf, type Situation, serversIn } from './situation.ts';

export type Action =
  | AlterServers
  | AdjustReassignment
  | UnregisterBroker
  /** Adds a learner, or corrects a member's address. */
  | { readonly kind: 'connect-controller'; readonly address: PeerAddress }
  | { readonly kind: 'promote-controllers'; readonly ids: readonly number[] }
  | { readonly kind: 'remove-controller'; readonly id: number }
  | { readonly kind: 'move-replicas'; readonly moves: readonly ReplicaMove[] };

export interface Step {
  readonly description: string;
  /** Absent if the step is already running, or has to wait. */
  readonly action?: Action;
  readonly isWaiting?: true;
}

export interface Plan {
  /** Most urgent first. Each action is valid on its own, so one that fails need not hold up the next. */
  readonly steps: readonly Step[];
  readonly pendingPartitions: number;
  readonly batch: ReassignmentImage | undefined;
}

/** How far the throttle of a batch may rise above the setting while writes outrun it. */
const throttleFactorMax = 16;

export function planServers(situation: Situation): Plan {
  const { registry } = situation;
  const replicas = planReplicas(situation);
  const batch = runningBatch(situation);
  const steps = [
    ...registry.servers.map((server) => updateEntry(situation, server)),
    promoteVoters(situation),
    recordGrowth(situation),
    ...serversIn(situation, 'leaving').map((id) => retire(situation, id)),
    batch === undefined ? startBatch(situation, replicas) : superviseBatch(situation, batch),
    // These come last, because an unreachable controller takes a timeout to fail.
    ...registry.servers.map((server) => connectController(situation, server)),
    awaitThirdServer(situation),
  ];
  return { steps: steps.filter((step) => step !== undefined), pendingPartitions: replicas.pendingCount, batch };
}

/** With separate services, operators manage the quorum and the balance, so the planner only adds the missing replicas. */
export function planSeparateBrokers(situation: Situation): Plan {
  const { moves, pendingCount } = planReplicas(situation);
  const batch = runningBatch(situation);
  const step = batch === undefined ? copyReplicas(moves) : superviseBatch(situation, batch);
  return { steps: step === undefined ? [] : [step], pendingPartitions: pendingCount, batch };
}

function runningBatch({ view }: Situation): ReassignmentImage | undefined {
  return view.reassignments().find(({ automatic, endedAtMs }) => automatic && endedAtMs === 0);
}

function copyReplicas(moves: readonly ReplicaMove[]): Step | undefined {
  return moves.length === 0 ? undefined : { description: 'copying replicas', action: { kind: 'move-replicas', moves } };
}

function updateEntry(situation: Situation, server: ServerImage): Step | undefined {
  const { view, registry } = situation;
  const { serverId } = server;
  const broker = view.broker(serverId);
  const endpoint = broker && endpointOf(broker, 'internal');
  if (endpoint === undefined || !isBrokerUp(view, serverId)) return undefined;
  const { host } = endpoint;
  const port = endpoint.port - serverPortOffsets.brokerInternal;
  if (host !== server.host || port !== server.port) {
    return alter(`recording the new address of server ${serverId}`, withServer(registry, { ...server, host, port }));
  }
  if (server.state !== 'joining' || controllerOf(situation, serverId) === undefined) return undefined;
  if (!isUp(situation, serverId)) return waiting(`the controller of server ${serverId} has not responded yet`);
  return alter(`making server ${serverId} a member`, withServer(registry, { ...server, state: 'member' }));
}

function connectController(situation: Situation, { serverId, host, port, state }: ServerImage): Step | undefined {
  const known = controllerOf(situation, serverId);
  const address = { controllerId: serverId, host, port: port + serverPortOffsets.controller };
  const isDue = known === undefined ? state !== 'leaving' : known.host !== host || known.port !== address.port;
  if (!isDue || situation.isJoint || !isBrokerUp(situation.view, serverId)) return undefined;
  return {
    description: `connecting to the controller of server ${serverId}`,
    action: { kind: 'connect-controller', address },
  };
}

function promoteVoters(situation: Situation): Step | undefined {
  if (situation.isJoint) return { description: 'changing the voters' };
  const voters = votersOf(situation);
  if (voters.some((id) => isLeaving(situation.view, id))) return undefined;
  const ready = readyLearners(situation);
  const goal = [5, 3].find((count) => count <= voters.length + ready.length) ?? 0;
  return goal > voters.length ? promote(ready.slice(0, goal - voters.length)) : undefined;
}

function recordGrowth(situation: Situation): Step | undefined {
  const { registry } = situation;
  if (registry.hasGrown || votersOf(situation).length < 3) return undefined;
  return alter('enabling replication', revised(registry, { hasGrown: true }));
}

function awaitThirdServer(situation: Situation): Step | undefined {
  const members = serversIn(situation, 'member');
  if (members.length < 3)
    return waiting(`the cluster has ${members.length} of 3 servers: add one with "fleetmq cluster invite"`);
  if (votersOf(situation).length >= 3) return undefined;
  const down = members.find((id) => !isUp(situation, id));
  return down === undefined
    ? { description: 'copying the metadata to the new servers' }
    : waiting(describeAbsent(situation, down));
}

function retire(situation: Situation, id: BrokerId): Step | undefined {
  const { view, registry } = situation;
  if (view.holding(id).replicaCount > 0) return abandonMoves(situation, id);
  if (controllerOf(situation, id) !== undefined) return retireController(situation, id);
  if (isBrokerUp(view, id)) return waiting(`server ${id} is still running: stop it if it does not exit`);
  if (view.broker(id) !== undefined) {
    return { description: `removing the broker of server ${id}`, action: { kind: 'unregister-broker', brokerId: id } };
  }
  const servers = registry.servers.filter(({ serverId }) => serverId !== id);
  const hasGrown = registry.hasGrown && votersOf(situation).length > 1;
  return alter(`removing server ${id}`, revised(registry, { servers, hasGrown }));
}

/** A move to a server that is down and leaving would never finish, whoever started it. */
function abandonMoves({ view }: Situation, id: BrokerId): Step | undefined {
  if (isBrokerUp(view, id)) return undefined;
  const reassignmentId = view.movingPartitions().find((each) => withoutTarget(each, id) !== each)?.move?.reassignmentId;
  if (reassignmentId === undefined) return undefined;
  return {
    description: `ending the moves to server ${id}`,
    action: { kind: 'adjust-reassignment', reassignmentId, abandonedId: id },
  };
}

function retireController(situation: Situation, id: BrokerId): Step | undefined {
  if (situation.isJoint) return undefined;
  const voters = votersOf(situation);
  const removal: Step = {
    description: `removing the controller of server ${id}`,
    action: { kind: 'remove-controller', id },
  };
  if (!voters.includes(id)) return removal;
  const staying = voters.filter((each) => !isLeaving(situation.view, each));
  const [successor] = readyLearners(situation);
  if (successor !== undefined && staying.length % 2 === 0) return promote([successor]);
  const isActive = (each: number): boolean => controllerOf(situation, each)?.isActive === true;
  const refusal = refusalToRemove({ controllerId: id, voters, learners: [], isActive, force: false });
  return refusal === undefined ? removal : waiting(`the quorum needs server ${id} until the other servers are up`);
}

function startBatch(situation: Situation, { moves, obstacle }: ReplicaPlan): Step | undefined {
  if (moves.length > 0) return copyReplicas(moves);
  const reordered = planLeaders(situation);
  if (reordered.length > 0)
    return { description: 'balancing leaders', action: { kind: 'move-replicas', moves: reordered } };
  return obstacle === undefined ? undefined : waiting(obstacle);
}

function superviseBatch(
  situation: Situation,
  { reassignmentId, bytesPerSecondMax: current = 0 }: ReassignmentImage,
): Step {
  const { view, stalled, fullDisks, bytesPerSecond } = situation;
  const targets = view
    .movingPartitions()
    .flatMap(({ move }) => (move?.reassignmentId === reassignmentId ? move.targetReplicas : []));
  const unable = targets.find((id) => !isBrokerUp(view, id) || fullDisks.includes(id));
  const obstacle = unable === undefined ? undefined : obstacleOf(situation, unable);
  if (obstacle !== undefined) return waiting(obstacle);
  if (!stalled.includes(reassignmentId)) return { description: 'copying replicas' };
  const bytesPerSecondMax = Math.min(2 * current, throttleFactorMax * bytesPerSecond);
  if (bytesPerSecondMax <= current) {
    return waiting(
      'the new replicas are not catching up: write less, or raise balance.bytes-per-second and replica.catch-up-bytes-per-second',
    );
  }
  return {
    description: `raising the throttle to ${bytesPerSecondMax} bytes per second, because the new replicas are not catching up`,
    action: { kind: 'adjust-reassignment', reassignmentId, bytesPerSecondMax },
  };
}

function votersOf({ controllers }: Situation): number[] {
  return controllers.filter(({ isVoter }) => isVoter).map(({ controllerId }) => controllerId);
}

function readyLearners(situation: Situation): BrokerId[] {
  return serversIn(situation, 'member').filter((id) => {
    const controller = controllerOf(situation, id);
    return controller?.isCaughtUp && !controller.isVoter && isUp(situation, id);
  });
}

function promote(ids: readonly number[]): Step {
  return {
    description: `promoting ${ids.map((id) => `server ${id}`).join(' and ')} to voter`,
    action: { kind: 'promote-controllers', ids },
  };
}

function alter(description: string, registry: ServerRegistry): Step {
  return { description, action: { kind: 'alter-servers', registry } };
}

function waiting(description: string): Step {
  return { description, isWaiting: true };
}
