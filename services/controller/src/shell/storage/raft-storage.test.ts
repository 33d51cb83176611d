import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { DomainError, isDomainError, type LogIndex } from '@fleetmq/shared';
import { type DiskStep, durableFilesAfter, filesAfter, MemoryDisk } from '../../testing/memory-disk.ts';
import { confState, contentOf, entry, openStorage, snapshotAt, write } from '../../testing/raft-storage.ts';
import type { DiskRaftStorage } from './raft-storage.ts';

/** Covers elections, appends, overwritten tails, local snapshots with compaction, and an installed snapshot. */
const script: readonly ((storage: DiskRaftStorage) => Promise<void>)[] = [
  (storage) => storage.persist(write({ term: 2, vote: 1, commit: 1 })),
  (storage) => storage.persist(write({ entries: [entry(2, 2), entry(3, 2)] })),
  (storage) => storage.persist(write({ term: 2, vote: 1, commit: 3, entries: [entry(4, 2, 300), entry(5, 2)] })),
  (storage) => storage.persist(write({ entries: [entry(6, 2), entry(7, 2)] })),
  (storage) => storage.persist(write({ term: 4, vote: 0, commit: 4, entries: [entry(5, 4), entry(6, 4)] })),
  (storage) => storage.saveSnapshot(snapshotAt(4, 2), 0),
  (storage) => storage.persist(write({ term: 4, vote: 0, commit: 6, entries: [entry(7, 4, 300)] })),
  (storage) => storage.saveSnapshot(snapshotAt(6, 4), 0),
  (storage) => storage.persist(write({ entries: [entry(8, 4), entry(9, 4)] })),
  (storage) => storage.persist(write({ term: 6, vote: 3, commit: 6 })),
  (storage) => storage.persist(write({ term: 6, vote: 3, commit: 20, snapshot: snapshotAt(20, 5) })),
  (storage) => storage.persist(write({ term: 6, vote: 3, commit: 20, entries: [entry(21, 6), entry(22, 6)] })),
];

async function runScript(): Promise<{ journal: readonly DiskStep[]; contents: readonly string[] }> {
  const disk = new MemoryDisk();
  const storage = await openStorage(disk);
  const contents = [contentOf(storage)];
  disk.mark(0);
  for (const [position, step] of script.entries()) {
    await step(storage);
    contents.push(contentOf(storage));
    disk.mark(position + 1);
  }
  return { journal: disk.journal, contents };
}

describe('Raft storage', () => {
  test('persisted state survives a restart', async () => {
    const { journal, contents } = await runScript();
    const reopened = await openStorage(new MemoryDisk(filesAfter(journal)));
    assert.equal(contentOf(reopened), contents.at(-1));
    assert.deepEqual(reopened.initialState().confState, confState);
    assert.deepEqual(reopened.entries(21 as LogIndex, 23 as LogIndex, 1e6), [entry(21, 6), entry(22, 6)]);
  });

  test('P24: a crash at any byte of any write leaves the acknowledged state, or one step more', async () => {
    const { journal, contents } = await runScript();
    let promised = -1;
    let cuts = 0;
    for (const [position, step] of journal.entries()) {
      if (step.kind === 'mark') promised = step.value as number;
      // Before the first promise, the directory may be recreated from scratch.
      const allowed = promised < 0 ? [contents[0]] : [contents[promised], contents[promised + 1]];
      const before = journal.slice(0, position);
      for (const steps of cutsOf(step).map((cut) => [...before, ...cut])) {
        for (const files of [filesAfter(steps), durableFilesAfter(steps)]) {
          cuts++;
          const storage = await openStorage(new MemoryDisk(files));
          const content = contentOf(storage);
          assert.ok(
            allowed.some((each) => each !== undefined && isBetween(content, allowed as string[])),
            `after step ${position} of ${step.kind}: ${content} is none of\n${allowed.join('\n')}`,
          );
        }
      }
    }
    assert.ok(cuts > 2_000, `only ${cuts} cuts`);
  });

  test('a recovered log accepts new writes, which also survive', async () => {
    const { journal } = await runScript();
    for (let position = 0; position < journal.length; position += 3) {
      const disk = new MemoryDisk(filesAfter(journal.slice(0, position)));
      const storage = await openStorage(disk);
      const next = storage.lastIndex() + 1;
      const { term } = storage.initialState().hardState;
      await storage.persist(write({ term: term + 1, vote: 2, commit: 1, entries: [entry(next, term + 1)] }));
      const content = contentOf(storage);
      await storage.close();
      assert.equal(contentOf(await openStorage(new MemoryDisk(disk.files))), content);
    }
  });

  test('P20: a flipped bit in the log, the vote or the snapshot is either detected or harmless', async () => {
    const { journal, contents } = await runScript();
    const good = filesAfter(journal);
    let refused = 0;
    for (const [path, bytes] of good) {
      for (let position = 0; position < bytes.length; position++) {
        const damaged = new MemoryDisk(good);
        (damaged.files.get(path) as Uint8Array)[position]! ^= 0x10;
        try {
          const storage = await openStorage(damaged);
          assert.equal(contentOf(storage), contents.at(-1), `byte ${position} of ${path}`);
        } catch (error) {
          assert.ok(error instanceof DomainError, String(error));
          assert.equal(error.code, 'CORRUPT_LOG');
          refused++;
        }
      }
    }
    assert.ok(refused > 500, `only ${refused} were refused`);
  });

  test('a node with both vote files corrupt refuses to start and reports why', async () => {
    const { journal } = await runScript();
    const disk = new MemoryDisk(filesAfter(journal));
    for (const copy of ['raft/hard-state.0', 'raft/hard-state.1']) (disk.files.get(copy) as Uint8Array)[20]! ^= 1;
    await assert.rejects(openStorage(disk), /has lost its vote/);
    disk.files.delete('raft/hard-state.0');
    disk.files.delete('raft/hard-state.1');
    await assert.rejects(openStorage(disk), /has lost its vote/);
  });

  test('P20: a directory without its format file is reinitialized only if it holds no acknowledged state', async () => {
    const { journal } = await runScript();
    const copies = ['raft/hard-state.0', 'raft/hard-state.1'];
    const damages: readonly ((disk: MemoryDisk) => void)[] = [
      () => undefined,
      (disk) => {
        for (const copy of copies) (disk.files.get(copy) as Uint8Array)[20]! ^= 1;
      },
      (disk) => {
        for (const copy of copies) disk.files.delete(copy);
      },
    ];
    for (const damage of damages) {
      const disk = new MemoryDisk(filesAfter(journal));
      disk.files.delete('raft/format');
      damage(disk);
      await assert.rejects(openStorage(disk), { code: 'CORRUPT_LOG' });
    }
    const fresh = new MemoryDisk();
    await (await openStorage(fresh)).close();
    fresh.files.delete('raft/format');
    await (await openStorage(fresh)).close();
  });

  test('P20: lost log segments are detected unless they are no longer needed, wherever the node stopped', async () => {
    const { journal } = await runScript();
    let refused = 0;
    for (let position = 1; position <= journal.length; position++) {
      const files = filesAfter(journal.slice(0, position));
      const segments = [...files.keys()].filter((path) => path.endsWith('.wal')).sort();
      if (segments.length < 2) continue;
      const whole = contentOf(await openStorage(new MemoryDisk(filesAfter(journal.slice(0, position)))));
      for (let lost = 1; lost < segments.length; lost++) {
        const left = new MemoryDisk(filesAfter(journal.slice(0, position)));
        for (const path of segments.slice(0, lost)) left.files.delete(path);
        try {
          assert.equal(contentOf(await openStorage(left)), whole, `after step ${position}, ${lost} lost`);
        } catch (error) {
          if (!isDomainError(error)) throw error;
          assert.equal(error.code, 'CORRUPT_LOG');
          refused++;
        }
      }
    }
    assert.ok(refused > 10, `${refused} were refused`);
  });

  test('P20: a log that was refused for a missing tail is still refused after a power loss', async () => {
    for (const failsFirst of [false, true]) {
      const disk = new MemoryDisk();
      const storage = await openStorage(disk, 4_096);
      const segment = await disk.open('raft/wal/0000000001.wal', 'read-write');
      const emptyBytes = await segment.size();
      for (const index of [2, 3]) await storage.persist(write({ entries: [entry(index, 1)] }));
      await segment.truncate(emptyBytes);
      await segment.sync();
      if (failsFirst) disk.journal.push({ kind: 'failed-sync', path: 'raft/wal/end' });
      await assert.rejects(openStorage(disk), /its tail is corrupt/);
      await assert.rejects(openStorage(new MemoryDisk(durableFilesAfter(disk.journal))), /its tail is corrupt/);
    }
  });

  test('P20: corruption in a batch that was synced at startup is not mistaken for a torn write', async () => {
    const disk = new MemoryDisk();
    const storage = await openStorage(disk);
    disk.syncFailure = new DomainError('STORAGE_FAILED', 'EIO');
    await assert.rejects(storage.persist(write({ entries: [entry(2, 1)] })), /EIO/);
    disk.syncFailure = undefined;
    assert.equal((await openStorage(disk)).lastIndex(), 2);
    disk.files.get('raft/wal/0000000001.wal')?.fill(0, -4);
    await assert.rejects(openStorage(disk), /its tail is corrupt/);
  });

  test('P21: no writes are accepted after a failed fsync', async () => {
    const disk = new MemoryDisk();
    const storage = await openStorage(disk);
    disk.syncFailure = new DomainError('STORAGE_FAILED', 'EIO');
    await assert.rejects(storage.persist(write({ entries: [entry(2, 1)] })), /EIO/);
    disk.syncFailure = undefined;
    await assert.rejects(storage.persist(write({ entries: [entry(2, 1)] })), /closed after an error/);
    assert.equal(storage.lastIndex(), 1);
  });

  test('data that a killed process left in the page cache is synced before it is used', async () => {
    const disk = new MemoryDisk();
    await (await openStorage(disk)).persist(write({ term: 2, vote: 1, commit: 1, entries: [entry(2, 2)] }));
    // The process dies before any sync of the log or a directory, and the next one sees everything written.
    const isLog = (step: DiskStep): boolean => 'path' in step && step.path.startsWith('raft/wal/');
    const journal = disk.journal.filter((step) => {
      return step.kind !== 'sync-folder' && !(step.kind === 'sync' && isLog(step));
    });
    const next = new MemoryDisk();
    next.journal.push(...journal);
    for (const [path, bytes] of filesAfter(journal)) next.files.set(path, bytes);
    const recovered = contentOf(await openStorage(next));
    assert.match(recovered, /2\/2/);
    // Then power is lost.
    const left = new MemoryDisk(durableFilesAfter(next.journal));
    assert.equal(contentOf(await openStorage(left)), recovered);
  });

  test('P21: data that a failed fsync left in the page cache is rewritten before it is used', async () => {
    const failure = new DomainError('STORAGE_FAILED', 'EIO');
    const failed = new Set<string>();
    for (let syncs = 0; ; syncs++) {
      const disk = new MemoryDisk();
      const storage = await openStorage(disk);
      // The next entry starts a new segment.
      for (const index of [2, 3]) await storage.persist(write({ entries: [entry(index, 1, 150)] }));
      Object.assign(disk, { syncFailure: failure, syncsBeforeFailure: syncs });
      try {
        await storage.persist(write({ term: 2, vote: 1, commit: 1, entries: [entry(4, 2)] }));
        break;
      } catch (error) {
        assert.equal(error, failure);
      }
      const last = disk.journal.at(-1) as Extract<DiskStep, { readonly kind: 'failed-sync' }>;
      failed.add(last.path);
      // The process exits, and the next one sees everything written.
      const next = new MemoryDisk(disk.files);
      next.journal.push(...disk.journal);
      const restarted = await openStorage(next);
      const recovered = contentOf(restarted);
      assert.equal(contentOf(await openStorage(new MemoryDisk(durableFilesAfter(next.journal)))), recovered);
      // Later writes depend on that data surviving a power loss, which may also tear one copy of the vote.
      const { term } = restarted.initialState().hardState;
      await restarted.persist(write({ term, vote: 1, commit: 1, entries: [entry(restarted.lastIndex() + 1, term)] }));
      const left = durableFilesAfter(next.journal);
      assert.equal(contentOf(await openStorage(new MemoryDisk(left))), contentOf(restarted));
      left.set('raft/hard-state.0', new Uint8Array(36));
      assert.equal(contentOf(await openStorage(new MemoryDisk(left))), contentOf(restarted));
    }
    const names = [...failed].map((path) => path.slice('raft/'.length));
    assert.deepEqual(names, ['hard-state.0', 'hard-state.1', 'wal/0000000002.wal']);
  });

  test('a commit index without entries is persisted with the next entries', async () => {
    const disk = new MemoryDisk();
    const storage = await openStorage(disk);
    await storage.persist(write({ term: 2, vote: 1, commit: 1, entries: [entry(2, 2)] }));
    await storage.persist(write({ term: 2, vote: 1, commit: 2 }));
    await storage.persist(write({ entries: [entry(3, 2)] }));
    const crashed = await openStorage(new MemoryDisk(durableFilesAfter(disk.journal)));
    assert.equal(crashed.initialState().hardState.commit, 2);
    await crashed.noteCommit(3 as LogIndex);
    await crashed.close();
  });

  test('compaction removes segments, and keeps what the older snapshot needs', async () => {
    const disk = new MemoryDisk();
    const storage = await openStorage(disk);
    const segments = async (): Promise<number> =>
      (await disk.list('raft/wal')).filter((name) => name.endsWith('.wal')).length;
    for (let index = 2; index <= 60; index++) await storage.persist(write({ entries: [entry(index, 1)] }));
    const before = await segments();
    await storage.saveSnapshot(snapshotAt(30, 1), 5);
    assert.equal(storage.firstIndex(), 26);
    await storage.saveSnapshot(snapshotAt(50, 1), 5);
    assert.equal(storage.firstIndex(), 46);
    const after = await segments();
    assert.ok(after < before, `${after} of ${before} segments are left`);
    // One corrupt snapshot loses nothing.
    const damaged = new MemoryDisk(disk.files);
    (damaged.files.get('raft/snapshots/00000000000000000050.snapshot') as Uint8Array)[60]! ^= 1;
    const reopened = await openStorage(damaged);
    assert.equal(reopened.currentSnapshot().index, 30);
    assert.equal(reopened.lastIndex(), 60);
  });
});

/** Returns the ways a crash can interrupt a step. A write is torn at every byte, and any other step is skipped. */
function cutsOf(step: DiskStep): readonly (readonly DiskStep[])[] {
  if (step.kind !== 'write') return [[]];
  return Array.from({ length: step.bytes.length }, (_, length) => [{ ...step, bytes: step.bytes.slice(0, length) }]);
}

/** A step writes the snapshot, ballot and log in turn, so each must be in either its old or its new state. */
function isBetween(content: string, allowed: readonly (string | undefined)[]): boolean {
  const parts = (text: string): readonly string[] => {
    const [, ballot = '', snapshot = '', entries = ''] = /^(\S+) snapshot (\S+) (.*)$/.exec(text) ?? [];
    return [ballot, snapshot, entries];
  };
  const [ballot, snapshot, entries] = parts(content) as [string, string, string];
  const ends = allowed.filter((each) => each !== undefined).map(parts);
  const first = ends[0] as readonly string[];
  const last = ends[ends.length - 1] as readonly string[];
  if (![first[0], last[0]].includes(ballot) || ![first[1], last[1]].includes(snapshot)) return false;
  if ([first[2], last[2]].includes(entries)) return true;
  // The new snapshot may be followed by the rest of the old log.
  const index = Number(snapshot.split('/')[0]);
  const behind = (first[2] ?? '').split(' ').filter((each) => Number(each.split('/')[0]) > index);
  return entries === behind.join(' ') || entries === '';
}
