/**
 * Raises ERASURE_BLOCKED while the data directory has a file that would keep an erasure from being gone, so that an operator
 * learns of it before the erasure's date. A broker that has nothing to do with erasures reads no directory.
 */
import type { MetadataImage } from '@fleetmq/metadata';
import type { Clock, Logger, Timers } from '@fleetmq/shared';
import { type Conditions, type Finding, receiptsTopic, SupervisedTask } from '@fleetmq/shared';
import type { BrokerConfig } from '../../config.ts';
import { isTracked } from '../../domain/erasure-status/disk-holders.ts';
import { listOf } from '../../domain/erasure-status/holder.ts';
import type { LogId } from '../partitions/log-folders.ts';
import type { Partitions } from '../partitions/partitions.ts';
import type { ErasureHolders } from './holders.ts';
import { type DataPlace, unknownPaths } from './unknown-files.ts';

interface WatchedBroker {
  readonly config: Pick<BrokerConfig, 'broker'>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly conditions: Conditions;
  readonly watch: { readonly image: MetadataImage };
  readonly partitions: Partitions;
  readonly erasureHolders: Pick<ErasureHolders, 'hasBeenAsked'>;
}

export function watchUnknownFiles(broker: WatchedBroker, place: DataPlace, logger: Logger): AsyncDisposable {
  const { config, clock, timers, conditions } = broker;
  let paths: readonly string[] = [];
  conditions.watch(() => findingsOf(conditions.node, paths));
  const task = new SupervisedTask({ name: 'the search for unknown files', clock, logger, conditions }, async () => {
    paths = await search(broker, place);
  });
  return task.start({ timers, delayMs: config.broker['compaction-check-ms'] });
}

async function search({ watch, partitions, erasureHolders }: WatchedBroker, place: DataPlace): Promise<string[]> {
  const tracked = [...partitions.all()].filter(({ config }) => isTracked(config));
  const hasErased = erasureHolders.hasBeenAsked || watch.image.topicByName(receiptsTopic) !== undefined;
  if (!hasErased && !tracked.some(({ config }) => config.isErasable)) return [];
  const topicIds = new Set<string>(tracked.map(({ topicId }) => topicId));
  return await unknownPaths(place, ({ topicId }: LogId) => topicIds.has(topicId));
}

function findingsOf(node: string, paths: readonly string[]): Finding[] {
  if (paths.length === 0) return [];
  const names = listOf(paths.map((path) => JSON.stringify(path)));
  const message = `the data directory of ${node} has ${names}, which FleetMQ does not know, so erased data does not count as gone`;
  return [{ code: 'ERASURE_BLOCKED', message }];
}
