/** The status of an erasure in a real S3 server's bucket, with versioning and Object Lock. */
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { after, before, describe, test } from 'node:test';
import { type Seaweed, seaweedSkip, startSeaweed } from '@fleetmq/shared/testing/seaweed';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startBackedUp } from './cluster.ts';

const { S3 } = createRequire(new URL('../../services/broker/package.json', import.meta.url))('@aws-sdk/client-s3');
const hourMs = 3_600_000;
const dayMs = 24 * hourMs;
const Action = ['s3:ListBucket', 's3:GetObject', 's3:PutObject', 's3:DeleteObject'];
const minimal = JSON.stringify({
  Version: '2012-10-17',
  Statement: [{ Effect: 'Allow', Action, Resource: ['arn:aws:s3:::*'] }],
});

describe('old versions', { skip: seaweedSkip() }, () => {
  let seaweed: Seaweed;
  let s3: InstanceType<typeof S3>;
  before(async () => {
    seaweed = await startSeaweed({ minimal });
    const { endpoint, env } = seaweed;
    Object.assign(process.env, env);
    const credentials = { accessKeyId: env.AWS_ACCESS_KEY_ID, secretAccessKey: env.AWS_SECRET_ACCESS_KEY };
    s3 = new S3({ endpoint, credentials, region: 'us-east-1', forcePathStyle: true });
  });
  after(() => seaweed?.[Symbol.asyncDispose]());

  const enableVersioning = (Bucket) =>
    s3.putBucketVersioning({ Bucket, VersioningConfiguration: { Status: 'Enabled' } });

  async function startAndErase(stack, url, accessKey = seaweed.env.AWS_ACCESS_KEY_ID) {
    process.env.AWS_ACCESS_KEY_ID = accessKey;
    const broker = { 'backup.url': url, 'backup.s3.endpoint': seaweed.endpoint, 'backup.retention-ms': 4 * hourMs };
    const topics = { messages: { partitions: 1, config: { erasable: 'true', 'max.compaction.lag.ms': '1h' } } };
    const fleet = stack.use(await startBackedUp('', { broker, topics }));
    const { admin } = fleet.client;
    await fleet.client.producer({ compression: 'none' }).send('messages', 'secret of ann', { key: 'ann' });
    await admin.erase('messages', { key: 'ann' });
    await admin.backup.sync();
    const { erasedAtMs } = await admin.erasureStatus('messages');
    const holder = async (wanted = 'old-versions') =>
      (await admin.erasureStatus('messages', { erasedAtMs })).holders.find(({ kind }) => kind === wanted);
    return { fleet, holder };
  }

  test('under Object Lock, the status has the real date, and a holder until the last version is deleted', async () => {
    const Bucket = 'locked';
    await using stack = new AsyncDisposableStack();
    await seaweed.createBucket(Bucket);
    await enableVersioning(Bucket);
    const Rule = { DefaultRetention: { Mode: 'GOVERNANCE', Days: 30 } };
    await s3.putObjectLockConfiguration({ Bucket, ObjectLockConfiguration: { ObjectLockEnabled: 'Enabled', Rule } });
    const { fleet, holder } = await startAndErase(stack, 's3://locked/fleetmq');
    const expireIn = (Prefix) => {
      const rule = {
        ID: 'old',
        Status: 'Enabled',
        Filter: { Prefix },
        NoncurrentVersionExpiration: { NoncurrentDays: 7 },
      };
      return s3.putBucketLifecycleConfiguration({ Bucket, LifecycleConfiguration: { Rules: [rule] } });
    };
    await expireIn('elsewhere/');
    assert.match((await holder()).description, /Add a lifecycle rule/);
    await expireIn('fleetmq/');
    assert.equal(Math.floor(((await holder()).untilMs - Date.now()) / dayMs), 32);

    const versions = async () => (await s3.listObjectVersions({ Bucket })).Versions;
    const { Key, VersionId } = (await versions()).find((each) => each.Key.includes('/tails/'));
    const tail = { Bucket, Key, VersionId };
    const RetainUntilDate = new Date((Math.floor(Date.now() / dayMs) + 90) * dayMs);
    await s3.putObjectRetention({ ...tail, Retention: { Mode: 'GOVERNANCE', RetainUntilDate } });
    const extended = await holder();
    assert.ok(extended.description.includes(RetainUntilDate.toISOString()), extended.description);
    assert.equal(extended.untilMs, RetainUntilDate.getTime() + 2 * dayMs);
    await s3.putObjectLegalHold({ ...tail, LegalHold: { Status: 'ON' } });
    assert.match((await holder()).description, /legal hold/);
    await s3.putObjectLegalHold({ ...tail, LegalHold: { Status: 'OFF' } });

    await waitFor('the expiry', async () => {
      fleet.clock.advance(hourMs);
      for (let round = 0; round < 3; round++) await fleet.client.admin.backup.sync();
      return (await holder('backup')) === undefined;
    });
    // This does what the lifecycle rule would, once the locks have ended.
    for (const directory of ['/points/', '/tails/', '/chunks/']) {
      assert.notEqual((await holder()).untilMs, undefined, directory);
      for (const old of (await versions()).filter((each) => !each.IsLatest && each.Key.includes(directory)))
        await s3.deleteObject({ Bucket, Key: old.Key, VersionId: old.VersionId, BypassGovernanceRetention: true });
    }
    assert.equal(await holder(), undefined);
    for (const each of await versions()) {
      const { Body } = await s3.getObject({ Bucket, Key: each.Key, VersionId: each.VersionId });
      assert.doesNotMatch(await Body.transformToString(), /secret of ann/, each.Key);
    }
  });

  test('the minimal policy is enough without versioning, and otherwise the status says what it lacks', async () => {
    await using stack = new AsyncDisposableStack();
    await seaweed.createBucket('plain');
    assert.equal(await (await startAndErase(stack, 's3://plain/before', 'minimal')).holder(), undefined);
    await enableVersioning('plain');
    const { untilMs, description } = await (await startAndErase(stack, 's3://plain/after', 'minimal')).holder();
    assert.equal(untilMs, undefined);
    assert.match(description, /cannot inspect.*s3:ListBucketVersions/);
  });
});
