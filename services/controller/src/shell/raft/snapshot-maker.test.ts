import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { type Entry, emptyConfState } from '@fleetmq/raft';
import { DomainError, type LogIndex, silentLogger, type Term } from '@fleetmq/shared';
import { HandClock } from '@fleetmq/shared/testing';
import type { DiskRaftStorage } from '../storage/raft-storage.ts';
import { SnapshotMaker } from './snapshot-maker.ts';

/** The maker starts with 100 applied entries, and its newest snapshot is at index 1. */
function makerOf(
  time: HandClock,
  snapshotEntries: number,
  saveSnapshot: DiskRaftStorage['saveSnapshot'],
): SnapshotMaker {
  return new SnapshotMaker({
    storage: {
      currentSnapshot: () => ({ index: 1 as LogIndex, data: new Uint8Array(1) }) as never,
      saveSnapshot,
    },
    stateMachine: {
      appliedIndex: 100,
      view: { topicCount: 0, partitionCount: 0 },
      pages: { prepare: () => 0 },
      snapshotBytes: () => new Uint8Array(1),
    } as never,
    confState: () => emptyConfState,
    clock: time.clock,
    timers: time.timers,
    logger: silentLogger,
    snapshotEntries,
    guard: (work) => work(),
  });
}

async function tickOften(maker: SnapshotMaker): Promise<void> {
  for (let tick = 0; tick < 20; tick++) {
    maker.tick();
    await setImmediate();
  }
}

test('a failed snapshot write is retried after a delay', async () => {
  const time = new HandClock();
  let tries = 0;
  const maker = makerOf(time, 10, async () => {
    tries++;
    throw new DomainError('DISK_FULL', 'no room');
  });
  await tickOften(maker);
  assert.equal(tries, 1);
  time.moveTo(1_000);
  await tickOften(maker);
  assert.equal(tries, 2);
  maker.stop();
  assert.equal(time.timerCount, 0);
});

test('a few large commands also trigger a snapshot, and are compacted out of the log', async () => {
  const time = new HandClock();
  const kept: number[] = [];
  let isFull = true;
  const maker = makerOf(time, 10_000, async (_, entriesKept) => {
    kept.push(entriesKept);
    if (isFull) throw new DomainError('DISK_FULL', 'no room');
  });
  const data = new Uint8Array(8 * 1024 * 1024);
  const entry: Entry = { index: 2 as LogIndex, term: 1 as Term, type: 'EntryNormal', data };
  const applyMany = (count: number): void => {
    maker.noteApplied(Array.from({ length: count }, () => entry));
  };
  applyMany(7);
  await tickOften(maker);
  assert.deepEqual(kept, []);
  applyMany(1);
  await tickOften(maker);
  assert.deepEqual(kept, [49]);
  isFull = false;
  time.moveTo(1_000);
  await tickOften(maker);
  assert.deepEqual(kept, [49, 49]);
  maker.stop();
});
