/** Topic settings: which values are accepted, and how they are reported back. */
import { AlterConfigs, CreateTopics, DescribeConfigs, IncrementalAlterConfigs } from '@fleetmq/kafka/messages';
import { configsOf, createTopic, settle, topicResource } from '../topics.ts';

const [intMax, longMax] = ['2147483647', '9223372036854775807'];
const operation = { set: 0, delete: 1, append: 2, subtract: 3 };
const samples = {
  'cleanup.policy': ['compact', 'compact,delete', 'delete, compact', '', 'Compact'],
  'compression.type': ['producer', 'uncompressed', 'lz4', 'none'],
  'compression.gzip.level': ['-1', '9', '10'],
  'compression.lz4.level': ['17', '18'],
  'compression.zstd.level': ['-5', '22', '23'],
  'delete.retention.ms': ['0', longMax, '-1'],
  'file.delete.delay.ms': ['0', '-1'],
  'flush.messages': ['1', longMax, '0'],
  'flush.ms': ['0', longMax],
  'follower.replication.throttled.replicas': ['', '*'],
  'index.interval.bytes': ['0', intMax, '-1'],
  'leader.replication.throttled.replicas': ['0:1'],
  'local.retention.bytes': ['-2', '1000'],
  'local.retention.ms': ['-2', '1000', '-3'],
  'max.compaction.lag.ms': ['1', '60000', longMax, '0'],
  'max.message.bytes': ['0', '1024', '3145728', '50000000', intMax, '-1'],
  'message.timestamp.after.max.ms': ['0', longMax, '-1'],
  'message.timestamp.before.max.ms': ['0', longMax],
  'message.timestamp.type': ['CreateTime', 'LogAppendTime', 'never'],
  'min.cleanable.dirty.ratio': ['0.01', '1.0', '1.5'],
  'min.compaction.lag.ms': ['0', '60000', longMax, '-1'],
  'min.insync.replicas': ['1', '2', '0'],
  preallocate: ['true', 'FALSE', 'yes'],
  'remote.log.copy.disable': ['true'],
  'remote.log.delete.on.disable': ['true'],
  'remote.storage.enable': ['false', 'true'],
  'retention.bytes': ['-1', '0', longMax, '-2'],
  'retention.ms': ['-1', '0', '1', ' 5000 ', longMax, '-2', '1.5', '7d', '', null],
  'segment.bytes': ['4096', '1048576', '1073741824', intMax],
  'segment.index.bytes': ['1024', intMax],
  'segment.jitter.ms': ['0', '1000'],
  'segment.ms': ['100', '1000', longMax, '0'],
  'unclean.leader.election.enable': ['false', 'true'],
  unknown: ['1'],
};

/** Compares the settings that the topic itself has. */
async function describeOwn(s, name) {
  await settle(s);
  const resources = [{ ...topicResource(name), configurationKeys: null }];
  await s.call(DescribeConfigs, { resources }, s.version(DescribeConfigs), ({ results }) =>
    results[0].configs.filter(({ configSource }) => configSource === 1),
  );
}

export async function values(s) {
  const topic = await createTopic(s);
  for (const [name, value] of Object.entries(samples).flatMap(([name, all]) => all.map((value) => [name, value]))) {
    await s.case(`${name}=${value}`, async () => {
      const configs = [{ name, value }];
      const topics = [{ name: s.name(), numPartitions: 1, replicationFactor: 1, configs }];
      const {
        topics: [{ errorCode }],
      } = await s.call(CreateTopics, { topics, validateOnly: true }, s.version(CreateTopics), (response) => {
        const [{ errorCode, configs }] = response.topics;
        return { errorCode, configs: configs?.filter((each) => each.name === name) };
      });
      // Remote storage cannot simply be turned off again for the next case.
      if (errorCode !== 0 || name === 'remote.storage.enable' || s.int(0, 2) > 0) return;
      await s.call(AlterConfigs, { resources: [{ ...topicResource(topic.name), configs }] });
      await describeOwn(s, topic.name);
    });
  }
}

export async function changes(s) {
  const change = (kind, name, value) => ({ configOperation: operation[kind] ?? kind, name, value });
  const valid = change('set', 'retention.bytes', '5000');
  await s.each(
    {
      set: [{ configs: [valid] }],
      nothing: [{ configs: [] }],
      delete: [{ configs: [change('delete', s.pick('retention.ms', 'segment.ms'), null)] }],
      'delete unknown': [{ configs: [change('delete', 'unknown', null)] }],
      append: [{ configs: [change('append', 'cleanup.policy', s.pick('compact', 'delete'))] }],
      subtract: [{ configs: [change('subtract', 'cleanup.policy', 'compact')] }],
      'append to a number': [{ configs: [change('append', 'retention.ms', '1')] }],
      'unknown operation': [{ configs: [change(9, 'retention.ms', '1')] }],
      'null value': [{ configs: [change('set', 'retention.ms', null)] }],
      'partly invalid': [{ configs: [valid, change('set', 'segment.ms', 'x')] }],
      'contradictory lags': [
        { configs: configsOf({ 'min.compaction.lag.ms': '9000', 'max.compaction.lag.ms': '5000' }) },
      ],
      'repeated setting': [{ configs: [valid, valid] }],
      'repeated resource': [{ configs: [valid] }, { configs: [valid] }],
      'missing topic': [{ resourceName: 'missing', configs: [valid] }],
      'unknown resource type': [{ resourceType: 99, configs: [valid] }],
    },
    async (entries) => {
      const { name } = await createTopic(s, 1, { 'retention.ms': '3600000' });
      const resources = entries.map((entry) => ({ ...topicResource(name), ...entry }));
      // AlterConfigs has no operations, and Kafka never responds to one that repeats a resource.
      const api =
        entries.length > 1 || entries[0].configs[0]?.configOperation
          ? IncrementalAlterConfigs
          : s.pick(AlterConfigs, IncrementalAlterConfigs);
      await s.call(api, { resources, validateOnly: s.int(0, 4) === 0 });
      await describeOwn(s, name);
    },
  );
}

export async function descriptions(s) {
  const { name } = await createTopic(s, 1, { 'retention.ms': '3600000' });
  await s.each(
    {
      defaults: { configurationKeys: s.pick(null, []) },
      'some keys': { configurationKeys: ['retention.ms', 'unknown', 'retention.ms'] },
      synonyms: { includeSynonyms: true },
      'missing topic': { resourceName: 'missing' },
      'invalid name': { resourceName: s.pick('', 'a b') },
      'missing broker': { resourceType: 4, resourceName: s.pick('99', 'x') },
    },
    ({ includeSynonyms, ...entry }) =>
      s.call(DescribeConfigs, {
        includeSynonyms,
        resources: [{ ...topicResource(name), configurationKeys: ['retention.ms'], ...entry }],
      }),
  );
}
