import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toOffset } from '@fleetmq/shared';
import { OpenSegments } from './open-segments.ts';
import { at, batch, epoch, openTestLog, recordsOf } from './testing/batches.ts';
import { MemoryDisk } from './testing/memory-disk.ts';

test('logs that share a limit on open segments read all their segments without exceeding it', async () => {
  const openSegments = new OpenSegments(3);
  const config = { segmentBytes: 300, indexIntervalBytes: 64, retentionMs: -1 };
  const logs = await Promise.all([1, 2, 3].map(() => openTestLog(new MemoryDisk(), config, { openSegments })));
  for (const log of logs) {
    for (let i = 0; i < 20; i++) {
      log.appendAsLeader(batch([`value ${i}`]), { leaderEpoch: epoch(1), appendTimeMs: i });
    }
    await log.flush();
  }
  for (let from = 0; from < 20; from++) {
    for (const log of logs) {
      const { bytes } = await log.read({ from: toOffset(from), upTo: toOffset(20), maxBytes: 1 });
      assert.deepEqual(recordsOf(bytes), [`${from}:value ${from}`]);
      assert.ok(openSegments.size <= 3, `${openSegments.size} are held`);
    }
  }
  for (const log of logs) await log.close();
  assert.equal(openSegments.size, 0);
});

test('retention opens an old segment once, not on every check', async () => {
  const disk = new MemoryDisk();
  const settings = { segmentBytes: 300, retentionMs: 1000 };
  const openSegments = new OpenSegments(1);
  const log = await openTestLog(disk, settings, { openSegments });
  for (let i = 0; i < 20; i++) log.appendAsLeader(batch([`value ${i}`]), at(i));
  await log.flush();
  let opens = 0;
  disk.intercept = ({ kind }) => {
    if (kind === 'open') opens++;
    return undefined;
  };
  for (let look = 0; look < 3; look++) {
    // This read makes a different segment the open one.
    await log.read({ from: toOffset(10), upTo: toOffset(20), maxBytes: 1 });
    const before = opens;
    await log.applyRetention({ nowMs: 1000, highWatermark: toOffset(20) });
    assert.equal(opens > before, look === 0, `look ${look}`);
  }
  await log.truncateTo(toOffset(1));
  for (let i = 0; i < 20; i++) log.appendAsLeader(batch([`value ${i}`]), at(5_000));
  await log.flush();
  await log.applyRetention({ nowMs: 1500, highWatermark: toOffset(20) });
  assert.equal(log.startOffset, 0, 'what has come to a segment since it was cut counts');
});
