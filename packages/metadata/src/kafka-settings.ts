/**
 * Kafka's topic settings that have no cluster-wide default here: those of tiered storage, and those that exist only so that
 * definitions written for Kafka can be used unchanged. Their types, ranges and defaults are those of LogConfig in Kafka
 * 4.4, and a setting without a default is internal there or was removed in 4.0.
 *
 * Invariant: a value that promises behavior which FleetMQ lacks is refused, never ignored.
 */
import { isDomainError, parseBytes, parseCount, parseMilliseconds } from '@fleetmq/shared';

export interface KafkaSetting {
  readonly type: 'boolean' | 'string' | 'int' | 'long' | 'double' | 'list';
  readonly defaultValue: string | undefined;
  /** Returns the form in which a value is stored, or undefined if it is invalid. */
  readonly normalize: (value: string) => string | undefined;
  /** Completes the phrase "must be". */
  readonly expected: string;
  /** What the setting does in FleetMQ, if that differs from Kafka. */
  readonly note?: string;
  /** Its effect otherwise. */
  readonly description?: string;
}

type Values = Omit<KafkaSetting, 'note'>;

/** Kafka's way to say "no limit". */
export const longMax = '9223372036854775807';
const intMax = 2 ** 31 - 1;
/** No stored batch decompresses to more than this. */
const decompressedBytesMax = 4 * 1024 * 1024 - 64 * 1024;

function integer(parse: (text: string) => number, defaultValue: string | undefined, min: number, max?: number): Values {
  const normalize = (value: string): string | undefined => {
    try {
      const number = BigInt(/^[+-]?\d{1,19}$/.test(value) ? value : parse(value));
      return number >= min && number <= BigInt(max ?? longMax) ? String(number) : undefined;
    } catch (error) {
      if (isDomainError(error)) return undefined;
      throw error;
    }
  };
  const expected = `a whole number from ${min} to ${max ?? longMax}`;
  return { type: max === undefined ? 'long' : 'int', defaultValue, normalize, expected };
}

function matching(type: Values['type'], defaultValue: string | undefined, pattern: RegExp, expected: string): Values {
  const normalize = (value: string): string | undefined => {
    const text = type === 'boolean' ? value.toLowerCase() : value;
    return text.length <= 64 * 1024 && pattern.test(text) ? text : undefined;
  };
  return { type, defaultValue, normalize, expected };
}

function withoutEffect(reason: string, settings: Readonly<Record<string, Values>>): [string, KafkaSetting][] {
  return Object.entries(settings).map(([name, values]) => [name, { ...values, note: `no effect: ${reason}` }]);
}

const flag = matching('boolean', 'false', /^(true|false)$/, 'true or false');
const alwaysOff = (reason: string): Values => matching('boolean', 'false', /^false$/, `false, because ${reason}`);
const replicas = matching('list', '', /^(\*|\d+:\d+( *, *\d+:\d+)*)?$/, '* or a list of PARTITION:BROKER');
const ratio: Values = {
  type: 'double',
  defaultValue: '0.5',
  normalize: (value) =>
    /^[\d.e+-]{1,40}$/i.test(value) && Number(value) >= 0 && Number(value) <= 1 ? value : undefined,
  expected: 'a number from 0 to 1',
};

export const kafkaSettings: ReadonlyMap<string, KafkaSetting> = new Map([
  ...withoutEffect('producers choose the compression', {
    'compression.type': matching(
      'string',
      'producer',
      /^(producer|uncompressed|gzip|snappy|lz4|zstd)$/,
      'producer, uncompressed, gzip, snappy, lz4 or zstd',
    ),
    'compression.gzip.level': matching('int', '-1', /^(-1|[1-9])$/, 'from 1 to 9, or -1'),
    'compression.lz4.level': integer(parseCount, '9', 1, 17),
    'compression.zstd.level': integer(parseCount, '3', -131_072, 22),
  }),
  ...withoutEffect("it tunes Kafka's storage", {
    'file.delete.delay.ms': integer(parseMilliseconds, '60000', 0),
    'index.interval.bytes': integer(parseBytes, '4096', 0, intMax),
    'internal.segment.bytes': integer(parseBytes, undefined, 0, intMax),
    'message.downconversion.enable': { ...flag, defaultValue: undefined },
    'message.format.version': matching(
      'string',
      undefined,
      /^\d(\.\d{1,2}){1,3}(-IV\d)?$/,
      'a version such as 3.0-IV1',
    ),
    preallocate: flag,
    'segment.index.bytes': integer(parseBytes, '10485760', 4, intMax),
    'segment.jitter.ms': integer(parseMilliseconds, '0', 0),
  }),
  ...withoutEffect('max.compaction.lag.ms makes compaction run sooner', { 'min.cleanable.dirty.ratio': ratio }),
  ...Object.entries({
    'remote.storage.enable': {
      ...flag,
      description: 'If true, records past the local retention move to the store at backup.url.',
    },
    'local.retention.bytes': {
      ...integer(parseBytes, '-2', -2),
      description: 'How many bytes of a tiered partition stay on the disks. -2 means retention.bytes.',
    },
    'local.retention.ms': {
      ...integer(parseMilliseconds, '-2', -2),
      description: 'How long the records of a tiered topic stay on the disks, in milliseconds. -2 means retention.ms.',
    },
    'remote.log.copy.disable': {
      ...flag,
      description: 'If true, no more records move to the store. Those that are there stay readable.',
    },
    'remote.log.delete.on.disable': {
      ...flag,
      description: 'Allows turning remote.storage.enable off, which deletes the records that are only in the store.',
    },
  }),
  ...withoutEffect('records move to the store when their local retention ends', {
    'remote.copy.lag.bytes': integer(parseBytes, '-1', -1),
    'remote.copy.lag.ms': integer(parseMilliseconds, '0', -1),
  }),
  ...withoutEffect('every write is synced before it is acknowledged', {
    'flush.messages': integer(parseCount, longMax, 1),
    'flush.ms': integer(parseMilliseconds, longMax, 0),
  }),
  ...withoutEffect('each reassignment has its own throttle', {
    'follower.replication.throttled.replicas': replicas,
    'leader.replication.throttled.replicas': replicas,
  }),
  ...withoutEffect(
    `a batch may decompress to ${decompressedBytesMax} bytes, or to 15 MiB if max.message.bytes is above 3 MiB`,
    {
      'max.decompressed.message.bytes': integer(parseBytes, String(intMax - 8), decompressedBytesMax, intMax - 8),
    },
  ),
  ...withoutEffect('it is always false', {
    'errors.deadletterqueue.group.enable': alwaysOff('share groups are not supported'),
    'unclean.leader.election.enable': alwaysOff('only an operator can start an unclean election'),
  }),
  [
    'message.timestamp.difference.max.ms',
    {
      ...integer(parseMilliseconds, undefined, 0),
      note: 'the default of message.timestamp.before.max.ms and message.timestamp.after.max.ms',
    },
  ],
]);

/** Returns the name of a setting by which a topic asks for its writes to be synced. */
export function flushDemandOf(config: ReadonlyMap<string, string>): string | undefined {
  return ['flush.messages', 'flush.ms'].find((name) => (config.get(name) ?? longMax) !== longMax);
}

/** Returns the limits past which a tiered topic's records move to the store. */
export function localRetentionOf(config: ReadonlyMap<string, string>): Record<'ms' | 'bytes', number | undefined> {
  const limit = (name: string): number | undefined => {
    const value = Number(config.get(name) ?? -2);
    return value < 0 || value > Number.MAX_SAFE_INTEGER || config.get('remote.log.copy.disable') === 'true'
      ? undefined
      : value;
  };
  return { ms: limit('local.retention.ms'), bytes: limit('local.retention.bytes') };
}
