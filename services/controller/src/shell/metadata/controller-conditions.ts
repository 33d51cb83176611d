/** What is wrong with this controller and, while it leads, with the cluster as a whole. */

import { type MetadataImage, noBroker } from '@fleetmq/metadata';
import { type Conditions, countOf, type Finding, nearCapacity } from '@fleetmq/shared/internal';
import { clusterFindings, diskFull } from '@fleetmq/shared/runtime/internal';
import type { ControllerConfig } from '../../config.ts';
import { MinInsync } from '../../domain/min-insync.ts';
import { isBelowMinInsync } from '../../domain/partition-health.ts';
import { usageOf } from '../../domain/planning/capacity.ts';
import type { RaftParts } from '../node-raft.ts';
import type { ServiceParts } from '../node-services.ts';
import { clusterDescription } from './cluster-description.ts';

interface ControllerParts extends RaftParts, ServiceParts {
  readonly config: ControllerConfig;
  readonly image: () => MetadataImage;
}

export function watchController(conditions: Conditions, parts: ControllerParts): void {
  const { config, feed, leadership } = parts;
  const watches = { max: config.limits.watches, what: 'metadata watches', setting: 'limits.watches' };
  conditions.watch(() => nearCapacity(conditions.node, { ...watches, used: feed.watchers }));
  conditions.watch(() => (leadership.isReady ? leaderFindings(parts) : []));
}

function* leaderFindings(parts: ControllerParts): Generator<Finding> {
  const { config, reserve, image } = parts;
  const cluster = clusterDescription(parts);
  yield* clusterFindings(cluster);
  if (reserve.freeBytesIfFull !== undefined) yield diskFull('controller', config.node.id, reserve.freeBytesIfFull);
  if (cluster.offlinePartitionCount + cluster.belowMinInsyncPartitionCount > 0) yield* unavailableTopics(image());
  const usage = usageOf(image());
  for (const what of ['topics', 'partitions'] as const)
    yield* nearCapacity('cluster', { used: usage[what], max: config.limits[what], what, setting: `limits.${what}` });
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
