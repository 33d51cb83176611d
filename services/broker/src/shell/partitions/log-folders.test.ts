import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryDisk } from '@fleetmq/log/testing';
import { DomainError, silentLogger } from '@fleetmq/shared';
import { LogFolders } from './log-folders.ts';

const folder = `${'a'.repeat(32)}-0`;
const files = ['checkpoint', '00000000000000000000.log', '00000000000000000007.log'];

function foldersOn(disk: MemoryDisk, clock = { monotonicMs: () => 0, wallMs: () => 1_000_000 }): LogFolders {
  return new LogFolders({ disk, clock, logger: silentLogger, strayRetentionMs: 60_000 });
}

function diskWithLog(): MemoryDisk {
  const disk = new MemoryDisk();
  for (const name of files) disk.put(`partitions/${folder}/${name}`, new Uint8Array(10));
  return disk;
}

test('the log of a removed partition is either intact or gone after a crash or power loss at any point', async () => {
  for (let last = 0; ; last++) {
    const disk = diskWithLog();
    let operations = 0;
    disk.intercept = () => {
      if (operations++ === last) disk.powerOff();
      return undefined;
    };
    const isDone = await foldersOn(disk)
      .remove(folder)
      .then(
        () => true,
        () => false,
      );
    disk.intercept = undefined;
    for (const kept of [0, 1, 2]) {
      let names = 0;
      const after = disk.afterPowerLoss(() => names++ % 3 === kept);
      const left = await after.list(`partitions/${folder}`);
      assert.ok(left.length === 0 || left.length === files.length, `after ${last} steps there are ${left}`);
      await foldersOn(after).removeOldStrays();
      assert.deepEqual(await after.list('strays'), []);
    }
    if (isDone) break;
  }
});

test('preparing for a log needs no disk access, because a broker may open thousands', async () => {
  const disk = diskWithLog();
  disk.intercept = ({ kind, path }) => assert.fail(`${kind} of ${path}`);
  await foldersOn(disk).prepare(folder);
});

test('a partition that never had a log leaves no files', async () => {
  const disk = new MemoryDisk();
  await foldersOn(disk).remove(folder);
  assert.deepEqual(disk.paths(), []);
});

test('a log that was moved aside is deleted on schedule, whatever the wall clock does', async () => {
  const disk = diskWithLog();
  const now = { monotonicMs: 0, wallMs: 1_000_000 };
  const folders = foldersOn(disk, { monotonicMs: () => now.monotonicMs, wallMs: () => now.wallMs });
  await folders.setAside(folder);
  now.wallMs += 24 * 3_600_000;
  const isThere = async () => (await disk.list('strays')).length === 1;
  await folders.removeOldStrays();
  assert.ok(await isThere(), 'a jump of the clock is no time that has passed');
  now.monotonicMs += 60_000;
  await folders.removeOldStrays();
  assert.ok(!(await isThere()));
});

test('a stray log that cannot be deleted blocks nothing else', async () => {
  const disk = new MemoryDisk();
  for (const name of ['bad.0', 'good.0']) disk.put(`strays/${name}/checkpoint`, new Uint8Array(1));
  const fail = (path: string) => (operation: { readonly path: string }) =>
    operation.path === path ? { error: new DomainError('STORAGE_FAILED', 'EIO') } : undefined;
  disk.intercept = fail('strays');
  await foldersOn(disk).removeOldStrays();
  disk.intercept = fail('strays/bad.0');
  await foldersOn(disk).removeOldStrays();
  assert.deepEqual(disk.paths(), ['strays/bad.0/checkpoint']);
});

test('on a full disk, a log is deleted even though it cannot be moved aside', async () => {
  for (const kind of ['open', 'rename']) {
    const disk = diskWithLog();
    disk.intercept = (operation) =>
      operation.kind === kind ? { error: new DomainError('DISK_FULL', 'no room for a name') } : undefined;
    await foldersOn(disk).remove(folder);
    assert.deepEqual(disk.paths(), []);
  }
});

test('a failed log removal is retried, at the latest before the partition is assigned again', async () => {
  const error = new DomainError('LIMIT_EXCEEDED', 'too many open files');
  const failing = async (): Promise<{ disk: MemoryDisk; folders: LogFolders }> => {
    const disk = diskWithLog();
    const folders = foldersOn(disk);
    disk.intercept = ({ kind }) => (kind === 'rename' ? { error } : undefined);
    await folders.run(folder, () => folders.remove(folder));
    await assert.rejects(folders.prepare(folder), { code: 'LIMIT_EXCEEDED' });
    disk.intercept = undefined;
    assert.equal(disk.paths().length, files.length);
    return { disk, folders };
  };
  const left = await failing();
  await left.folders.removeOldStrays();
  assert.deepEqual(left.disk.paths(), []);

  const { disk, folders } = await failing();
  await folders.prepare(folder);
  assert.deepEqual(disk.paths(), []);
  // The directory now holds a different log.
  disk.put(`partitions/${folder}/checkpoint`, new Uint8Array(10));
  await folders.removeOldStrays();
  await folders.prepare(folder);
  assert.equal(disk.paths().length, 1);
});

test('a log that is kept is never deleted', async () => {
  const disk = diskWithLog();
  let nowMs = 1_000_000;
  const folders = foldersOn(disk, { monotonicMs: () => nowMs, wallMs: () => nowMs });
  await folders.setAside(folder, { keep: true });
  nowMs += 24 * 3_600_000;
  await folders.removeOldStrays();
  assert.equal(disk.paths().filter((path) => path.startsWith(`kept/${folder}.`)).length, files.length);
});
