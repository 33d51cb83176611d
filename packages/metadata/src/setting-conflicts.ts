/**
 * Refuses topic settings that are valid alone but contradict each other. The rules for compaction lags and tiered storage
 * are those of LogConfig in Kafka 4.4.
 */
import { DomainError } from '@fleetmq/shared';
import { flushDemandOf, kafkaSettings } from './kafka-settings.ts';
import { isTiered } from './remote-log.ts';
import { describeTopicConfig } from './settings.ts';
import type { ClusterImage } from './values.ts';

type Config = ReadonlyMap<string, string>;
type LookUp = (name: string) => string | undefined;

/** Throws INVALID_CONFIG. `config` has a topic's own settings in normal form, and `previous` those that they replace. */
export function assertNoConflict(config: Config, cluster: Pick<ClusterImage, 'config'>, previous?: Config): void {
  const values = new Map<string, string>(
    describeTopicConfig({ config }, cluster, 1).map(({ name, value }) => [name, value]),
  );
  const wasTiered = previous !== undefined && isTiered(previous);
  // Tiered storage implies `delete`, but turning it on must not replace the policy that the topic inherits.
  if (!wasTiered)
    values.set('cleanup.policy', config.get('cleanup.policy') ?? cluster.config.get('cleanup.policy') ?? 'delete');
  const get: LookUp = (name) => values.get(name) ?? config.get(name) ?? kafkaSettings.get(name)?.defaultValue;
  assertAtMost(get, 'min.compaction.lag.ms', 'max.compaction.lag.ms');
  assertErasable(get, previous);
  const flushDemand = flushDemandOf(config);
  if (flushDemand !== undefined) assertNeeded(get, flushDemand, 'flush.policy', 'fsync');
  if (isTiered(config)) {
    assertNeeded(get, 'remote.storage.enable', 'cleanup.policy', 'delete');
    assertTiers(get, 'ms');
    assertTiers(get, 'bytes');
  } else if (wasTiered && get('remote.log.delete.on.disable') !== 'true') {
    throw new DomainError(
      'INVALID_CONFIG',
      'remote.storage.enable=false deletes the records that are only in the store, so it needs remote.log.delete.on.disable=true. To keep them, and to keep new records on the disks, set local.retention.ms and local.retention.bytes to -2 instead',
    );
  }
}

function assertErasable(get: LookUp, previous: Config | undefined): void {
  if (get('erasable') === 'true') {
    if (get('remote.storage.enable') === 'true')
      throw new DomainError(
        'INVALID_CONFIG',
        'erasable=true and remote.storage.enable=true conflict, because records in the store cannot be erased',
      );
    if (get('cleanup.policy') === 'queue')
      throw new DomainError('INVALID_CONFIG', 'erasable=true does not apply to a queue: discard its jobs instead');
  } else if (previous?.get('erasable') === 'true') {
    // The controllers cannot know whether every replica has removed the erased records.
    throw new DomainError(
      'INVALID_CONFIG',
      'erasable=true cannot be turned off, because erased records could then stay on disk',
    );
  }
}

function assertTiers(get: LookUp, unit: 'ms' | 'bytes'): void {
  const total = `retention.${unit}`;
  // A local retention of -2 means the same as the total.
  const local = get(`local.${total}`) === '-2' ? total : `local.${total}`;
  assertAtMost(get, local, total);
  if (get(`remote.copy.lag.${unit}`) !== '-1') assertAtMost(get, `remote.copy.lag.${unit}`, local);
  if (get('remote.log.copy.disable') === 'true') assertNeeded(get, 'remote.log.copy.disable', local, get(total));
}

function assertAtMost(get: LookUp, name: string, limit: string): void {
  const amount = (each: string): number => (get(each) === '-1' ? Number.POSITIVE_INFINITY : Number(get(each)));
  if (amount(name) <= amount(limit)) return;
  throw new DomainError('INVALID_CONFIG', `${name}=${get(name)} must not exceed ${limit}, which is ${get(limit)}`);
}

function assertNeeded(get: LookUp, name: string, other: string, value: string | undefined): void {
  if (get(other) === value) return;
  throw new DomainError('INVALID_CONFIG', `${name}=${get(name)} needs ${other}=${value}, but that is ${get(other)}`);
}
