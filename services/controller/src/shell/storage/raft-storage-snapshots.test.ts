import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { MemoryDisk } from '../../testing/memory-disk.ts';
import { contentOf, entry, openStorage, snapshotAt, write } from '../../testing/raft-storage.ts';
import type { DiskRaftStorage } from './raft-storage.ts';

describe('snapshots concurrent with log writes', () => {
  /** Atomic writes wait until the test releases them. */
  class SlowDisk extends MemoryDisk {
    readonly held: (() => void)[] = [];
    isSlow = false;

    override async writeFileAtomic(path: string, bytes: Uint8Array): Promise<void> {
      if (this.isSlow) await new Promise<void>((resolve) => this.held.push(resolve));
      await super.writeFileAtomic(path, bytes);
    }
  }

  async function storageWithLog(): Promise<{ disk: SlowDisk; storage: DiskRaftStorage }> {
    const disk = new SlowDisk();
    const storage = await openStorage(disk);
    for (let index = 2; index <= 20; index++) await storage.persist(write({ entries: [entry(index, 1)] }));
    disk.isSlow = true;
    return { disk, storage };
  }

  test('appends do not wait for a snapshot file', async () => {
    const { disk, storage } = await storageWithLog();
    const saving = storage.saveSnapshot(snapshotAt(15, 1), 5);
    await storage.persist(write({ entries: [entry(21, 1)] }));
    assert.equal(storage.currentSnapshot().index, 1);
    assert.equal(disk.held.length, 1);
    disk.held[0]?.();
    await saving;
    assert.equal(storage.currentSnapshot().index, 15);
    assert.equal(storage.firstIndex(), 11);
    assert.match(contentOf(await openStorage(new MemoryDisk(disk.files))), /21\/1/);
  });

  test('a snapshot that would not fit is not started, which leaves the space for entries and votes', async () => {
    const { disk, storage } = await storageWithLog();
    disk.isSlow = false;
    disk.freeBytes = async () => 1024 * 1024;
    await assert.rejects(storage.saveSnapshot(snapshotAt(15, 1), 5), { code: 'DISK_FULL' });
    await storage.persist(write({ entries: [entry(21, 1)] }));
    assert.match(contentOf(await openStorage(new MemoryDisk(disk.files))), /snapshot 1.* 21\/1/);
  });

  test('a concurrent snapshot from the leader wins, whichever file is written first', async () => {
    for (const ownIsFirst of [true, false]) {
      const { disk, storage } = await storageWithLog();
      const own = storage.saveSnapshot(snapshotAt(15, 1), 5);
      while (disk.held.length < 1) await new Promise((resolve) => setImmediate(resolve));
      const installed = storage.persist(write({ term: 2, snapshot: snapshotAt(40, 2) }));
      while (disk.held.length < 2) await new Promise((resolve) => setImmediate(resolve));
      disk.isSlow = false;
      const [first, second] = ownIsFirst ? [0, 1] : [1, 0];
      disk.held[first]?.();
      await (ownIsFirst ? new Promise((resolve) => setImmediate(resolve)) : installed);
      disk.held[second]?.();
      await Promise.all([own, installed]);
      assert.equal(storage.currentSnapshot().index, 40);
      assert.equal(storage.lastIndex(), 40);
      const reopened = await openStorage(new MemoryDisk(disk.files));
      assert.deepEqual([reopened.currentSnapshot().index, reopened.lastIndex()], [40, 40]);
    }
  });
});
