/**
 * A cluster of processes backs up to SeaweedFS while it runs sends, a transactional pipeline and compaction, and its
 * brokers are killed in turn. Then all its processes are killed and its disks deleted, and another cluster restores it.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Client, codec, connect } from '@fleetmq/client/node';
import { s3Environment, seaweedSkip, startSeaweed } from '@fleetmq/shared/testing/seaweed';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet } from '@fleetmq/testkit';
import { audit, History, Load } from '../replication/testing/load.ts';
import { offsetsOf, readAll, restore } from './cluster.ts';

const partitions = 3;

/** Copies `input` to `left` and `right` exactly once, and keeps the latest value of five keys in `latest`. */
async function copy(client: Client, signal: AbortSignal, onCommit: () => void, until?: 'end') {
  const read = { topic: 'input', group: 'copiers', from: 'earliest', commit: 'manual', value: codec.string } as const;
  await using consumer = client.consumer({ ...read, signal, ...(until && { until }) });
  await using producer = client.transactionalProducer({ transactionalId: 'copier' });
  for await (const batches of consumer.polls()) {
    const records = batches
      .flatMap((batch) => batch.records)
      .flatMap(({ value, partition, offset }) => [
        { topic: 'left', partition, value },
        { topic: 'right', partition, value },
        { topic: 'latest', key: `${partition}/${offset % 5}`, value },
      ]);
    await producer.transaction((transaction) => transaction.send(records), { consumer });
    onCommit();
  }
}

async function assertCopied(client: Client, ends: (partition: number) => number) {
  const input = (await readAll(client, 'input')).filter(({ partition, offset }) => offset < ends(partition));
  for (const topic of ['left', 'right']) {
    assert.deepEqual(
      (await readAll(client, topic)).map(({ value }) => value),
      input.map(({ value }) => value),
      topic,
    );
  }
  const latest = new Map((await readAll(client, 'latest')).map(({ key, value }) => [key, value]));
  assert.deepEqual(latest, new Map(input.map(({ partition, offset, value }) => [`${partition}/${offset % 5}`, value])));
}

test('everything acknowledged before the backup time survives the loss of every disk', {
  skip: seaweedSkip(),
}, async (t) => {
  Object.assign(process.env, s3Environment);
  await using seaweed = await startSeaweed();
  await seaweed.createBucket('backups');
  const flagsOf = (url: string) => ({
    broker: [
      `--backup.url=${url}`,
      `--backup.s3.endpoint=${seaweed.endpoint}`,
      '--backup.interval-ms=500ms',
      '--backup.chunk-bytes=32KiB',
      '--broker.compaction-check-ms=500ms',
      '--groups.partitions=2',
      '--transactions.partitions=2',
      '--groups.session-timeout-ms=6s',
    ],
  });
  const flags = flagsOf('s3://backups/production');
  const history = new History();
  let backupAtMs = 0;
  {
    await using old = await startTestFleet({ controllers: 1, brokers: 3, flags, inMemory: true });
    const { admin } = old.client;
    for (const topic of ['input', 'left', 'right']) await admin.topics.create(topic, { partitions });
    await admin.topics.create('latest', { config: { 'cleanup.policy': 'compact', 'segment.bytes': '4 KiB' } });
    const client = await connect({ url: old.url });
    const load = new Load(client, { history, topic: 'input', partitions, name: 'order', rate: 100 });
    const ended = new AbortController();
    let commits = 0;
    const copying = (async () => {
      while (!ended.signal.aborted) await copy(client, ended.signal, () => commits++).catch(() => undefined);
    })();
    const progress = async () => {
      const [wanted, sinceMs] = [commits + 10, Date.now()];
      await waitFor('transactions', () => commits >= wanted);
      await waitFor('the backup', async () => (await admin.backup.status()).backupTimeMs > sinceMs, {
        retryErrors: true,
      });
    };
    for (const id of [2, 1, 3]) {
      await progress();
      await old.processes.kill('broker', id);
      await progress();
      await old.processes.restart('broker', id);
      const isInSync = async () => {
        const names = ['input', 'left', 'right', 'latest', '__groups', '__transactions'];
        const topics = await Promise.all(names.map((name) => admin.topics.describe(name)));
        return topics.every(({ topic }) => topic.partitions.every(({ inSyncReplicas }) => inSyncReplicas.length === 3));
      };
      await waitFor('all replicas', isInSync, { retryErrors: true });
    }
    await waitFor('enough records', () => history.events.filter(({ type }) => type === 'ok').length > 100);
    await progress();
    backupAtMs = (await admin.backup.status()).backupTimeMs - performance.timeOrigin;
    await Promise.all(old.processes.members.map(({ role, id }) => old.processes.kill(role, id)));
    ended.abort();
    void load.stop().catch(() => undefined);
    await client.close({ timeoutMs: 0 }).catch(() => undefined);
    await copying;
    t.diagnostic(`${commits} transactions were committed`);
  }
  // Whatever was acknowledged after the backup time may be missing.
  for (const [index, event] of history.events.entries()) {
    if (event.type === 'ok' && event.timeMs >= backupAtMs)
      history.events[index] = { ...event, type: 'info', error: 'after the backup' };
  }

  await using fresh = await startTestFleet({ controllers: 1, brokers: 2, flags, inMemory: true });
  const { client } = fresh;
  assert.deepEqual((await client.admin.backup.verify()).problems, []);
  assert.equal((await restore(client)).state, 'done');
  const { counts, findings } = await audit(client, 'input', history);
  t.diagnostic(
    `${counts.distinct} records were restored, and ${counts.acknowledged} acknowledged before the backup time`,
  );
  assert.deepEqual(findings, []);
  assert.ok(counts.acknowledged > 100);
  assert.ok((await readAll(client, 'latest')).length < counts.distinct, 'a compacted base was restored');
  const offsets = await offsetsOf(client, 'copiers');
  await assertCopied(client, (partition) => offsets[`input-${partition}`]);
  await copy(client, t.signal, () => undefined, 'end');
  await assertCopied(client, () => Number.POSITIVE_INFINITY);

  await using misconfigured = await startTestFleet({
    controllers: 1,
    brokers: 1,
    flags: flagsOf('s3://no-such-bucket'),
    inMemory: true,
  });
  await waitFor('the problem', async () =>
    /no-such-bucket.*NoSuchBucket/.test((await misconfigured.client.admin.backup.status()).problem),
  );
  assert.match(
    readFileSync(join(misconfigured.processes.dataFolder, 'logs', 'broker-1.log'), 'utf8'),
    /"level":"error".*NoSuchBucket/,
  );
});
