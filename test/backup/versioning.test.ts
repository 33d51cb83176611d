/** The status of an erasure in MinIO, for each state of versioning and each set of permissions. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { s3Environment } from '@fleetmq/shared/testing/seaweed';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { restore, startBackedUp, write } from './cluster.ts';
import { minioSkip, startMinio, startRelay } from './minio.ts';

const hourMs = 3_600_000;
const minimal = ['s3:ListBucket', 's3:GetObject', 's3:PutObject', 's3:DeleteObject'];
const further = [
  's3:GetBucketVersioning',
  's3:GetLifecycleConfiguration',
  's3:GetBucketObjectLockConfiguration',
  's3:ListBucketVersions',
  's3:GetObjectVersion',
  's3:GetObjectRetention',
  's3:GetObjectLegalHold',
];
/** MinIO lets `s3:ListBucket` list versions, and AWS does not. The relay refuses that listing where AWS would. */
const permissions = [
  { actions: minimal, refusesVersions: true },
  { actions: minimal, refusesVersions: false },
  { actions: [...minimal, 's3:GetBucketVersioning'], refusesVersions: true },
  { actions: [...minimal, ...further], refusesVersions: false },
];
const topics = { messages: { partitions: 1, config: { erasable: 'true', 'max.compaction.lag.ms': '1h' } } };

/** `kept` and `locked` mean that the status has seen the versions. With `unknown` and `denied`, it names the permissions. */
function summaryOf(holders) {
  const [{ description = '' } = {}] = holders;
  if (holders.length !== 1) return holders.map(({ kind }) => kind).join() || 'gone';
  if (/Add a lifecycle rule/.test(description)) return /Object Lock retains/.test(description) ? 'locked' : 'kept';
  assert.ok(
    further.every((action) => description.includes(action)),
    description,
  );
  return /never-versioned/.test(description) ? 'unknown' : 'denied';
}

describe('versioning', { skip: minioSkip() }, () => {
  const shared = new AsyncDisposableStack();
  const relay = { refusesVersions: false, headers: {} };
  let minio: Awaited<ReturnType<typeof startMinio>>;

  before(async () => {
    minio = await startMinio(shared);
    const endpoint = await startRelay(shared, minio.endpoint, relay);
    Object.assign(process.env, s3Environment, { AWS_ACCESS_KEY_ID: 'broker', AWS_ENDPOINT_URL_S3: endpoint });
  });
  after(() => shared.disposeAsync());

  const setVersioning = (Bucket, Status) =>
    minio.s3.putBucketVersioning({ Bucket, VersioningConfiguration: { Status } });

  async function grant({ actions, refusesVersions }) {
    await minio.allow(actions);
    relay.refusesVersions = refusesVersions;
  }

  function start(Bucket, options = { topics }, isStated = false) {
    const settings = { 'backup.retention-ms': 4 * hourMs, 'backup.s3.never-versioned': isStated };
    return startBackedUp('', { ...options, broker: { 'backup.url': `s3://${Bucket}/fleetmq`, ...settings } });
  }

  /** Erases a record that the backup has. Once the backup has deleted it, returns a function that lists the holders. */
  async function eraseAndExpire({ client, clock }) {
    const { admin } = client;
    await client.producer({ compression: 'none' }).send('messages', 'secret of ann', { key: 'ann' });
    await admin.backup.sync();
    await admin.erase('messages', { key: 'ann' });
    const { erasedAtMs } = await admin.erasureStatus('messages');
    const holders = async () => (await admin.erasureStatus('messages', { erasedAtMs })).holders;
    await waitFor('the expiry', async () => {
      clock.advance(2 * hourMs);
      for (let round = 0; round < 3; round++) await admin.backup.sync();
      return (await holders()).every(({ kind }) => kind === 'old-versions');
    });
    return holders;
  }

  async function hasSecret(Bucket) {
    for (const { Key, VersionId } of (await minio.s3.listObjectVersions({ Bucket })).Versions) {
      // The running backup may have deleted the object since.
      const object = await minio.s3.getObject({ Bucket, Key, VersionId }).catch(() => undefined);
      if ((await object?.Body.transformToString())?.includes('secret of ann')) return true;
    }
    return false;
  }

  async function deleteOldVersions(Bucket) {
    const { Versions } = await minio.s3.listObjectVersions({ Bucket });
    for (const { Key, VersionId } of Versions.filter(({ IsLatest }) => !IsLatest))
      await minio.s3.deleteObject({ Bucket, Key, VersionId, BypassGovernanceRetention: true });
  }

  // Each row has a result for each set of permissions.
  for (const [state, isStated, expected] of [
    ['never', false, ['unknown', 'gone', 'gone', 'gone']],
    ['never', true, ['gone', 'gone', 'gone', 'gone']],
    ['enabled', false, ['denied', 'denied', 'denied', 'kept']],
    ['enabled', true, ['denied', 'denied', 'denied', 'kept']],
    ['suspended', false, ['unknown', 'denied', 'denied', 'kept']],
    // With the first set, nothing that the broker can see contradicts the false statement.
    ['suspended', true, ['gone', 'denied', 'denied', 'kept']],
    ['locked', false, ['denied', 'denied', 'denied', 'locked']],
    ['locked', true, ['denied', 'denied', 'denied', 'locked']],
  ]) {
    test(`${state}, ${isStated ? 'with' : 'without'} backup.s3.never-versioned`, async () => {
      const Bucket = `${state}-${isStated}`;
      await minio.s3.createBucket({ Bucket, ObjectLockEnabledForBucket: state === 'locked' });
      if (state === 'locked') {
        const Rule = { DefaultRetention: { Mode: 'GOVERNANCE', Days: 30 } };
        const ObjectLockConfiguration = { ObjectLockEnabled: 'Enabled', Rule };
        await minio.s3.putObjectLockConfiguration({ Bucket, ObjectLockConfiguration });
      }
      await using fleet = await start(Bucket, { topics }, isStated);
      await fleet.client.admin.backup.sync();
      if (state === 'enabled' || state === 'suspended') await setVersioning(Bucket, 'Enabled');
      const holders = await eraseAndExpire(fleet);
      if (state === 'suspended') {
        await setVersioning(Bucket, 'Suspended');
        await write(fleet.client, 'messages', ['later']);
        await fleet.client.admin.backup.sync();
      }
      assert.equal(await hasSecret(Bucket), state !== 'never');
      const results = [];
      for (const each of permissions) {
        await grant(each);
        results.push(summaryOf(await holders()));
      }
      assert.deepEqual(results, expected);

      // The listing alone proves that the versions are gone.
      await grant(permissions[1]);
      await waitFor('no holder', async () => {
        await deleteOldVersions(Bucket);
        return (await holders()).length === 0;
      });
      assert.equal(await hasSecret(Bucket), false);
    });
  }

  test("the old versions of an earlier cluster's deleted backup count", async () => {
    const Bucket = 'restored';
    await minio.s3.createBucket({ Bucket });
    await setVersioning(Bucket, 'Enabled');
    await grant(permissions.at(-1));
    {
      await using earlier = await start(Bucket);
      await write(earlier.client, 'messages', ['secret of ann']);
      await earlier.client.admin.backup.sync();
    }
    const { Contents } = await minio.s3.listObjectsV2({ Bucket });
    await using fleet = await start(Bucket, {});
    await restore(fleet.client);
    for (const { Key } of Contents) await minio.s3.deleteObject({ Bucket, Key });
    const status = async () => JSON.stringify(await fleet.client.admin.erasureStatus('messages'));
    assert.match(await status(), /deleted backup/);
    await deleteOldVersions(Bucket);
    assert.doesNotMatch(await status(), /deleted backup/);
  });

  test("Google's soft delete counts although only the environment names the endpoint", async () => {
    await minio.s3.createBucket({ Bucket: 'google' });
    relay.headers = { 'x-guploader-uploadid': '1' };
    await using fleet = await start('google');
    const holders = await eraseAndExpire(fleet);
    assert.match((await holders())[0].description, /soft delete/);
  });
});
