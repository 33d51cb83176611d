import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryDisk } from '@fleetmq/log/testing';
import type { BrokerEpoch } from '@fleetmq/shared';
import { leaveCleanMark, takeCleanMark } from './clean-marker.ts';

test('KIP-966: the clean shutdown marker identifies the incarnation that wrote it, and is consumed once', async () => {
  const disk = new MemoryDisk();
  assert.equal(await takeCleanMark(disk), undefined);
  await leaveCleanMark(disk, 12 as BrokerEpoch);
  assert.equal(await takeCleanMark(disk), 12);
  assert.equal(await takeCleanMark(disk), undefined);
  // These are the marker of older versions and the remains of corrupt ones.
  for (const text of ['clean\n', '', '-3', '1.5', '9'.repeat(20)]) {
    await disk.writeFileAtomic('clean', new TextEncoder().encode(text));
    assert.equal(await takeCleanMark(disk), 0, text);
  }
});
