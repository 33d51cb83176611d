import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  assertNoConflict,
  describeClusterConfig,
  effectiveTopicConfig,
  kafkaSettings,
  longMax,
  validateClusterConfig,
  validateTopicConfig,
} from '@fleetmq/metadata';
import { brokerDifferences } from './broker-settings.ts';
import { differenceNotes, groupDifferences, mergeDifferences, rowOf } from './differences.ts';
import { formatReport } from './report.ts';
import { settingsFor, tombstoneMsOf } from './settings.ts';
import recorded from './testing/kafka-4.4.0-settings.json' with { type: 'json' };

type Values = Record<string, string | null>;

const forever = Number.MAX_SAFE_INTEGER;
const cluster = { config: new Map<string, string>() };
const defaultsOf = (config = cluster.config) =>
  new Map(describeClusterConfig({ config }).map(({ name, value }) => [name, value]));
/** Kafka's own listing with these changes. Null removes a setting. */
const listing = (scope: 'topic' | 'broker', changes: Values, source: string = scope) =>
  Object.entries({ ...recorded[scope], ...changes }).flatMap(([name, value]) =>
    value === null ? [] : { name, value, source: name in changes ? source : 'default' },
  );

function copyOf(changes: Values, source?: string) {
  const settings = settingsFor(listing('topic', changes, source), 1, defaultsOf());
  const config = new Map(Object.entries(settings.config));
  validateTopicConfig(config, 1);
  assertNoConflict(config, cluster);
  return { ...settings, ...effectiveTopicConfig({ config }, cluster, 1) };
}

test('every setting that Kafka 4.4.0 has reported has a row, and its defaults lose nothing', () => {
  for (const name of [...Object.keys(recorded.topic), ...kafkaSettings.keys()]) assert.ok(rowOf('topic', name), name);
  assert.deepEqual(
    Object.keys(recorded.broker).filter((name) => !rowOf('broker', name)),
    [],
  );
  const all = [...copyOf({}).differences, ...brokerDifferences(listing('broker', {}), defaultsOf())];
  assert.deepEqual(
    all.filter(({ kind }) => kind !== 'different'),
    [],
  );
});

test('a limit that is missing or not understood keeps the most data, wherever it was set', () => {
  for (const source of ['topic', 'broker', 'default']) {
    for (const value of ['-1', '-2', '', 'never', longMax, null]) {
      const names = ['retention.ms', 'retention.bytes', 'delete.retention.ms', 'min.compaction.lag.ms', 'segment.ms'];
      const changes = Object.fromEntries(names.map((name) => [name, value]));
      const copy = copyOf({ 'cleanup.policy': 'compact,delete', 'max.compaction.lag.ms': '5', ...changes }, source);
      assert.deepEqual(
        [copy.retentionMs, copy.retentionBytes, copy.deleteRetentionMs],
        [undefined, undefined, forever],
      );
      if (value !== null) assert.deepEqual([copy.minCompactionLagMs, copy.segmentMs], [forever, forever]);
    }
  }
  const stays = ['-1', '5', 'never', null].map((value) =>
    tombstoneMsOf(listing('topic', { 'delete.retention.ms': value })),
  );
  assert.deepEqual(stays, [Number.POSITIVE_INFINITY, 5, 0, 0]);
});

test('an unknown policy, or an unknown setting about retention, deletes nothing', () => {
  for (const policy of ['none', '', '[]', 'compact,archive']) {
    const copy = copyOf({ 'cleanup.policy': policy, 'retention.bytes': '9' }, 'default');
    assert.deepEqual([copy.compacts, copy.retentionMs, copy.retentionBytes], [false, undefined, undefined]);
  }
  const held = copyOf({ 'cleanup.policy': 'compact,delete', 'vendor.legal.hold': 'true' });
  assert.deepEqual([held.compacts, held.retentionMs, held.minCompactionLagMs], [true, undefined, forever]);
  const harmless = { 'vendor.threshold': '1', 'vendor.legal.hold': 'false', 'retention.local.target.ms': '1' };
  assert.equal(copyOf(harmless).retentionMs, 604_800_000);
});

test("a topic's difference has its kind, and the settings in its remedy are accepted", () => {
  const cases = [
    [{ 'compression.type': 'zstd', 'retention.bytes': '9' }, 'loss'],
    [{ 'compression.type': 'zstd', 'retention.bytes': '9', 'cleanup.policy': 'compact' }, 'different'],
    [{ 'compression.type': 'producer', 'retention.bytes': '9' }, undefined],
    [{ 'message.timestamp.after.max.ms': longMax }, 'loss'],
    [{ 'unclean.leader.election.enable': 'true' }, 'different'],
    [{ 'redpanda.remote.write': 'true' }, 'different'],
    [{ 'redpanda.remote.write': 'true', 'retention.bytes': '2000000' }, 'different'],
    [{ 'redpanda.iceberg.mode': 'disabled' }, undefined],
    [{ 'confluent.value.schema.validation': 'true' }, 'different'],
    [{ 'diskless.enable': 'true' }, 'different'],
    [{ 'remote.log.msk.disable.policy': 'Delete' }, undefined],
    [{ 'vendor.colour': 'red' }, 'unknown'],
  ];
  for (const [changes, kind] of cases) {
    for (const source of ['topic', 'broker']) {
      const setting = Object.entries(changes)[0].join('=');
      const { differences, config } = copyOf(changes, source);
      const found = differences.find((each) => each.setting === setting);
      assert.equal(found?.kind, kind, setting);
      assertNoConflict(new Map([...Object.entries(config), ...settingsIn(found?.remedy)]), cluster);
    }
  }
});

function settingsIn(remedy = ''): [string, string][] {
  return Array.from(remedy.matchAll(/-c (\S+)=([^\s"]+)/g), ([, name, value]) => [name, value]);
}

test("an older Kafka's topics keep accepting the timestamps that they did", () => {
  const older = { 'message.timestamp.after.max.ms': null, 'message.timestamp.before.max.ms': null };
  for (const [value, expected] of [
    [longMax, undefined],
    ['5000', 5_000],
    [null, undefined],
  ]) {
    const copy = copyOf({ ...older, 'message.timestamp.difference.max.ms': value }, 'default');
    assert.deepEqual([copy.timestampAfterMaxMs, copy.timestampBeforeMaxMs], [expected, expected]);
  }
});

test('the defaults of topics created later are reported until their remedies have been followed', () => {
  const cases = [
    [{ 'log.retention.hours': '720' }, 'retention.ms=2592000000', 'loss'],
    [{ 'log.retention.hours': '-1' }, 'retention.ms=-1', 'loss'],
    [{ 'log.retention.hours': '720', 'log.retention.minutes': '1' }, 'retention.ms=60000', 'different'],
    [{ 'log.cleanup.policy': 'compact' }, 'cleanup.policy=compact', 'loss'],
    [{ 'log.cleanup.policy': 'none' }, 'retention.ms=-1', 'loss'],
    [{ 'log.message.timestamp.difference.max.ms': longMax }, 'message.timestamp.after.max.ms=-1', 'different'],
  ];
  for (const [changes, setting, kind] of cases) {
    const found = brokerDifferences(listing('broker', changes), defaultsOf());
    assert.equal(found.find((each) => each.setting === setting)?.kind, kind, setting);
    const altered = new Map(found.flatMap(({ remedy }) => settingsIn(remedy)));
    validateClusterConfig(altered);
    const left = brokerDifferences(listing('broker', changes), defaultsOf(altered));
    assert.deepEqual(
      left.flatMap(({ remedy }) => settingsIn(remedy)),
      [],
    );
  }
});

test('a report begins with possible losses, and ends with what is unknown', () => {
  const groups = [
    ['a', 'Classic', 'vendor'],
    ['b', 'Streams', 'streams'],
    ['c', 'Share', 'share'],
    ['d', '', 'share'],
    ['e', '', ''],
    ['f', 'Consumer', 'consumer'],
    ['g', 'classic', 'connect'],
  ];
  const differences = mergeDifferences([
    ...brokerDifferences([{ name: 'vendor.key', value: 'secret', source: 'broker' }], defaultsOf()),
    ...groups.flatMap(([groupId, groupType, protocolType]) => groupDifferences({ groupId, groupType, protocolType })),
  ]);
  const text = formatReport({ topics: [], groups: [], notes: differenceNotes(differences, 0) }).join('\n');
  assert.match(
    text,
    /^possible loss: group c, d: .*\n\nnote: group b: .*=classic\nnote: group a: .*unknown.*\n.*vendor.key$/,
  );
});
