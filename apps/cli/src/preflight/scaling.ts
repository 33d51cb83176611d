/**
 * Decides whether a cluster can change to other numbers of controllers and brokers, and which commands must run first.
 *
 * It must never object to a node that has already left the deployment, or no later change could repair the cluster.
 */
import { shellWord } from '../output/escape.ts';
import { countOf, listOf } from '../output/words.ts';

export interface ClusterState {
  /** Whether its feature level is too low for this release's nodes to serve. */
  readonly needsMigration?: boolean;
  /** The voters and learners. */
  readonly controllers: readonly NodeState[];
  readonly brokers: readonly BrokerState[];
  readonly topics: readonly TopicState[];
}

interface NodeState {
  readonly id: number;
  readonly isRunning: boolean;
}

interface BrokerState extends NodeState {
  readonly replicaCount: number;
  readonly acceptsReplicas: boolean;
}

interface TopicState {
  readonly name: string;
  /** The highest among its partitions. */
  readonly replicationFactor: number;
  /** The topic's own `min.insync.replicas`, or 1. */
  readonly minInsync: number;
}

/** The nodes of each role have the IDs from 1 to its count. */
export interface Scaling {
  readonly controllers: number;
  readonly brokers: number;
  readonly currentControllers?: number | undefined;
  readonly currentBrokers?: number | undefined;
  /** Whether new controllers will wait to be added to the quorum. */
  readonly join?: boolean | undefined;
}

export interface Objection {
  readonly reasons: readonly string[];
  /** The commands that remove the objection, in order. */
  readonly commands: readonly string[];
  /** What remains to be done once the change has been made. */
  readonly afterward?: readonly string[];
}

export function objectionsTo(scaling: Scaling, cluster: ClusterState): Objection[] {
  const objections = [
    toLevel(cluster),
    toNewControllers(scaling, cluster),
    toDepartingControllers(scaling, cluster),
    toDepartingBrokers(scaling, cluster),
  ];
  return objections.filter((objection) => objection !== undefined);
}

function toLevel({ needsMigration }: ClusterState): Objection | undefined {
  if (!needsMigration) return undefined;
  return {
    reasons: ["The cluster's feature level is too low for this release."],
    commands: ['fleetmq cluster upgrade'],
  };
}

/** Takes the IDs of the departing nodes that may be running. Stopping one that is already down cannot do more harm. */
export function objectionsWithoutLeader(running: Record<'controllers' | 'brokers', readonly number[]>): Objection[] {
  const names = [
    ...running.controllers.map((id) => `Controller ${id}`),
    ...running.brokers.map((id) => `Broker ${id}`),
  ];
  if (names.length === 0) return [];
  const reasons = [
    ...names.map((name) => `${name} would stop, and no controller can say whether the cluster still needs it.`),
    'Keep the current numbers of nodes until "fleetmq controller status" shows a leader, which this check must be able to reach.',
  ];
  return [{ reasons, commands: [] }];
}

/** Returns the nodes that the change takes out of the deployment, with the highest ID first. */
function departing<Node extends NodeState>(nodes: readonly Node[], count: number, currentCount = Infinity): Node[] {
  const leaving = nodes.filter(({ id, isRunning }) => id > count && (isRunning || id <= currentCount));
  return leaving.sort((left, right) => right.id - left.id);
}

function toNewControllers(scaling: Scaling, cluster: ClusterState): Objection | undefined {
  const { controllers, currentControllers, join } = scaling;
  if (join === true || currentControllers === undefined) return undefined;
  const members = new Set(cluster.controllers.map(({ id }) => id));
  const ids = Array.from({ length: controllers }, (_, index) => index + 1);
  const added = ids.filter((id) => id > currentControllers && !members.has(id));
  if (added.length === 0) return undefined;
  const reasons = [
    ...added.map((id) => `Controller ${id} is new, and must join the existing quorum.`),
    'Set quorum.join=true (with Helm, add --set controller.config.quorum.join=true).',
  ];
  const afterward = ['After the change, run "fleetmq controller add HOST:PORT" for each new controller.'];
  return { reasons, commands: [], afterward };
}

function toDepartingControllers(scaling: Scaling, cluster: ClusterState): Objection | undefined {
  const members = departing(cluster.controllers, scaling.controllers, scaling.currentControllers);
  if (members.length === 0) return undefined;
  // While a member that is down still counts, removing a running one could leave no majority.
  members.sort((left, right) => Number(left.isRunning) - Number(right.isRunning));
  return {
    reasons: members.map(({ id }) => `Controller ${id} would stop, but it is still in the quorum.`),
    commands: members.map(({ id }) => `fleetmq controller remove ${id} --yes`),
    afterward: ['After the change, delete their data directories or volume claims, which no quorum accepts again.'],
  };
}

function toDepartingBrokers(scaling: Scaling, cluster: ClusterState): Objection | undefined {
  const leaving = departing(cluster.brokers, scaling.brokers, scaling.currentBrokers);
  const holders = leaving.filter(({ replicaCount }) => replicaCount > 0);
  if (holders.length === 0) return undefined;
  const staying = cluster.brokers.filter(({ id }) => id <= scaling.brokers);
  const tooWide = cluster.topics.filter(({ replicationFactor }) => replicationFactor > staying.length);

  const reasons = holders.map(
    ({ id, replicaCount }) => `Broker ${id} would stop, but it still holds ${countOf(replicaCount, 'replica')}.`,
  );
  if (tooWide.length > 0) {
    const names = listOf(tooWide.map(({ name }) => name));
    const left = countOf(staying.length, 'broker');
    reasons.push(`With ${left}, these topics must have fewer replicas, and will tolerate fewer failures: ${names}.`);
  }
  for (const { id } of staying.filter(({ acceptsReplicas }) => !acceptsReplicas)) {
    reasons.push(`Broker ${id} cannot take replicas. Start it, or run "fleetmq broker drain ${id} --cancel".`);
  }

  // A drained broker gets no replicas, so draining them all first keeps replicas from moving to another departing one.
  const drainedFirst = leaving.length > 1 || tooWide.length > 0 ? leaving : [];
  const commands = [
    ...drainedFirst.map(({ id }) => `fleetmq broker drain ${id} --no-wait`),
    ...tooWide.flatMap((topic) => commandsToNarrow(topic, staying.length)),
    ...holders.map(({ id }) => `fleetmq broker drain ${id} --move-replicas`),
  ];
  const afterward = leaving.map(({ id }) => `Once broker ${id} has stopped, run "fleetmq broker remove ${id}".`);
  return { reasons, commands, afterward };
}

function commandsToNarrow({ name, minInsync }: TopicState, replicationFactor: number): string[] {
  const move = `fleetmq partition move ${shellWord(name)} -r ${replicationFactor}`;
  if (minInsync <= replicationFactor) return [move];
  return [`fleetmq topic alter ${shellWord(name)} -c min.insync.replicas=${replicationFactor}`, move];
}
