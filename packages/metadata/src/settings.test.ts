import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import {
  assertNoConflict,
  describeTopicConfig,
  effectiveTopicConfig,
  normalizeTopicConfig,
  type TopicSetting,
  topicSettingNames,
  topicSettings,
  validateTopicConfig,
} from './index.ts';

const none = { config: new Map<string, string>() };
const config = (entries: Record<string, string>): { config: Map<string, string> } => ({
  config: new Map(Object.entries(entries)),
});

const normalized = (name, value) => normalizeTopicConfig(new Map([[name, value]])).get(name);

describe('topic settings', () => {
  test('are stored as plain numbers and exact choices, however they were written', () => {
    for (const [name, typed, stored] of [
      ['retention.ms', '7d', '604800000'],
      ['retention.ms', ' 1h 30m ', '5400000'],
      ['retention.ms', '1e3', '1000'],
      ['retention.bytes', 'Unlimited', '-1'],
      ['segment.bytes', '64 MiB', '67108864'],
      ['flush.interval.ms', '3,600,000', '3600000'],
      ['max.message.bytes', '50000000', '15728640'],
      ['max.compaction.lag.ms', '9223372036854775807', '-1'],
      ['message.timestamp.type', 'logappendtime', 'LogAppendTime'],
      ['local.retention.ms', '1d', '86400000'],
      ['remote.storage.enable', ' True', 'true'],
      ['min.insync.replicas', '02', '2'],
      ['cleanup.policy', '[Delete, compact]', 'compact,delete'],
    ]) {
      assert.equal(normalized(name, typed), stored, typed);
    }
  });

  const accepted: readonly (readonly [string, string])[] = [
    ['retention.ms', '-1'],
    ['retention.ms', '1'],
    ['retention.bytes', '9007199254740991'],
    ['segment.bytes', '4096'],
    ['segment.bytes', '1073741824'],
    ['segment.ms', '1000'],
    ['max.message.bytes', '3145728'],
    ['min.insync.replicas', '3'],
    ['flush.policy', 'unsafe-os-cache'],
    ['flush.policy', 'unsafe-interval'],
    ['flush.interval.ms', '10'],
    ['cleanup.policy', 'compact,delete'],
    ['delete.retention.ms', '0'],
    ['message.timestamp.after.max.ms', '-1'],
  ];
  for (const [name, value] of accepted) {
    test(`${name} = ${value} is accepted`, () => validateTopicConfig(new Map([[name, value]]), 3));
  }

  const refused: readonly (readonly [string, string, RegExp])[] = [
    ['cleanup.policy', 'compact,compact', /must be one of "delete", "compact", "compact,delete"/],
    ['retention.ms', '0', /must be at least 1 ms/],
    ['retention.ms', '-2', /or -1 for no limit/],
    ['retention.ms', '1 month', /^retention.ms: invalid duration "1 month": months and years vary/],
    ['retention.ms', '1 GiB', /unknown unit "GiB"/],
    ['retention.ms', '', /invalid duration/],
    ['retention.ms', '9007199254740992', /too large/],
    ['segment.bytes', '4095', /between 4096 and 1073741824 bytes$/],
    ['segment.bytes', '-1', /must be between/],
    ['segment.bytes', '64M', /binary or decimal/],
    ['max.message.bytes', '4', /must be between/],
    ['min.insync.replicas', '0', /between 1 and 100$/],
    ['min.insync.replicas', '4', /above the replication factor 3/],
    ['flush.policy', 'never', /one of "fsync", "unsafe-interval", "unsafe-os-cache"/],
    ['retention.msec', '1', /there is no setting retention.msec.*retention\.ms\b/],
    ['compresion.type', 'lz4', /there is no setting compresion.type.*compression.type/],
    ['colour', '1', /expected one of backup.enable, cleanup.policy, delete/],
    ['compression.type', 'brotli', /must be producer, uncompressed/],
    ['min.cleanable.dirty.ratio', '1.5', /from 0 to 1/],
    ['min.cleanable.dirty.ratio', '', /from 0 to 1/],
    ['local.retention.ms', '-3', /from -2/],
    ['flush.ms', '9223372036854775808', /whole number/],
    ['unclean.leader.election.enable', 'true', /only an operator/],
    ['max.decompressed.message.bytes', '1000', /from 4128768/],
    ['__proto__', '1', /there is no setting/],
    ['toString', '1', /there is no setting/],
  ];
  for (const [name, value, message] of refused) {
    test(`${name} = "${value}" is refused`, () => {
      assert.throws(() => validateTopicConfig(new Map([[name, value]]), 3), { code: 'INVALID_CONFIG', message });
    });
  }

  test('a cluster-wide default is not checked against a replication factor', () => {
    assert.equal(normalized('min.insync.replicas', '4'), '4');
  });

  test('every default is valid, and settings are described in name order', () => {
    for (const name of topicSettingNames) {
      const { defaultValue }: TopicSetting = topicSettings[name];
      assert.equal(normalized(name, defaultValue), defaultValue);
    }
    const namesOf = (topic) => describeTopicConfig(topic, none, 3).map((entry) => entry.name);
    assert.deepEqual(namesOf(config({ 'cleanup.policy': 'queue' })), topicSettingNames);
    assert.deepEqual(
      namesOf(none),
      topicSettingNames.filter((name) => !name.startsWith('queue.')),
    );
  });

  test('topic settings override cluster settings, which override the defaults', () => {
    const topic = config({ 'segment.ms': '2000' });
    const cluster = config({ 'segment.ms': '3000', 'segment.bytes': '8192' });
    const effective = effectiveTopicConfig(topic, cluster, 3);
    assert.equal(effective.segmentMs, 2_000);
    assert.equal(effective.segmentBytes, 8_192);
    assert.equal(effective.maxMessageBytes, 1_048_576);
    const sources = new Map(describeTopicConfig(topic, cluster, 3).map((entry) => [entry.name, entry.source]));
    assert.equal(sources.get('segment.ms'), 'topic');
    assert.equal(sources.get('segment.bytes'), 'cluster');
    assert.equal(sources.get('max.message.bytes'), 'default');
  });

  test('an unlimited setting is read as undefined', () => {
    const { retentionBytes, retentionMs } = effectiveTopicConfig(config({ 'retention.ms': '-1' }), none, 3);
    assert.deepEqual({ retentionBytes, retentionMs }, { retentionBytes: undefined, retentionMs: undefined });
  });

  const minInsync: readonly (readonly [string, Record<string, string>, Record<string, string>, number, number])[] = [
    ['2 by default', {}, {}, 3, 2],
    ['1 with a single replica', {}, {}, 1, 1],
    ['the cluster-wide value, up to the replication factor', {}, { 'min.insync.replicas': '3' }, 2, 2],
    ["the topic's own value", { 'min.insync.replicas': '1' }, { 'min.insync.replicas': '3' }, 3, 1],
  ];
  for (const [what, topic, cluster, replicationFactor, expected] of minInsync) {
    test(`min.insync.replicas is ${what}`, () => {
      const effective = effectiveTopicConfig(config(topic), config(cluster), replicationFactor);
      assert.equal(effective.minInsyncReplicas, expected);
    });
  }
});

test('settings that contradict each other are refused', () => {
  const parse = (text) => new Map(text.split(' ').map((each) => each.split('=')));
  const tiered = 'remote.storage.enable=true';
  for (const [text, message, previous] of [
    ['min.compaction.lag.ms=2 max.compaction.lag.ms=1', /must not exceed max.compaction/],
    ['flush.messages=1 flush.policy=unsafe-interval', /needs flush.policy=fsync/],
    ['local.retention.ms=9000'],
    [`${tiered} local.retention.ms=9000`, /retention.ms, which is 5000/],
    [`${tiered} local.retention.ms=9000 retention.ms=-1`],
    [`${tiered} local.retention.bytes=-1 retention.bytes=9`, /must not exceed retention.bytes/],
    [`${tiered} cleanup.policy=compact`, /needs cleanup.policy=delete/],
    [`${tiered} local.retention.ms=5 remote.copy.lag.ms=6`, /must not exceed local.retention.ms/],
    [`${tiered} local.retention.ms=5 remote.log.copy.disable=true`, /needs local.retention.ms=5000/],
    ['remote.storage.enable=false', /needs remote.log.delete.on.disable=true/, tiered],
    ['remote.log.delete.on.disable=true', undefined, tiered],
  ]) {
    const check = () => assertNoConflict(parse(text), config({ 'retention.ms': '5000' }), previous && parse(previous));
    if (message === undefined) check();
    else assert.throws(check, { code: 'INVALID_CONFIG', message }, text);
  }
});

test("Kafka's settings for syncing and for timestamps are honored", () => {
  const topic = config({
    'flush.messages': '1',
    'message.timestamp.difference.max.ms': '5000',
    'message.timestamp.after.max.ms': '2000',
  });
  assert.partialDeepStrictEqual(effectiveTopicConfig(topic, config({ 'flush.policy': 'unsafe-os-cache' }), 1), {
    flushPolicy: 'fsync',
    timestampBeforeMaxMs: 5000,
    timestampAfterMaxMs: 2000,
  });
});

test('a cluster-wide cleanup.policy neither compacts a tiered topic, nor is replaced by turning tiering on', () => {
  const cluster = { config: new Map([['cleanup.policy', 'compact']]) };
  const config = new Map([['remote.storage.enable', 'true']]);
  assert.equal(effectiveTopicConfig({ config }, cluster, 1).compacts, false);
  assert.throws(() => assertNoConflict(config, cluster, new Map()), /needs cleanup.policy=delete/);
  assert.doesNotThrow(() => assertNoConflict(config, cluster, config));
});
