import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readVersions } from './s3-versions.ts';

const denied = Object.assign(new Error('denied'), { name: 'AccessDenied', $metadata: { httpStatusCode: 403 } });

/** A command that has no response here is refused. */
function ask(request, responses) {
  const send = async ({ constructor: { name } }) => responses[name.replace('Command', '')] ?? Promise.reject(denied);
  return readVersions(request, { client: { send }, bucket: 'backups', root: '', abortSignal: undefined });
}

for (const [bucket, responses, isKnown] of [
  ['was never versioned', { PutObject: {}, DeleteObject: {} }, true],
  ['has become versioned', { PutObject: { VersionId: '1' }, DeleteObject: {} }, false],
  ['has suspended versioning', { PutObject: {}, DeleteObject: { DeleteMarker: true } }, false],
  ['refuses the probe', {}, false],
]) {
  test(`without permissions, a bucket that ${bucket} is ${isKnown ? 'unversioned' : 'not judged'}`, async () => {
    const policy = ask({ what: 'policy', key: 'cluster/term' }, responses);
    if (isKnown) assert.equal(await policy, undefined);
    else await assert.rejects(policy, denied);
  });
}

test('an event hold has no end until it is released', async () => {
  const lockOf = (EventHold) =>
    ask(
      { what: 'lock', version: { key: 'k', versionId: '1' } },
      { GetObjectLegalHold: {}, GetObjectRetention: { Retention: { EventHold, RetainUntilDate: new Date(5) } } },
    );
  assert.deepEqual([await lockOf('ON'), await lockOf('OFF')], [Number.POSITIVE_INFINITY, 5]);
});
