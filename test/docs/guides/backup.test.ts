/** Follows the backup guide against SeaweedFS, whose credentials have only the permissions that the page on stores lists. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { type Seaweed, seaweedSkip, startSeaweed } from '@fleetmq/shared/testing/seaweed';
import { valuesOf, write } from '../../backup/cluster.ts';
import { Guide } from '../testing/guide.ts';
import { root } from '../testing/markdown.ts';
import { needsLinux } from './testing/machines.ts';
import { runConfirming, serve } from './testing/terminal.ts';

const { S3 } = createRequire(join(root, 'services/broker/package.json'))('@aws-sdk/client-s3');

describe('the backup guides', { skip: seaweedSkip() || needsLinux.skip }, () => {
  const stack = new AsyncDisposableStack();
  const Bucket = 'my-bucket';
  let guide: Guide;
  let stores: Guide;
  let seaweed: Seaweed;
  let firstUse: string;
  let toDirectory: string;
  let production: string;

  function s3As(accessKeyId: string) {
    const credentials = { accessKeyId, secretAccessKey: seaweed.env.AWS_SECRET_ACCESS_KEY };
    const s3 = new S3({ endpoint: seaweed.endpoint, region: 'us-east-1', forcePathStyle: true, credentials });
    return stack.adopt(s3, () => s3.destroy());
  }

  /** Starts a server on an empty disk, and points the terminal at it. Disposing of it is a controlled shutdown. */
  async function start(command: string, accessKey = 'writer') {
    await guide.run(`cd "$(mktemp -d -p ~)"; export AWS_ACCESS_KEY_ID=${accessKey}`);
    const { ready, stop } = await serve(guide, command);
    await guide.run(`export FLEETMQ_URL=${ready.url}`);
    const client = await connect({ url: ready.url });
    const shutDown = async () => {
      await client.close();
      assert.deepEqual(await stop(), [0, null]);
    };
    return { client, [Symbol.asyncDispose]: shutDown };
  }

  async function createOrders(client, values: string[]) {
    await client.admin.topics.create('orders', { partitions: 1 });
    await write(client, 'orders', values);
    await client.admin.backup.sync();
  }

  async function deleteOrders({ admin }) {
    await admin.topics.delete('orders');
    await admin.backup.sync();
  }

  async function emptyBucket() {
    const s3 = s3As('writer');
    for (const { Key } of (await s3.listObjectsV2({ Bucket })).Contents) await s3.deleteObject({ Bucket, Key });
  }

  before(async () => {
    stores = stack.use(new Guide('docs/operating/backup-stores.md'));
    firstUse = stores.take('backup sync');
    const writer = stores.take('s3:PutObject');
    const reader = JSON.parse(writer);
    reader.Statement[0].Action.splice(2);
    seaweed = stack.use(await startSeaweed({ writer, reader: JSON.stringify(reader) }));
    await seaweed.createBucket(Bucket);
    Object.assign(process.env, seaweed.env);
    const env = { ...seaweed.env, FLEETMQ_BACKUP_S3_ENDPOINT: seaweed.endpoint, FLEETMQ_LISTEN_CLIENT_PORT: '0' };
    guide = stack.use(new Guide('docs/operating/backup.md', { env }));
    guide.replace['/mnt'] = guide.directory;
  });
  after(() => stack.disposeAsync());

  test('the store enforces the policies, and accepts the lifecycle rule for a versioned bucket', async () => {
    const put = (user, Key) => s3As(user).putObject({ Bucket, Key, Body: 'x' });
    await assert.rejects(put('writer', 'elsewhere'), { name: 'AccessDenied' });
    await assert.rejects(put('reader', 'fleetmq/x'), { name: 'AccessDenied' });
    await put('writer', 'fleetmq/x');
    await s3As('writer').deleteObject({ Bucket, Key: 'fleetmq/x' });

    // The other tests use this bucket, so they show that the rule removes nothing that a restore needs at once.
    const owner = s3As(seaweed.env.AWS_ACCESS_KEY_ID);
    const LifecycleConfiguration = JSON.parse(stores.take('NoncurrentVersionExpiration'));
    stores.end();
    await owner.putBucketVersioning({ Bucket, VersioningConfiguration: { Status: 'Enabled' } });
    await owner.putBucketLifecycleConfiguration({ Bucket, LifecycleConfiguration });
    assert.deepEqual((await owner.getBucketLifecycleConfiguration({ Bucket })).Rules, LifecycleConfiguration.Rules);
  });

  test('the first example on stores writes a restore point to the bucket', async () => {
    const [server, sync] = firstUse.split('\n');
    {
      await using _server = await start(server);
      await guide.run(sync);
      const { Contents } = await s3As('reader').listObjectsV2({ Bucket });
      assert.ok(Contents.some(({ Key }) => Key.includes('points')));
    }
    await emptyBucket();
  });

  test('a deleted topic and a whole cluster come back', async () => {
    const [server, status, restoreTopic, restoreAll] = guide.take('--backup.url s3://').split('\n');
    {
      await using first = await start(server);
      await createOrders(first.client, ['coffee']);
      assert.match(await guide.run(status), /^state +up to date/);
      await deleteOrders(first.client);
      await runConfirming(guide, restoreTopic);
      await write(first.client, 'orders', ['tea']);
    }
    await using second = await start(server);
    await runConfirming(guide, restoreAll);
    assert.deepEqual(await valuesOf(second.client, 'orders'), ['coffee', 'tea']);
  });

  test('a backup goes to a directory', async () => {
    [toDirectory, production] = guide.take('file://').split('\n');
    await using server = await start(toDirectory);
    await createOrders(server.client, ['coffee']);
    assert.ok(
      readdirSync(join(guide.directory, 'backups/fleetmq'), { recursive: true }).some((path) =>
        path.includes('points'),
      ),
    );
  });

  test('a topic comes back as it was when deleted, and at an earlier time', async () => {
    await emptyBucket();
    await using server = await start(production);
    const { client } = server;
    await createOrders(client, ['coffee']);
    [guide.replace['2026-12-24T09:30:00Z']] = /\d{4}-\S+Z/.exec(await guide.run('fleetmq backup sync'));
    await write(client, 'orders', ['tea']);
    await client.admin.backup.sync();
    await deleteOrders(client);
    await runConfirming(guide, guide.take('--as orders-before'));
    assert.deepEqual(await valuesOf(client, 'orders'), ['coffee', 'tea']);
    assert.deepEqual(await valuesOf(client, 'orders-before'), ['coffee']);
  });

  test('an empty cluster with the same name restores everything', async () => {
    await using server = await start(production);
    await runConfirming(guide, guide.take('fleetmq backup restore'));
    assert.deepEqual(await valuesOf(server.client, 'orders-before'), ['coffee']);
    await write(server.client, 'orders', ['juice']);
  });

  test('a drill restores the newer of those clusters with read-only credentials', async () => {
    const [command, verify, restore] = guide.take('--backup.restore-url').split('\n');
    await using drill = await start(command, 'reader');
    assert.match(await guide.run(verify), /is intact/);
    await runConfirming(guide, restore);
    assert.deepEqual(await valuesOf(drill.client, 'orders'), ['coffee', 'tea', 'juice']);
  });

  test('a server without a persistent disk has its records when its port opens', async () => {
    const command = guide.take('--backup.restore-on-start').trim();
    guide.end();
    {
      await using first = await start(`${command} --backup.start-empty`);
      await createOrders(first.client, ['coffee']);
      await write(first.client, 'orders', ['just before the shutdown']);
    }
    await using second = await start(command);
    assert.deepEqual(await valuesOf(second.client, 'orders'), ['coffee', 'just before the shutdown']);
  });
});
