/** The responses of other stores than MinIO, which test/backup/versioning.test.ts covers. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { after, before, test } from 'node:test';
import { s3Environment } from '@fleetmq/shared/testing/seaweed';
import { S3Store } from './s3-store.ts';
import { isGoogleExchange } from './s3-survey.ts';

const { signal } = new AbortController();
/** By the request's subresource, or `HEAD`. Any other request is refused. */
let responses = {};
const server = createServer(({ method, url }, response) => {
  const name = [method, ...new URL(url, 'http://store').searchParams.keys()].find((each) => each in responses);
  const { status = 200, headers, body } = responses[name] ?? refusal(403, 'AccessDenied');
  response.writeHead(status, headers).end(body);
});
let store: S3Store;

before(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  Object.assign(process.env, s3Environment, { AWS_ENDPOINT_URL_S3: `http://127.0.0.1:${server.address().port}` });
  store = new S3Store({ bucket: 'backups', prefix: '', endpoint: undefined, region: 'us-east-1' });
});
after(async () => {
  await store[Symbol.asyncDispose]();
  server.close();
});

function refusal(status, code) {
  return { status, body: `<Error><Code>${code}</Code></Error>` };
}
const xml = (root, content = '') => ({ body: `<${root}>${content}</${root}>` });
const setting = (status) => xml('VersioningConfiguration', status && `<Status>${status}</Status>`);
const listing = (root, entry) => xml(root, `<IsTruncated>false</IsTruncated><${entry}><Key>c/term</Key></${entry}>`);
const lock = (rule = '') => xml('ObjectLockConfiguration', `<ObjectLockEnabled>Enabled</ObjectLockEnabled>${rule}`);
const google = { 'x-guploader-uploadid': '1' };

for (const [what, given, expected] of [
  ['refuses everything', {}, {}],
  ['has no setting', { versioning: setting() }, { versioning: 'never' }],
  ['has suspended versioning', { versioning: setting('Suspended') }, { versioning: 'versioned' }],
  ['has an undocumented setting', { versioning: setting('Paused') }, {}],
  ['does not implement the setting', { versioning: refusal(501, 'NotImplemented') }, {}],
  ['shows only Object Lock', { 'object-lock': lock() }, { versioning: 'versioned' }],
  ['shows only a version ID', { HEAD: { headers: { 'x-amz-version-id': 'null' } } }, { versioning: 'versioned' }],
  ['lists versions', { versions: listing('ListVersionsResult', 'Version') }, { listsVersions: true }],
  ['lists objects instead', { versions: listing('ListBucketResult', 'Contents') }, {}],
  ["is Google's", { versioning: { ...setting(), headers: google } }, { versioning: 'never', isGoogle: true }],
  ["is Google's and refuses", { versioning: { ...refusal(403, 'AccessDenied'), headers: google } }, { isGoogle: true }],
]) {
  test(`the survey of a bucket that ${what}`, async () => {
    responses = { HEAD: {}, ...given };
    const nothing = { versioning: 'unknown', listsVersions: false, isGoogle: false };
    assert.deepEqual(await store.versions.survey(['c/term'], signal), { ...nothing, ...expected });
  });
}

test('an outage is not a refusal', async () => {
  responses = { HEAD: {}, versioning: refusal(500, 'InternalError') };
  await assert.rejects(store.versions.survey(['c/term'], signal), { code: 'BACKUP_STORE_FAILED' });
});

test("Google's host names need no header", () => {
  const isGoogle = (hostname) => isGoogleExchange({ hostname }, { headers: {} });
  const hosts = ['storage.googleapis.com', 'backups.storage.googleapis.com.', 'googleapis.com.example', 'minio'];
  assert.deepEqual(hosts.map(isGoogle), [true, true, false, false]);
});

test("the policy has the bucket's default event hold", async () => {
  const retention = '<Days>1</Days><DefaultEventHold><Days>30</Days></DefaultEventHold>';
  responses = {
    lifecycle: refusal(404, 'NoSuchLifecycleConfiguration'),
    'object-lock': lock(`<Rule><DefaultRetention>${retention}</DefaultRetention></Rule>`),
  };
  const { hasDefaultEventHold, lockMs } = await store.versions.policy('c/term', signal);
  assert.deepEqual([hasDefaultEventHold, lockMs], [true, 30 * 86_400_000]);
});

test('an event hold has no end until it is released', async () => {
  const lockOf = (hold) => {
    const retention = `<EventHold>${hold}</EventHold><RetainUntilDate>1970-01-01T00:00:05Z</RetainUntilDate>`;
    responses = { 'legal-hold': xml('LegalHold'), retention: xml('Retention', retention) };
    return store.versions.lockedUntilMs({ key: 'k', versionId: '1' }, signal);
  };
  assert.deepEqual([await lockOf('ON'), await lockOf('OFF')], [Number.POSITIVE_INFINITY, 5_000]);
});
