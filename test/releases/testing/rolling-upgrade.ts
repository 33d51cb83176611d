/** Follows docs/operating/upgrades.md under load, starting from the real code of a release. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdtempDisposable, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { ApiVersions } from '@fleetmq/kafka/messages';
import { startFleetProcesses } from '@fleetmq/shared/runtime/fleet';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { mainOf } from '@fleetmq/testkit';
import { connectWire } from '../../kafka/testing/wire-client.ts';
import { audit, History, Load } from '../../replication/testing/load.ts';
import { checkOut, hasCommit } from './checkout.ts';

const topic = 'orders';
const partitions = 3;
const controllers = [1, 2, 3].map((id) => ['controller', id] as const);
const brokers = [1, 2, 3].map((id) => ['broker', id] as const);
const gateway = ['gateway', 1] as const;
const patiently = { intervalMs: 50, retryErrors: true };
const acl = { principal: 'User:app', operation: 'READ', resourceType: 'topic', resourceName: topic } as const;

/** Each release has its own test file and so its own time limit, because each test restarts 28 processes in turn. */
export function testUpgradeFrom(version, commit) {
  const skip = !hasCommit(commit) && 'needs the git history';
  test(`release ${version} is upgraded, rolled back and upgraded again`, { skip }, async () => {
    await using directory = await mkdtempDisposable(join(tmpdir(), 'fleetmq-upgrade-'));
    checkOut(commit, join(directory.path, 'release'));
    const released = (role) => join(directory.path, 'release/services', role, 'src/main.ts');
    let build = released;
    const crashes = [];
    await using fleet = await startFleetProcesses({
      dataFolder: join(directory.path, 'data'),
      entryPoint: (role) => build(role),
      onUnexpectedEnd: ({ role, id }) => crashes.push(`${role} ${id}`),
    });
    await using client = await connect({ url: fleet.url });
    const { admin } = client;
    await waitFor('three brokers', async () => (await admin.clusterMetadata()).brokers.length === 3, patiently);
    await admin.createTopic(topic, { partitions, replicationFactor: 3 });
    const history = new History();
    await using load = new Load(client, { history, topic, partitions, name: 'load', rate: 50 });

    async function roll(next, nodes) {
      build = next;
      for (const [role, id] of nodes) {
        await fleet.restart(role, id);
        const restartedMs = performance.now();
        const isInSync = async () =>
          (await admin.describeTopic(topic)).topic.partitions.every(
            ({ inSyncReplicas }) => inSyncReplicas.length === 3,
          );
        const isHealthy = async () => load.isWritableSince(restartedMs) && (await isInSync());
        await waitFor(`writes and full ISRs after the restart of ${role} ${id}`, isHealthy, patiently);
      }
    }
    const feature = async () => (await admin.features.list()).find(({ name }) => name === 'metadata.version');
    const { level } = await feature();
    // No mix of versions may apply these to the whole topic.
    const limitRule = () => admin.acls.create({ ...acl, partitions: [1] });
    const limitLoad = () => client.load(topic, Buffer.from('1\n'), { format: 'ndjson', partition: 1 });
    if (level >= 6 && level < 16) {
      await assert.rejects(limitRule(), { code: 'INVALID_REQUEST', message: /resource type "partition"/ });
      await assert.rejects(limitLoad(), { code: 'UNSUPPORTED_VERSION' });
    }

    await roll(mainOf, controllers.slice(0, 1));
    await waitFor('the new controller to lead', async () => (await admin.transferController(1)) === 1, patiently);
    await admin.describeCluster();
    if (level < 6) await assert.rejects(admin.acls.create(acl), { code: 'UNSUPPORTED_VERSION' });
    else await admin.acls.create(acl);
    if (level < 16) await assert.rejects(limitRule(), { code: 'UNSUPPORTED_VERSION' });
    await admin.createTopic('created-in-between');
    // No mix of versions may write a conditional append unconditionally.
    const append = () => client.append('created-in-between', 0, [{ value: 'a' }], { expectedOffset: 5 });
    const pastEnd = { code: 'OFFSET_OUT_OF_RANGE' };
    await assert.rejects(append(), level < 12 ? { code: 'UNIMPLEMENTED', message: /cluster upgrade/ } : pastEnd);
    await roll(mainOf, [...controllers.slice(1), ...brokers, gateway]);
    const needsUpgrade = { code: 'UNSUPPORTED_VERSION', message: /cluster upgrade/ };
    await assert.rejects(append(), level < 12 ? needsUpgrade : pastEnd);
    for (const limit of level < 16 ? [limitRule, limitLoad] : []) await assert.rejects(limit(), needsUpgrade);
    if (level < 20)
      await assert.rejects(
        admin.alterTopicConfig(topic, { set: { 'retention.granularity': 'segment' } }),
        needsUpgrade,
      );
    for (const fields of level < 20 ? [{ principal: 'User:CN=a,O=b' }, { operation: 'ALTER_CONFIGS' }] : [])
      await assert.rejects(admin.acls.create({ ...acl, ...fields }), needsUpgrade);
    if (level < 12) {
      await assert.rejects(admin.schemas.set(topic, { jsonSchema: {} }), needsUpgrade);
      await assert.rejects(admin.alterTopicConfig(topic, { set: { 'schema.enforce': 'true' } }), needsUpgrade);
    }
    if (level < 17) {
      const jsonSchema = { $schema: 'http://json-schema.org/draft-04/schema#' };
      await assert.rejects(admin.schemas.set(topic, { jsonSchema }), needsUpgrade);
      await assert.rejects(
        admin.alterTopicConfig(topic, { set: { 'schema.compatibility': 'backward' } }),
        needsUpgrade,
      );
    }
    for (const set of level < 13 ? [{ 'message.timestamp.type': 'LogAppendTime' }, { 'compression.type': 'lz4' }] : [])
      await assert.rejects(admin.alterTopicConfig(topic, { set }), needsUpgrade);

    // A release below level 9 could not replay a journal.
    const hasJournal = () => existsSync(join(fleet.dataFolder, 'broker-1', 'journal'));
    assert.equal(hasJournal(), level >= 9);
    await roll(released, [gateway, ...brokers, ...controllers]);
    assert.equal((await admin.describeTopic('created-in-between')).topic.name, 'created-in-between');

    await roll(mainOf, [...controllers, ...brokers]);
    // The old gateway alone holds the level back.
    await waitFor('the gateway to count', async () => (await feature()).supportedLevel === level, patiently);
    await admin.features.update();
    assert.equal((await feature()).level, level);
    await roll(mainOf, [gateway]);
    if (level < 8) {
      using refused = await connectWire(fleet.url);
      await assert.rejects(refused.call(ApiVersions, {}), /closed/);
      const advice = `needs metadata.version 8, and the cluster is at ${level}: run \\"fleetmq cluster upgrade\\"`;
      const gatewayLog = () => readFile(fleet.member(...gateway).logFile, 'utf8');
      await waitFor('the advice in the log', async () => (await gatewayLog()).includes(advice), patiently);
    }
    await admin.features.update();
    const { limitedBy, next } = await feature();
    assert.deepEqual({ limitedBy, next }, { limitedBy: [], next: '' });
    await admin.acls.create(acl);
    const isServed = async () => {
      using kafka = await connectWire(fleet.url);
      return (await kafka.fetch(topic)).values.length > 0;
    };
    await waitFor('a Kafka client to read the records', isServed, patiently);

    await waitFor('the journal to be used', hasJournal, patiently);

    await load.stop();
    assert.deepEqual({ crashes, failures: load.failures }, { crashes: [], failures: [] });
    assert.deepEqual((await audit(client, topic, history)).findings, []);
  });
}
