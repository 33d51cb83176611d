/**
 * Answers "can I lose a machine now?" by working out what would remain: a majority of voters that reach each other, and in each
 * partition enough in-sync replicas that could take a write. A node counts only on recent evidence, so what is unknown is never a yes.
 * The catalogue of conditions decides which states impair a node.
 *
 * The worst node to lose is always one that counts. It is therefore enough that the quorum and each partition have one to spare.
 */
import { noBroker, type PartitionImage, replicationFactorOf, type TopicImage } from '@fleetmq/metadata';
import type { BrokerId } from '@fleetmq/shared';
import { countOf } from '@fleetmq/shared';
import { MinInsync } from '../min-insync.ts';
import type { MetadataView } from '../view.ts';
import type { ControllerFacts } from './situation.ts';

/** What a controller has found when it called the voters. */
export interface PeerCheck {
  readonly reachedIds: readonly number[];
  readonly missedIds: readonly number[];
  /** Its disk has no space even for a failover. */
  readonly isOutOfSpace: boolean;
  /** Why it cannot be counted on, or empty. */
  readonly impairment: string;
}

/** What the brokers' recent heartbeats say. */
export interface BrokerEvidence {
  isHeard(brokerId: BrokerId): boolean;
  isFull(brokerId: BrokerId): boolean;
  impairmentOf(brokerId: BrokerId): string | undefined;
  isCut(ends: readonly [BrokerId, BrokerId]): boolean;
  hasFailed(brokerId: BrokerId, partition: PartitionImage): boolean;
}

export interface Evidence {
  readonly view: MetadataView;
  readonly controllers: readonly Pick<ControllerFacts, 'controllerId' | 'isVoter' | 'isActive'>[];
  readonly isJoint: boolean;
  /** Returns undefined without a recent report. */
  readonly checkOf: (controllerId: number) => PeerCheck | undefined;
  readonly brokers: BrokerEvidence;
}

export interface LossRisk {
  readonly canLoseServer: boolean;
  readonly summary: string;
}

const namedMax = 3;

export function lossRiskOf(evidence: Evidence): LossRisk {
  const hasServers = evidence.view.cluster.servers !== undefined;
  const [controller, broker] = hasServers ? ['server', 'server'] : ['controller', 'broker'];
  const replicas = new ReplicaRisk(evidence, broker);
  const reasons = [...quorumReasons(evidence, controller), ...replicas.reasons];
  const node = hasServers ? 'server' : 'node';
  if (reasons.length > 0)
    return { canLoseServer: false, summary: `the cluster cannot lose a ${node} now: ${listOf(reasons, '; ')}` };
  const proviso =
    replicas.accepted.length > 0 ? `, except for ${topicsOf(replicas.accepted)}, with a single replica` : '';
  return { canLoseServer: true, summary: `the cluster can lose any one ${node}${proviso}` };
}

/** Returns the evidence as it would be if every missing report arrived, and every link worked. A busy machine loses both for a moment. */
export function withoutLapses(evidence: Evidence): Evidence {
  const reachedIds = evidence.controllers.map(({ controllerId }) => controllerId);
  const checkOf = (controllerId: number): PeerCheck => {
    const own = evidence.checkOf(controllerId) ?? { isOutOfSpace: false, impairment: '' };
    return { ...own, reachedIds, missedIds: [] };
  };
  return { ...evidence, checkOf, brokers: { ...evidence.brokers, isHeard: () => true, isCut: () => false } };
}

/** Any voter may be the next leader. It calls the others, and each server's broker calls it, so every link to a voter must work. */
function quorumReasons({ controllers, isJoint, checkOf }: Evidence, noun: string): string[] {
  const running = controllers.filter(({ isActive }) => isActive);
  const voterIds = running.filter(({ isVoter }) => isVoter).map(({ controllerId }) => controllerId);
  const voterCount = controllers.filter(({ isVoter }) => isVoter).length;
  if (2 * (voterIds.length - 1) <= voterCount) return [`only ${countOf(voterIds.length, `running ${noun}`)} can vote`];
  if (isJoint) return ['the voters are changing'];
  return running.flatMap(({ controllerId: id, isVoter }) => {
    const check = checkOf(id);
    if (isVoter && check?.isOutOfSpace) return `the controller's disk of ${noun} ${id} is full`;
    if (isVoter && check?.impairment) return check.impairment;
    const unreached = voterIds.filter((voterId) => voterId !== id && !check?.reachedIds.includes(voterId));
    if (unreached.length === 0) return [];
    const missed = unreached.filter((voterId) => check?.missedIds.includes(voterId));
    if (missed.length === 0) return `${noun} ${id} has not reported which voters it reaches`;
    return `${noun} ${id} cannot reach the controller port of ${noun} ${missed.join(' or ')}`;
  });
}

class ReplicaRisk {
  /** The topics that have chosen to depend on one broker. */
  readonly accepted: string[] = [];
  readonly reasons: readonly string[];
  readonly #evidence: Evidence;
  /** Why a broker's replicas do not count, although they may be in sync. */
  readonly #faults = new Map<BrokerId, string>();
  readonly #cuts: { readonly ends: readonly [BrokerId, BrokerId]; readonly text: string }[] = [];

  constructor(evidence: Evidence, noun: string) {
    this.#evidence = evidence;
    this.#findFaults(noun);
    this.reasons = this.#judgeTopics();
  }

  #findFaults(noun: string): void {
    const { view, brokers } = this.#evidence;
    const running = view.brokers().filter(({ state }) => state !== 'fenced');
    for (const { brokerId: id, stopping } of running) {
      const impairment = brokers.impairmentOf(id);
      if (stopping) this.#faults.set(id, `${noun} ${id} is stopping`);
      else if (brokers.isFull(id)) this.#faults.set(id, `the disk of ${noun} ${id} is full`);
      else if (impairment !== undefined) this.#faults.set(id, impairment);
      else if (!brokers.isHeard(id)) this.#faults.set(id, `${noun} ${id} has sent no recent heartbeat`);
      for (const { brokerId: otherId } of running) {
        if (otherId <= id || !brokers.isCut([id, otherId])) continue;
        this.#cuts.push({ ends: [id, otherId], text: `brokers ${id} and ${otherId} cannot reach each other` });
      }
    }
  }

  #judgeTopics(): string[] {
    const { view } = this.#evidence;
    const minimum = new MinInsync(view);
    const atRisk: string[] = [];
    let safeCount = 0;
    for (const topic of view.topics()) {
      const partitions = view.partitions(topic.topicId);
      const unsafe = partitions.filter((each) => this.#dependableCount(each) <= minimum.of(each));
      safeCount += partitions.length - unsafe.length;
      if (unsafe.length === 0) continue;
      if (this.#hasAccepted(topic, unsafe)) this.accepted.push(topic.name);
      else atRisk.push(topic.name);
    }
    if (atRisk.length === 0) return [];
    const causes = [...this.#faults.values(), ...this.#cuts.map(({ text }) => text)];
    return [`${topicsOf(atRisk)} would stop (${safeCount} of ${view.partitionCount} partitions are safe)`, ...causes];
  }

  /** Either end of a cut link may be the next leader, so neither counts. */
  #dependableCount(partition: PartitionImage): number {
    const { view, brokers } = this.#evidence;
    if (partition.leaderId === noBroker) return 0;
    const fit = partition.inSyncReplicas.filter(
      (id) => view.broker(id)?.state !== 'fenced' && !this.#faults.has(id) && !brokers.hasFailed(id, partition),
    );
    const cuts = this.#cuts.filter(({ ends }) => ends.every((id) => fit.includes(id)));
    return fit.filter((id) => !cuts.some(({ ends }) => ends.includes(id))).length;
  }

  /** A cluster of servers raises a single replica unless it was chosen. */
  #hasAccepted({ config, internal, chosenReplicas }: TopicImage, unsafe: readonly PartitionImage[]): boolean {
    const staysSingle = chosenReplicas === 1 || this.#evidence.view.cluster.servers === undefined;
    const isSingle = unsafe.every((each) => replicationFactorOf(each) === 1);
    return staysSingle && isSingle && !internal && config.has('min.insync.replicas');
  }
}

function topicsOf(names: readonly string[]): string {
  return `${names.length === 1 ? 'topic' : 'topics'} ${listOf(names, ', ')}`;
}

function listOf(items: readonly string[], separator: string): string {
  const more = items.length > namedMax ? `${separator}and ${items.length - namedMax} more` : '';
  return items.slice(0, namedMax).join(separator) + more;
}
