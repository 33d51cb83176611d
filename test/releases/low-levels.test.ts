/** A cluster with the first release's data refuses what its feature level lacks, until the level is raised. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ApiVersions } from '@fleetmq/kafka/messages';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { storeDirectory } from '../backup/cluster.ts';
import { connectWire } from '../kafka/testing/wire-client.ts';
import { settings } from './testing/contents.ts';
import { releases, unpack } from './testing/release.ts';

const topic = 'gated';
const acl = { principal: 'User:app', operation: 'READ', resourceType: 'topic', resourceName: topic };
const draft4 = { $schema: 'http://json-schema.org/draft-04/schema#' };
const needsUpgrade = { code: 'UNSUPPORTED_VERSION', message: /cluster upgrade/ };

test('each feature is refused just below its level', async () => {
  using directory = storeDirectory();
  unpack(releases()[0], directory.path);
  await using fleet = await startFleet({ controllers: 1, brokers: 1, storage: { folder: directory.path }, settings });
  const { client } = fleet;
  const { admin } = client;
  const configure = (set) => admin.topics.configure(topic, { config: set });
  const hasJournal = () => existsSync(join(directory.path, 'broker-1', 'journal'));
  await admin.topics.create(topic, { partitions: 2 });
  {
    using kafka = await connectWire(fleet.url);
    await assert.rejects(kafka.call(ApiVersions, {}), /closed/);
  }
  assert.equal(hasJournal(), false);

  for (const [level, call] of [
    [6, () => admin.acls.create(acl)],
    [12, () => client.append(topic, 0, [{ value: 'a' }], { expectedOffset: 0 })],
    [12, () => admin.schemas.set(topic, { jsonSchema: {} })],
    [12, () => configure({ 'schema.enforce': 'true' })],
    [13, () => configure({ 'message.timestamp.type': 'LogAppendTime' })],
    [13, () => configure({ 'compression.type': 'lz4' })],
    [16, () => admin.acls.create({ ...acl, partitions: [1] })],
    [16, () => client.load(topic, Buffer.from('1\n'), { format: 'ndjson', partition: 1 })],
    [17, () => admin.schemas.set(topic, { jsonSchema: draft4 })],
    [17, () => configure({ 'schema.compatibility': 'backward' })],
    [20, () => configure({ 'retention.granularity': 'segment' })],
    [20, () => admin.acls.create({ ...acl, principal: 'User:CN=a,O=b' })],
    [20, () => admin.acls.create({ ...acl, operation: 'ALTER_CONFIGS' })],
    [22, () => admin.queues.create('steps', { order: 'added' })],
  ]) {
    await admin.features.update({ levels: { 'metadata.version': level - 1 } });
    await assert.rejects(call(), needsUpgrade, String(call));
  }

  await admin.features.update();
  await admin.acls.create({ ...acl, partitions: [1] });
  await client.append(topic, 0, [{ value: 'a' }], { expectedOffset: 0 });
  await waitFor('the journal to be used', hasJournal);
  const isServed = async () => {
    using kafka = await connectWire(fleet.url);
    return (await kafka.fetch(topic)).values.length > 0;
  };
  await waitFor('a Kafka client to read the record', isServed, { retryErrors: true });
});
