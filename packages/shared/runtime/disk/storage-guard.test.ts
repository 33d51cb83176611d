/** The storage guard on real files. Its timers run 200 times as fast. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import {
  Conditions,
  type Disk,
  type DiskFile,
  DomainError,
  forwardingTo,
  StorageGuard,
  silentLogger,
  type Timers,
} from '@fleetmq/shared';
import { nodeClock, nodeTimers } from '../ports/node-clock.ts';
import { waitFor } from '../testing/wait.ts';
import { openDataFolder } from './data-folder.ts';

const skip = process.platform === 'win32' && 'Windows does not move a directory with open files';
const bytesOf = (text: string) => new TextEncoder().encode(text);
const timers: Timers = { ...nodeTimers, after: (delayMs, run) => nodeTimers.after(delayMs / 200, run) };

/** The directory is reached through the link `link`, and has the open file `logs/a.log` and the small file `logs/state`. */
async function guarded(t: TestContext, wrap = (disk: Disk) => disk) {
  const home = fs.mkdtempSync(join(tmpdir(), 'fleetmq-guard-'));
  const [data, link] = [join(home, 'data'), join(home, 'link')];
  fs.mkdirSync(data);
  fs.symlinkSync(data, link, 'junction');
  const folder = await openDataFolder({ path: link, role: 'broker', nodeId: 1 });
  const ports = { clock: nodeClock, timers, logger: silentLogger };
  const conditions = new Conditions('broker 1', ports);
  const wrapped = wrap(folder.disk);
  let looks = 0;
  const stat = (path: string) => {
    if (path === 'meta.json') looks++;
    return wrapped.stat(path);
  };
  const roleOf = (path: string) => (path.endsWith('.log') ? 'watched' : path.endsWith('state') ? 'kept' : undefined);
  const guard = await StorageGuard.open({
    ...ports,
    conditions,
    disk: { ...forwardingTo(wrapped), stat },
    path: link,
    roleOf,
  });
  const lostFiles: string[] = [];
  guard.onFileLost = (path, problem) => lostFiles.push(`${path} ${problem}`);
  const { disk } = guard;
  await disk.makeFolder('logs');
  await disk.writeFileAtomic('logs/state', bytesOf('state'));
  const file = await disk.open('logs/a.log', 'create');
  await file.write([bytesOf('first')], 0);
  t.after(async () => {
    await file.close();
    await guard[Symbol.asyncDispose]();
    await folder[Symbol.asyncDispose]();
    fs.rmSync(home, { recursive: true });
  });
  const at = (path: string) => join(data, path);
  return {
    ...{ guard, conditions, disk, file, data, link, lostFiles, at },
    read: (path: string) => (fs.existsSync(at(path)) ? fs.readFileSync(at(path), 'utf8') : undefined),
    codes: () => conditions.list().map(({ code }) => code),
    rounds(count: number) {
      const wanted = looks + count;
      return waitFor('more checks', () => looks >= wanted);
    },
  };
}

function withFiles(disk: Disk, change: (file: DiskFile) => void): Disk {
  const open: Disk['open'] = async (...args) => {
    const file = await disk.open(...args);
    change(file);
    return file;
  };
  return { ...forwardingTo(disk), open };
}

const losses: Record<string, (data: string, link: string) => void> = {
  deleted: (data) => fs.rmSync(data, { recursive: true }),
  emptied: (data) => {
    for (const name of fs.readdirSync(data)) fs.rmSync(join(data, name), { recursive: true });
  },
  'replaced by a copy of itself': (data) => {
    fs.renameSync(data, `${data}.old`);
    fs.cpSync(`${data}.old`, data, { recursive: true, preserveTimestamps: true });
  },
  'no longer where its link points': (data, link) => {
    fs.mkdirSync(`${data}.new`);
    fs.rmSync(link);
    fs.symlinkSync(`${data}.new`, link);
  },
  'without its lock': (data) => fs.rmSync(join(data, 'lock')),
  'without meta.json': (data) => fs.rmSync(join(data, 'meta.json')),
};

for (const [name, lose] of Object.entries(losses)) {
  test(`an idle directory that is ${name} takes no more writes, and its open files can be read`, {
    skip,
  }, async (t) => {
    const { guard, conditions, disk, file, data, link, codes, at } = await guarded(t);
    conditions.note({ code: 'TASK_FAILING', message: 'measuring disk usage is failing' });
    lose(data, link);
    await waitFor('the loss', () => guard.lost.aborted);
    assert.deepEqual(codes(), ['DATA_DIRECTORY_LOST']);
    await assert.rejects(file.write([bytesOf('more')], 5), { code: 'STORAGE_FAILED', message: /is lost/ });
    await assert.rejects(disk.makeFolder('new'), { code: 'STORAGE_FAILED' });
    assert.equal(fs.existsSync(at('new')), false);
    assert.deepEqual(await file.read(0, 9), bytesOf('first'));
  });
}

test('nothing is written into a directory that has just replaced the right one', { skip }, async (t) => {
  const { disk, data } = await guarded(t);
  fs.renameSync(data, `${data}.old`);
  fs.mkdirSync(data);
  await assert.rejects(disk.writeFileAtomic('watermarks', bytesOf('1')), /is lost/);
  assert.deepEqual(fs.readdirSync(data), []);
});

test('a write that finds its directory deleted waits for the restoration', { skip }, async (t) => {
  const { disk, file, at, read, codes } = await guarded(t);
  fs.rmSync(at('logs'), { recursive: true });
  const second = await disk.open('logs/a.log', 'read-write');
  await second.write([bytesOf(' second')], 5);
  await second.close();
  await file.write([bytesOf(' third')], 12);
  assert.deepEqual([read('logs/a.log'), read('logs/state')], ['first second third', 'state']);
  assert.deepEqual(codes(), ['FILE_RESTORED']);
});

test('replaced files are restored, and what replaced an open one is kept', { skip }, async (t) => {
  const { at, read } = await guarded(t);
  fs.writeFileSync(at('other'), 'other');
  fs.renameSync(at('other'), at('logs/a.log'));
  fs.writeFileSync(at('logs/state'), 'an older state');
  await waitFor('both files', () => read('logs/a.log') === 'first' && read('logs/state') === 'state');
  assert.deepEqual(
    fs.readdirSync(at('kept')).map((name) => read(`kept/${name}`)),
    ['other'],
  );
});

test('a file is restored before its last descriptor closes, and is reported after that', { skip }, async (t) => {
  const { file, at, read, lostFiles, rounds } = await guarded(t);
  fs.rmSync(at('logs/a.log'));
  await file.close();
  assert.equal(read('logs/a.log'), 'first');
  fs.truncateSync(at('logs/a.log'), 2);
  await waitFor('the truncation', () => lostFiles.length === 1);
  fs.rmSync(at('logs/a.log'));
  await waitFor('the deletion', () => lostFiles.length === 2);
  await rounds(5);
  assert.deepEqual(lostFiles, ['logs/a.log truncated', 'logs/a.log deleted']);
});

test('writes fail while a file cannot be restored, and resume once it is', { skip }, async (t) => {
  let freeBytes = 0;
  const { guard, disk, file, at, read, codes } = await guarded(t, (inner) => ({
    ...forwardingTo(inner),
    freeBytes: async () => freeBytes,
  }));
  fs.rmSync(at('logs/a.log'));
  await waitFor('the failure', () => guard.problem !== undefined);
  assert.deepEqual(codes(), ['FILE_NOT_RESTORED']);
  await assert.rejects(file.write([bytesOf(' more')], 5), { code: 'DISK_FULL' });
  assert.deepEqual(await disk.list('logs'), ['a.log', 'state']);
  freeBytes = 2 ** 30;
  await waitFor('the restoration', () => guard.problem === undefined);
  await file.write([bytesOf(' more')], 5);
  assert.equal(read('logs/a.log'), 'first more');
});

test("the node's own changes raise no alarm, even if inodes are renumbered", async (t) => {
  let inode = 0;
  const renumbered = (status) => status && { ...status, inode: String(inode++) };
  const wrap = (inner: Disk): Disk => ({
    ...withFiles(inner, (file) => {
      const stat = file.stat.bind(file);
      file.stat = async () => renumbered(await stat());
    }),
    stat: async (path) => renumbered(await inner.stat(path)),
  });
  const { guard, disk, file, at, lostFiles, codes, rounds } = await guarded(t, wrap);
  let isDone = false;
  void rounds(40).then(() => (isDone = true));
  while (!isDone) {
    await disk.makeFolder('topic');
    for (const name of ['1.log', '2.log', 'cleaned']) {
      const segment = await disk.open(`topic/${name}`, 'create');
      await segment.write([bytesOf(name === 'cleaned' ? 'c' : 'records')], 0);
      await file.write([bytesOf('more')], 5);
      await file.truncate(3);
      await segment.close();
    }
    await Promise.all(['1', '22'].map((text) => disk.writeFileAtomic('topic/state', bytesOf(text))));
    await disk.rename('topic/cleaned', 'topic/1.log');
    await disk.remove('topic/2.log');
    await disk.rename('topic', 'stray');
    await disk.remove('stray');
  }
  await file.close();
  await guard.release('logs');
  fs.rmSync(at('logs'), { recursive: true });
  await rounds(5);
  assert.deepEqual([codes(), lostFiles, fs.existsSync(at('logs')), fs.existsSync(at('topic'))], [[], [], false, false]);
});

test('a check that fails is reported, and is not taken for a loss', async (t) => {
  let isFailing = false;
  const failure = new DomainError('STORAGE_FAILED', 'EIO');
  const wrap = (inner: Disk) => ({
    ...forwardingTo(inner),
    stat: (path) => (isFailing ? Promise.reject(failure) : inner.stat(path)),
  });
  const { disk, codes } = await guarded(t, wrap);
  isFailing = true;
  await waitFor('both checks to fail', () => codes().length === 2);
  assert.deepEqual(codes(), ['TASK_FAILING', 'TASK_FAILING']);
  await disk.writeFileAtomic('logs/state', bytesOf('next'));
  isFailing = false;
  await waitFor('the checks to resume', () => codes().length === 0);
});
