/**
 * What becomes of each topic setting, broker setting and kind of group that a source can report. The first row that has a name
 * applies. A row without `differs` is the same for applications, and a name without a row is unknown.
 *
 * Invariant: every remedy works as it is written, with a topic's name in place of TOPIC.
 *
 * Sources: what Kafka 4.4 reports, and the names that Redpanda, Confluent, Amazon MSK and Aiven add.
 */
import { topicSettingNames } from '@fleetmq/metadata';

export type Scope = 'topic' | 'broker' | 'group';

export interface Effect {
  /** `loss` means that FleetMQ may delete or skip what the source would have kept. */
  readonly kind: 'loss' | 'different' | 'unknown';
  readonly consequence: string;
  readonly remedy?: string;
  /** Whether the only change is that a default of the brokers becomes the topic's own value. */
  readonly isInherited?: boolean;
}

/** `config` has the settings of a topic's copy, and is empty in the other scopes. */
type Differs = (value: string, config: Readonly<Record<string, string>>) => Effect | undefined;

export interface Row {
  /** In a name, `*` matches any text. */
  readonly names: readonly string[];
  readonly differs?: Differs;
  /** The value that keeps the most data, which replaces one that is not understood. */
  readonly safest?: string;
  /** The topic setting for which a broker setting is the default, and the factor between their units. */
  readonly defaultOf?: readonly [name: string, factor?: bigint];
}

export const forever: string = String(Number.MAX_SAFE_INTEGER);

const loss = (consequence: string, remedy: string): Effect => ({ kind: 'loss', consequence, remedy });
const different = (consequence: string, remedy: string): Effect => ({ kind: 'different', consequence, remedy });

export function alterTopic(...settings: readonly string[]): string {
  return `run "fleetmq topic alter TOPIC -c ${settings.join(' -c ')}" after the import`;
}

export function isOff(value: string): boolean {
  return /^(|false|off|none|disabled|\{\})$/i.test(value);
}

function ifOn(effect: Effect): Differs {
  return (value) => (isOff(value) ? undefined : effect);
}

function unless(usual: RegExp, effect: Effect): Differs {
  return (value) => (usual.test(value) ? undefined : effect);
}

function above(limit: number, effect: Effect): Differs {
  return (value) => (Number(value) > limit ? effect : undefined);
}

/** For a number that a service's own setting replaces. The import cannot read those, so it compares with their defaults. */
function counterpart(
  setting: string,
  ours: number,
  { max = Number.MAX_SAFE_INTEGER, factor = 1, isRetention = false } = {},
): Differs {
  return (value) => {
    const theirs = Number(value) * factor;
    if (theirs === ours) return undefined;
    const kind = isRetention && theirs > ours ? 'loss' : 'different';
    const remedy = theirs > max ? `set that to its maximum of ${max}` : `set that to ${theirs}`;
    return { kind, consequence: `is not imported, and ${setting} defaults to ${ours}`, remedy };
  };
}

function deletesBy(limit: string, config: Parameters<Differs>[1]): boolean {
  return config['cleanup.policy']?.includes('delete') === true && config[limit] !== '-1';
}

const compression: Differs = (value, config) => {
  if (/^(producer|uncompressed|none)$/.test(value)) return undefined;
  const remedy = `set compression.type=${value} in the producers`;
  if (!deletesBy('retention.bytes', config))
    return different('has no effect, so what producers do not compress takes more space', remedy);
  return loss(
    'has no effect, so retention.bytes keeps fewer of the records that producers do not compress',
    `${remedy}, or ${alterTopic('retention.bytes=-1')}`,
  );
};

const futureTimestamps: Differs = (value, config) => {
  const isLimited = Number(value) >= 0 && Number(value) <= 3_600_000;
  if (isLimited || config['message.timestamp.type'] === 'LogAppendTime' || !deletesBy('retention.ms', config))
    return undefined;
  return loss(
    'accepts future timestamps, and a copied record that has one expires retention.ms after the copy, sooner than in Kafka',
    `if there are such records, ${alterTopic('retention.ms=-1')}`,
  );
};

const vendorTiering: Differs = (value, config) => {
  if (isOff(value)) return undefined;
  const consequence =
    'is left out, so the records in object storage are copied to the disks, and may be missing from SIZE';
  if (config['cleanup.policy'] !== 'delete')
    return different(consequence, 'provide the space, because compacted topics cannot be tiered');
  const localBytes = deletesBy('retention.bytes', config)
    ? Math.min(Number(config['retention.bytes']), 2 ** 30)
    : 2 ** 30;
  return different(
    consequence,
    `set the brokers' backup.url, and ${alterTopic('remote.storage.enable=true', `local.retention.bytes=${localBytes}`)}`,
  );
};

const uncleanElection = ifOn(
  different(
    'is left out, so a partition stays offline while no replica has all of its records',
    'an operator can then use "fleetmq partition lead" with --unsafe-lose-records',
  ),
);

const topicRows: readonly Row[] = [
  {
    names: ['retention.ms', 'retention.bytes', 'max.compaction.lag.ms', 'message.timestamp.before.max.ms'],
    safest: '-1',
  },
  { names: ['delete.retention.ms', 'min.compaction.lag.ms', 'segment.ms'], safest: forever },
  { names: ['segment.bytes'], safest: '1073741824' },
  { names: ['message.timestamp.after.max.ms'], safest: '-1', differs: futureTimestamps },
  {
    names: ['max.message.bytes'],
    safest: '3145728',
    differs: above(
      3_145_728,
      different(
        'is at most 15728640, and a record above 3.9 MiB needs a higher limits.message-bytes',
        "set the gateways' limits.message-bytes to 16 MiB; --skip-unstorable leaves out the records that are still too large",
      ),
    ),
  },
  { names: [...topicSettingNames, 'message.timestamp.difference.max.ms', 'flush.messages', 'flush.ms'] },
  { names: ['compression.type'], differs: compression },
  { names: ['unclean.leader.election.enable'], differs: uncleanElection },
  {
    names: ['min.cleanable.dirty.ratio'],
    differs: (value, config) => {
      if (Number(value) === 0.5 || !config['cleanup.policy']?.includes('compact')) return undefined;
      const consequence = 'has no effect, and compaction starts once half of a log is new';
      if (Number(value) < 0.5) return different(consequence, 'set max.compaction.lag.ms to compact sooner');
      return loss(
        consequence,
        'to keep replaced values for longer, set min.compaction.lag.ms in Kafka before the import',
      );
    },
  },
  {
    names: ['remote.storage.enable'],
    differs: ifOn(
      different('keeps all records on the disks unless this cluster has a store', "set the brokers' backup.url"),
    ),
  },
  { names: ['local.retention.ms', 'local.retention.bytes', 'remote.log.copy.disable', 'remote.log.delete.on.disable'] },
  {
    names: ['errors.deadletterqueue.group.enable'],
    differs: ifOn(
      different('is left out, because FleetMQ has no share groups', 'use a queue, which keeps its dead jobs'),
    ),
  },
  {
    names: ['max.decompressed.message.bytes'],
    differs: unless(
      /^2147483639$/,
      different(
        'has no effect: the limit is 4128768, or 15 MiB if max.message.bytes is above 3 MiB',
        "limit the producers' batch.size",
      ),
    ),
  },
  // These tune the source's storage and replication.
  {
    names: [
      'compression.*.level',
      'file.delete.delay.ms',
      'index.interval.bytes',
      'internal.segment.bytes',
      'message.downconversion.enable',
      'message.format.version',
      'preallocate',
      'remote.copy.lag.bytes',
      'remote.copy.lag.ms',
      'segment.index.bytes',
      'segment.jitter.ms',
      '*.replication.throttled.replicas',
      'flush.bytes',
      'write.caching',
      'partition_count',
      'replication_factor',
    ],
  },
  {
    names: ['redpanda.remote.write', 'confluent.tier.enable', 'diskless.enable', 'inkless.enable'],
    differs: vendorTiering,
  },
  {
    names: ['redpanda.remote.readreplica'],
    differs: ifOn(
      loss(
        "is left out, so the topic's own retention applies instead of its origin's",
        'import from the origin cluster',
      ),
    ),
  },
  // These only divide records between the source's disks and its object storage.
  {
    names: [
      'redpanda.remote.read',
      'redpanda.remote.delete',
      'redpanda.remote.recovery',
      'redpanda.remote.allowgaps',
      '*retention.local.target.*',
      'confluent.tier.*',
      'remote.log.msk.disable.policy',
    ],
  },
  {
    names: ['confluent.*.schema.validation', 'redpanda.*.schema.id.validation'],
    differs: ifOn(
      different(
        'is left out, so records without a registered schema are accepted',
        "use the registry's serializers in every producer",
      ),
    ),
  },
  {
    names: ['redpanda.iceberg.mode'],
    differs: ifOn(
      different('is left out, so the Iceberg table gets no more records', 'run an Iceberg sink in Kafka Connect'),
    ),
  },
  { names: ['confluent.*.subject.name.strategy', 'redpanda.*.subject.name.strategy', 'redpanda.iceberg.*'] },
  {
    names: ['confluent.placement.constraints', 'redpanda.leaders.preference'],
    differs: ifOn(
      different(
        'is left out, so FleetMQ places replicas and leaders itself',
        'use "fleetmq partition move" to choose them',
      ),
    ),
  },
];

const brokerRows: readonly Row[] = [
  // Of several defaults for one topic setting, the first that is reported applies.
  { names: ['log.cleanup.policy'], defaultOf: ['cleanup.policy'] },
  { names: ['log.retention.ms'], defaultOf: ['retention.ms'] },
  { names: ['log.retention.minutes'], defaultOf: ['retention.ms', 60_000n] },
  { names: ['log.retention.hours'], defaultOf: ['retention.ms', 3_600_000n] },
  { names: ['log.retention.bytes'], defaultOf: ['retention.bytes'] },
  { names: ['log.cleaner.delete.retention.ms'], defaultOf: ['delete.retention.ms'] },
  { names: ['log.cleaner.min.compaction.lag.ms'], defaultOf: ['min.compaction.lag.ms'] },
  { names: ['log.cleaner.max.compaction.lag.ms'], defaultOf: ['max.compaction.lag.ms'] },
  { names: ['log.roll.ms'], defaultOf: ['segment.ms'] },
  { names: ['log.roll.hours'], defaultOf: ['segment.ms', 3_600_000n] },
  { names: ['log.segment.bytes'], defaultOf: ['segment.bytes'] },
  { names: ['log.message.timestamp.type'], defaultOf: ['message.timestamp.type'] },
  { names: ['log.message.timestamp.after.max.ms'], defaultOf: ['message.timestamp.after.max.ms'] },
  { names: ['log.message.timestamp.before.max.ms'], defaultOf: ['message.timestamp.before.max.ms'] },
  { names: ['log.message.timestamp.difference.max.ms'], defaultOf: ['message.timestamp.difference.max.ms'] },
  { names: ['message.max.bytes'], defaultOf: ['max.message.bytes'] },
  { names: ['min.insync.replicas'], defaultOf: ['min.insync.replicas'] },
  { names: ['compression.type', 'log.compression.type'], differs: compression },
  { names: ['unclean.leader.election.enable'], differs: uncleanElection },
  {
    names: ['log.cleaner.enable', 'log.cleaner.threads'],
    differs: unless(
      /^(true|[1-9]\d*)$/,
      loss(
        'is not imported, so compacted topics lose the replaced values that Kafka has kept',
        'to keep them, give those topics cleanup.policy=delete, retention.ms=-1 and retention.bytes=-1 in Kafka before the import',
      ),
    ),
  },
  {
    names: ['delete.topic.enable'],
    differs: unless(
      /^true$/,
      loss('is not imported, so topics can be deleted', 'use secured mode, and grant delete to no application'),
    ),
  },
  {
    names: ['offsets.retention.minutes'],
    differs: counterpart("the broker's groups.offsets-retention-ms", 604_800_000, {
      factor: 60_000,
      isRetention: true,
    }),
  },
  { names: ['num.partitions'], differs: counterpart("the gateway's kafka.num-partitions", 1, { max: 10_000 }) },
  {
    names: ['socket.request.max.bytes'],
    differs: counterpart("the gateway's kafka.request-bytes", 104_857_600, { max: 2 ** 30 }),
  },
  {
    names: ['transaction.max.timeout.ms'],
    differs: counterpart("the broker's transactions.timeout-max-ms", 900_000, { max: 86_400_000 }),
  },
  {
    names: ['transactional.id.expiration.ms'],
    differs: counterpart("the broker's transactions.idle-max-ms", 604_800_000, { max: 31_536_000_000 }),
  },
  {
    names: ['group.consumer.session.timeout.ms'],
    differs: counterpart("the broker's groups.session-timeout-ms", 45_000, { max: 3_600_000 }),
  },
  {
    names: ['auto.create.topics.enable'],
    differs: (value) =>
      different(
        'is not imported, and by default topics are created automatically only in open mode',
        `set the gateway's kafka.auto-create-topics to ${value}`,
      ),
  },
  {
    names: ['default.replication.factor'],
    differs: unless(
      /^3$/,
      different('is not imported, so topics created later get up to 3 replicas', 'give the number when you create one'),
    ),
  },
  {
    names: ['group.max.session.timeout.ms'],
    differs: above(
      1_800_000,
      different('is not imported, and the limit is 30 minutes', "lower the consumers' session.timeout.ms"),
    ),
  },
  {
    names: ['offset.metadata.max.bytes'],
    differs: above(4_096, different('is not imported, and the limit is 4096', 'commit shorter metadata')),
  },
  {
    names: ['producer.id.expiration.ms'],
    differs: above(
      86_400_000,
      different('is not imported, so a retry after a day can be stored twice', 'keep delivery.timeout.ms below a day'),
    ),
  },
  {
    names: ['transaction.two.phase.commit.enable'],
    differs: ifOn(different('is not supported', 'turn it off in the producers')),
  },
  {
    names: ['authorizer.class.name'],
    differs: ifOn(
      different(
        'is not imported, and only secured mode checks permissions',
        'use that mode, and review the output of --print-acls',
      ),
    ),
  },
  {
    names: ['super.users', 'allow.everyone.if.no.acl.found'],
    differs: ifOn(
      different('is not imported, so only what an ACL allows is allowed', 'add rules with "fleetmq acl grant"'),
    ),
  },
  {
    names: ['*ssl.principal.mapping.rules', '*principal.builder.class'],
    differs: unless(
      /^(DEFAULT)?$|DefaultKafkaPrincipalBuilder$/,
      different(
        "is not imported, so ACLs for mapped names do not match a client's certificate",
        'name it as User:CN=NAME',
      ),
    ),
  },
  {
    names: ['*sasl.enabled.mechanisms'],
    // Kafka reports GSSAPI even if no listener has SASL.
    differs: unless(
      /^GSSAPI$|^(PLAIN|SCRAM-SHA-(256|512)|OAUTHBEARER|[, ])*$/,
      different(
        'has a mechanism that FleetMQ lacks',
        'switch its clients to SCRAM, PLAIN, OAUTHBEARER or certificates',
      ),
    ),
  },
  {
    names: ['*.policy.class.name', 'client.quota.callback.class'],
    differs: ifOn(
      different(
        'is not imported, because FleetMQ runs no plugins',
        'limit clients with "fleetmq acl" and "fleetmq quota"',
      ),
    ),
  },
  {
    names: ['replica.selector.class'],
    differs: ifOn(different('is not imported, so consumers read only from leaders', 'plan for traffic between zones')),
  },
  // The rows of topics and groups report what follows from these.
  {
    names: [
      'compression.*',
      'errors.deadletterqueue.*',
      'group.share.*',
      'group.streams.*',
      'log.cleaner.*',
      'log.local.*',
      'log.remote.*',
      'max.decompressed.message.bytes',
      'remote.*',
      'share.*',
      'confluent.tier.*',
    ],
  },
  // These describe the source's own nodes, listeners and logins, which FleetMQ's configuration replaces.
  {
    names: [
      'advertised.*',
      '*broker.*',
      'config.providers*',
      'controlled.*',
      'controller.*',
      'delegation.token.*',
      'host.name',
      '*listener*',
      '*log.dir*',
      'metadata.*',
      '*metric*',
      'node.id',
      'password.encoder.*',
      'port',
      'process.roles',
      'sasl.*',
      'security.*',
      'ssl.*',
      'telemetry.*',
      'zookeeper.*',
    ],
  },
  // These tune its threads, buffers, timers and internal topics.
  {
    names: [
      'add.partitions.*',
      'auto.leader.rebalance.enable',
      'background.threads',
      '*connection*',
      '*fetch.*',
      'group.*',
      'leader.*',
      'log.flush.*',
      'log.index.*',
      'log.message.downconversion.enable',
      'log.message.format.version',
      'log.preallocate',
      'log.retention.check.interval.ms',
      'log.roll.jitter.*',
      'log.segment.delete.delay.ms',
      'max.request.partition.size.limit',
      'num.*',
      'offsets.*',
      '*.purgatory.*',
      'queued.*',
      '*quota.window.*',
      'replica.*',
      'request.timeout.ms',
      'socket.*',
      'transaction.*',
    ],
  },
];

const groupRows: readonly Row[] = [
  { names: ['consumer'] },
  // Kafka Connect and schema registries use a group only to divide their work, and keep their state in topics.
  { names: ['connect', 'sr'] },
  {
    names: ['streams'],
    differs: () =>
      different(
        "is not supported, although a streams group's offsets are copied",
        'start the application with group.protocol=classic',
      ),
  },
  {
    names: ['share'],
    differs: () =>
      loss(
        'is not supported, so a share group is not copied, and nothing delivers its unacknowledged records',
        'let it finish them in Kafka, and move the application to a consumer group or a queue',
      ),
  },
];

export const differenceTable: Readonly<Record<Scope, readonly Row[]>> = {
  topic: topicRows,
  broker: brokerRows,
  group: groupRows,
};
