/** What is wrong with this controller and, while it leads, with the cluster as a whole. */

import { hasLevel, type MetadataImage, noBroker, raisingLevel, replicationFactorOf } from '@fleetmq/metadata';
import type { Clock } from '@fleetmq/shared';
import { type Conditions, countOf, type Finding, nearCapacity, taskFailing } from '@fleetmq/shared';
import { clusterFindings, diskFull } from '@fleetmq/shared/node';
import type { ControllerConfig } from '../../config.ts';
import { MinInsync } from '../../domain/min-insync.ts';
import { isBelowMinInsync } from '../../domain/partition-health.ts';
import { usageOf } from '../../domain/planning/capacity.ts';
import { StalledReassignments } from '../../domain/stalled-reassignments.ts';
import type { RaftParts } from '../node-raft.ts';
import type { ServiceParts } from '../node-services.ts';
import type { LossJudge } from '../servers/loss-judge.ts';
import { clusterDescription } from './cluster-description.ts';

interface ControllerParts extends RaftParts, ServiceParts {
  readonly judge: LossJudge;
  readonly config: ControllerConfig;
  readonly clock: Clock;
  readonly image: () => MetadataImage;
}

const namedTopicsMax = 20;

export function watchController(conditions: Conditions, parts: ControllerParts): void {
  const { config, clock, feed, leadership, reassignments, image } = parts;
  const watches = { max: config.limits.watches, what: 'metadata watches', setting: 'limits.watches' };
  conditions.watch(() => nearCapacity(conditions.node, { ...watches, used: feed.watchers }));
  conditions.watch(() => taskFailing(conditions.node, 'saving a snapshot', parts.driver.snapshotFailure));
  conditions.watch(() => diskFindings(parts));
  conditions.watch(() => (leadership.isReady ? leaderFindings(parts) : []));
  const stalled = new StalledReassignments();
  const progressOf = (reassignmentId: string) => reassignments.copiedBytes(reassignmentId);
  conditions.watch(() => (leadership.isReady ? stalled.findings(image(), progressOf, clock.monotonicMs()) : []));
}

/** Only the leader rejects new topics, but any controller that has used up its reserve could not take over. */
function diskFindings({ config, reserve, leadership }: ControllerParts): Finding[] {
  const { freeBytesIfFull, isExhausted } = reserve;
  if (freeBytesIfFull === undefined || !(leadership.isReady || isExhausted)) return [];
  return [{ ...diskFull('controller', config.node.id, freeBytesIfFull), impairs: isExhausted ? 'node' : 'nothing' }];
}

function* leaderFindings(parts: ControllerParts): Generator<Finding> {
  const { config, image } = parts;
  const cluster = clusterDescription(parts);
  yield* clusterFindings(cluster);
  if (cluster.offlinePartitionCount + cluster.belowMinInsyncPartitionCount > 0) yield* unavailableTopics(image());
  yield* unreplicatedTopics(image());
  yield* serverLoss(parts);
  const usage = usageOf(image());
  for (const what of ['topics', 'partitions'] as const)
    yield* nearCapacity('cluster', { used: usage[what], max: config.limits[what], what, setting: `limits.${what}` });
}

function* serverLoss({ judge }: ControllerParts): Generator<Finding> {
  if (!judge.isWatching) return;
  const { canLoseServer, isInDoubt, summary } = judge.verdict();
  if (!canLoseServer && !isInDoubt) yield { code: 'CANNOT_LOSE_SERVER', subject: 'cluster', message: summary };
}

function* unavailableTopics(image: MetadataImage): Generator<Finding> {
  const minimum = new MinInsync(image);
  for (const { topicId, name } of image.topics()) {
    const down = image
      .partitions(topicId)
      .filter((each) => each.leaderId === noBroker || isBelowMinInsync(each, minimum));
    if (down[0] === undefined) continue;
    const message = `topic ${name} has ${countOf(down.length, 'unavailable partition')}, starting with ${down[0].partition}`;
    yield { code: 'TOPIC_UNAVAILABLE', subject: `topic ${name}`, message };
  }
}

/** A topic that sets `min.insync.replicas` itself has chosen its durability. An internal one never has. */
function* unreplicatedTopics(image: MetadataImage): Generator<Finding> {
  // A cluster of servers raises the other topics itself.
  const { servers, features } = image.cluster;
  const brokerCount = image.brokers().filter(({ state }) => state === 'active').length;
  const topics = (brokerCount > 1 ? image.topics() : []).filter(
    ({ topicId, config, internal, chosenReplicas }) =>
      (servers === undefined || (servers.hasGrown && chosenReplicas === 1)) &&
      (internal || !config.has('min.insync.replicas')) &&
      image.partitions(topicId).some((each) => replicationFactorOf(each) === 1),
  );
  if (topics.length > namedTopicsMax) {
    const message = `${countOf(topics.length, 'topic')} have a single replica, and only ${namedTopicsMax} are named`;
    yield { code: 'TOPIC_NOT_REPLICATED', subject: 'cluster', message };
  }
  const isRaising = hasLevel(features, raisingLevel);
  for (const { name, internal, chosenReplicas } of topics.slice(0, namedTopicsMax)) {
    const willRise = isRaising && chosenReplicas !== 1;
    const move = `run "fleetmq partition move TOPIC -r ${Math.min(brokerCount, 3)}"`;
    const raise = willRise ? 'keep three brokers in service until the cluster has added its replicas' : move;
    yield {
      code: 'TOPIC_NOT_REPLICATED',
      subject: `topic ${name}`,
      message: `topic ${name} has a single replica, although the cluster has ${brokerCount} brokers`,
      remedy: internal ? raise : `${raise}, or accept that with "fleetmq topic alter TOPIC -c min.insync.replicas=1"`,
    };
  }
}
