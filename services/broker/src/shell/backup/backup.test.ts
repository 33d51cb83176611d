import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { create } from '@bufbuild/protobuf';
import { RestorePlanSchema } from '@fleetmq/gen/broker/archive';
import { emptyCluster, tieringLevel } from '@fleetmq/metadata';
import { silentLogger, tableChecksum } from '@fleetmq/shared';
import { MetricsRegistry, nodeClock, nodeRandom, nodeTimers } from '@fleetmq/shared/node';
import { DirectoryStore } from '../../stores/directory-store.ts';
import { Backup, BrokerCalls } from '../../testing/sim.ts';

const { signal } = new AbortController();

test('Backup works with the arguments of 0.3.0, which had no tiering, disk or backup.shutdown-ms', async (t) => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-backup-'));
  await using backupStore = new DirectoryStore(directory.path);
  t.mock.method(BrokerCalls.prototype, 'call', async () => ({ metadataVersion: 1n, watermarks: [], results: [] }));
  const cluster = { ...emptyCluster, clusterId: 'c', features: new Map([[tieringLevel.name, tieringLevel.level]]) };
  const brokers = [{ brokerId: 1, state: 'active' }];
  const snapshot = () => ({ version: 1, cluster, brokers, topics: [], partitions: [] });
  const image = { cluster, brokers: () => brokers, topics: () => [], snapshot };
  const settings = { 'interval-ms': 10_000, 'retention-ms': 60_000, 'chunk-bytes': 4_096, 'chunk-ms': 1_000, s3: {} };
  await using backup = new Backup({
    config: { node: { id: 1 }, backup: { url: 'file:///store', ...settings } },
    backupStore,
    watch: { version: 1, image, onChange: () => () => undefined },
    partitions: { all: () => [] },
    registry: new MetricsRegistry(),
    checksum: tableChecksum,
    clock: nodeClock,
    timers: nodeTimers,
    random: nodeRandom,
    logger: silentLogger,
  });
  const request = { brokerId: 1, term: 1, round: 1, backupTimeMs: 0, uploads: [], archived: [] };
  assert.deepEqual(await backup.upload(request, signal), []);

  const restoreId = `${Date.now()}-0123abcd`;
  const plan = create(RestorePlanSchema, { summary: { restoreId } });
  await backup.restores.savePlan(plan, signal);
  assert.deepEqual(await backup.restores.readPlan(restoreId, signal), plan);

  backup.start();
  await backup.coordinator.sync(signal);
  assert.equal(await backup.lastRound(), true);
  assert.equal((await backup.archive().history(signal)).newest.isComplete, true);
});
