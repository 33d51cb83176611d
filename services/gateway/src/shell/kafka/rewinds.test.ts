import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorCodes } from '@fleetmq/kafka';
import { Rewinds } from './rewinds.ts';

test('partitions that are never written again do not keep a later rewind from being noticed', () => {
  const rewinds = new Rewinds();
  const records = new Uint8Array(61).fill(1);
  const keys = [...Array.from({ length: 10_000 }, (_, index) => `abandoned-${index}`), 'live-0'];
  const batches = keys.map((key) => ({ key, records, errorCode: undefined }));
  rewinds.onResponse([[{ errorCode: errorCodes.MESSAGE_TOO_LARGE }]], () => batches);
  assert.deepEqual([rewinds.isRewound('live-0', records), rewinds.isRewound('abandoned-0', records)], [true, false]);
});
