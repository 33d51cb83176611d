/** A compact,delete topic of release 0.3.0 loses only whole segments, until its owner asks for more. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { Kafka } from 'kafkajs';
import { restore, startBackedUp, storeDirectory, valuesOf } from '../backup/cluster.ts';
import { age } from './testing/age.ts';
import { settings } from './testing/contents.ts';
import { releases, unpack } from './testing/release.ts';

const config = { 'cleanup.policy': 'compact,delete' };

function startOld(data, store, options = {}) {
  unpack(
    releases().find(({ version }) => version === '0.3.0'),
    data.path,
  );
  const topics = { profiles: { config } };
  return startBackedUp(store.path, { storage: { folder: data.path }, broker: settings.broker, topics, ...options });
}

async function granularityOf({ admin }, topic) {
  return (await admin.topics.describe(topic)).config.find(({ name }) => name === 'retention.granularity').value;
}

const paths = [
  [[20], /-c retention\.granularity=record/, { config: { 'retention.granularity': 'record' } }],
  [[16, 17], /--remove message\.format\.version/, { remove: ['message.format.version'] }],
  [[19, 20], /-c retention\.granularity=record/, { config: { 'retention.granularity': 'record' } }],
];

for (const [levels, advice, change] of paths) {
  test(`an old key survives the upgrade to level ${levels.join(' and ')}, and expires once the advice is followed`, async () => {
    using data = storeDirectory();
    using store = storeDirectory();
    const expired = [];
    const ignore = () => {};
    const info = (fields, message) => message === 'retention deleted expired records' && expired.push(fields);
    const logger = { debug: ignore, info, warn: ignore, error: ignore, child: () => logger };
    await using fleet = await startOld(data, store, { logger });
    const { client } = fleet;
    const { admin } = client;
    await admin.clusterConfig.alter({ config });
    await admin.topics.create('inheriting');
    await client.producer().send('profiles', 'old', { key: 'old' });
    await age(fleet, 6);
    await client.producer().send('profiles', 'new', { key: 'new' });
    await age(fleet, 2);
    assert.deepEqual(await valuesOf(client, 'profiles'), ['old', 'new']);

    const [preview] = await admin.features.update({ validateOnly: true });
    assert.equal(preview.level, 12);
    assert.match(preview.note, /profiles/);
    let note = '';
    for (const level of levels) [{ note }] = await admin.features.update({ levels: { 'metadata.version': level } });
    assert.match(note, advice);
    await admin.topics.create('fresh');
    assert.deepEqual(
      [await granularityOf(client, 'inheriting'), await granularityOf(client, 'fresh')],
      ['segment', 'record'],
    );

    // Kafka's AlterConfigs replaces all settings with those that the application knows.
    const kafka = new Kafka({ brokers: fleet.kafkaBrokers, logLevel: 0, connectionTimeout: 30_000 }).admin();
    const configEntries = [{ name: 'cleanup.policy', value: 'compact,delete' }];
    await kafka.alterConfigs({ resources: [{ type: 2, name: 'profiles', configEntries }] }).finally(kafka.disconnect);
    await age(fleet, 1);
    assert.deepEqual(await valuesOf(client, 'profiles'), ['old', 'new']);

    await admin.topics.configure('profiles', change);
    await age(fleet, 1);
    assert.deepEqual(await valuesOf(client, 'profiles'), ['new']);
    const entry = await waitFor('the log entry', () =>
      expired.find(({ partition }) => partition.startsWith('profiles')),
    );
    assert.deepEqual([entry.fromOffset, entry.beforeOffset], [0, 1]);
  });
}

for (const level of [12, 16])
  test(`a topic keeps its rule when its backup of level ${level} is restored into a new cluster`, async () => {
    using data = storeDirectory();
    using store = storeDirectory();
    {
      await using old = await startOld(data, store);
      await old.client.admin.features.update({ levels: { 'metadata.version': level } });
      await old.client.producer().send('profiles', 'old', { key: 'old' });
      await old.client.admin.backup.sync();
    }
    await using fleet = await startBackedUp(store.path);
    await restore(fleet.client, { topic: 'profiles' });
    assert.equal(await granularityOf(fleet.client, 'profiles'), 'segment');
  });
