import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gapFrame } from '@fleetmq/record';
import { nodeChecksum } from '@fleetmq/shared/node';
import { CleanTimes, confirmedCleanTimeMs } from './clean-times.ts';

/** A replica on broker 1, whose lag of 400 ms has periods of 100 ms. */
function setUp(config, logFields = {}) {
  const times = new CleanTimes();
  const log = { startOffset: 0, compactedOffset: 0, endOffset: 10, sizeBytes: 100, ...logFields };
  const assignment = { inSyncReplicas: [1, 2], partitionEpoch: 1 };
  const replica = { config, log, state: { assignment, localId: 1 } };
  const scrubs = [];
  const round = async (nowMs, reachedMs = nowMs, scrub = async () => void scrubs.push(nowMs)) => {
    await times.note(replica, 400, nowMs, reachedMs);
    await times.publish(scrub);
    return confirmedCleanTimeMs(replica);
  };
  return { replica, log, assignment, scrubs, round };
}

test('a time advances once in each period, and the journal is scrubbed only if the log may have lost records', async () => {
  const { log, scrubs, round } = setUp({ isErasable: true });
  assert.deepEqual([await round(100), await round(199), await round(200, 150)], [100, 100, 150]);
  log.startOffset = 2;
  await round(300);
  await round(400);
  log.endOffset++;
  await round(500);
  assert.deepEqual(scrubs, [300, 500]);
});

test('a failed scrub holds the time back, and is repeated', async () => {
  const { replica, scrubs, round } = setUp({ isQueue: true }, { compactedOffset: 5 });
  await assert.rejects(round(100, 100, () => Promise.reject(new Error('full'))));
  assert.equal(replica.cleanTimeMs, undefined);
  assert.deepEqual([await round(101), scrubs], [101, [101]]);
});

test('a table is clean only up to its first uncompacted frame', async () => {
  const bytes = gapFrame({ baseOffset: 0, endOffset: 10, leaderEpoch: 1, appendTimeMs: 42 }, nodeChecksum);
  const { log, round } = setUp({ compacts: true }, { read: async () => ({ bytes }) });
  assert.equal(await round(100), 42);
  log.compactedOffset = 10;
  assert.equal(await round(200), 200);
});

test('a marker above the high watermark holds the time back', async () => {
  const { log, round } = setUp({ isErasable: true }, { erasures: { appliedTo: 9, markersEnd: 10 } });
  assert.equal(await round(100), 0);
  log.erasures.pendingSinceMs = 90;
  assert.equal(await round(101, 90), 90);
});

test('a replica that has left the ISR loses its time, and gets a new one when it returns', async () => {
  const { replica, assignment, round } = setUp({ isErasable: true });
  await round(100);
  Object.assign(assignment, { inSyncReplicas: [2], partitionEpoch: 2 });
  assert.equal(confirmedCleanTimeMs(replica), 0);
  await round(101);
  assert.equal(replica.cleanTimeMs, undefined);
  Object.assign(assignment, { inSyncReplicas: [1, 2], partitionEpoch: 3 });
  assert.equal(await round(102, 50), 50);
});

test('a log that is being restored gets no time, because erased records may yet arrive', async () => {
  const { replica, round } = setUp({ isErasable: true });
  replica.isRestoring = true;
  assert.equal(await round(100), 0);
});
