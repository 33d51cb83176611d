/** A compact,delete topic of release 0.3.0 loses only whole segments, until its owner asks for more. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { Kafka } from 'kafkajs';
import { restore, startBackedUp, storeDirectory, valuesOf } from '../backup/cluster.ts';
import { age } from './testing/age.ts';
import { frozenAtLevel, unpack } from './testing/release.ts';
import { startFrozen } from './testing/start-frozen.ts';

async function granularityOf({ admin }, topic) {
  return (await admin.topics.describe(topic)).config.find(({ name }) => name === 'retention.granularity').value;
}

for (const level of [12, 16]) {
  test(`an old key survives the migration from level ${level}, and expires once its owner opts in`, async (t) => {
    using directory = storeDirectory();
    const expired = [];
    const ignore = () => {};
    const info = (fields, message) => message === 'retention deleted expired records' && expired.push(fields);
    const logger = { debug: ignore, info, warn: ignore, error: ignore, child: () => logger };
    await using fleet = await startFrozen(t, frozenAtLevel(level), directory.path, { logger });
    const { client } = fleet;
    const { admin } = client;
    await age(fleet, 6);
    await client.producer().send('profiles', 'new', { key: 'new' });
    await age(fleet, 2);
    assert.deepEqual(await valuesOf(client, 'profiles'), ['old', 'new']);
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

    await admin.topics.configure('profiles', { config: { 'retention.granularity': 'record' } });
    await age(fleet, 1);
    assert.deepEqual(await valuesOf(client, 'profiles'), ['new']);
    const entry = await waitFor('the log entry', () =>
      expired.find(({ partition }) => partition.startsWith('profiles')),
    );
    assert.deepEqual([entry.fromOffset, entry.beforeOffset], [0, 1]);
  });

  test(`a topic keeps its rule when its backup of level ${level} is restored into a new cluster`, async () => {
    using directory = storeDirectory();
    unpack(frozenAtLevel(level), directory.path);
    await using fleet = await startBackedUp(join(directory.path, 'store'));
    await restore(fleet.client, { topic: 'profiles' });
    assert.equal(await granularityOf(fleet.client, 'profiles'), 'segment');
  });
}
