/** Runs real logs over a journal on the in-memory disk, and checks their disk operations and what survives each fault. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { promiseHooks } from 'node:v8';
import { DomainError, seededRandom, silentLogger, tableChecksum, toOffset } from '@fleetmq/shared';
import { at, batch, contentOf, openTestLog } from '../testing/batches.ts';
import { failNext } from '../testing/fail-next.ts';
import { MemoryDisk } from '../testing/memory-disk.ts';
import { Backlog } from './backlog.ts';
import { dataPath, statePath } from './format.ts';
import { openJournal } from './journal.ts';
import { JournaledFile, journaledDisk } from './journaled-disk.ts';

const writeBytesMax = 300;
const large = '.'.repeat(writeBytesMax);
const loseAll = () => false;

/** Opens the journal and these logs. Timers never fire, so a checkpoint starts only by size or on request. */
async function start(
  disk,
  folders = ['a'],
  { checkpointBytes = 1 << 20, seed = 1, admit, writeBytes = writeBytesMax, ...config } = {},
) {
  const timers = { after: () => ({ cancel: () => undefined }) };
  const ports = { disk, timers, checksum: tableChecksum, random: seededRandom(seed), logger: silentLogger };
  const journal = await openJournal({ ...ports, later: setImmediate, checkpointBytes, checkpointMs: 1, admit });
  const logDisk = journaledDisk(disk, journal, writeBytes);
  const open = (folder) => openTestLog(logDisk, config, { folder });
  const logs = [];
  for (const folder of folders) logs.push(await open(folder));
  return { journal, logDisk, open, logs, log: logs[0] };
}

async function write(log, ...values) {
  for (const value of values) {
    log.appendAsLeader(batch([value]), at(1_000));
    await log.flush();
  }
}

/** Returns the content of the log "a" after a restart on this disk. */
async function recovered(disk) {
  return contentOf((await start(disk)).log);
}

/** Returns a list that receives every write and sync from now on. */
function watchWrites(disk) {
  const seen = [];
  disk.intercept = ({ kind, path }) => {
    if (kind === 'write' || kind.startsWith('sync')) seen.push(`${kind} ${path}`);
  };
  return seen;
}

function failAll(disk, kind, pattern) {
  disk.intercept = (operation) =>
    operation.kind === kind && pattern.test(operation.path)
      ? { error: new DomainError('STORAGE_FAILED', 'EIO') }
      : undefined;
}

function fill(disk, freeBytes = 0) {
  disk.capacityBytes = disk.paths().reduce((sum, path) => sum + disk.peek(path).length, freeBytes);
}

test('appends to 100 logs in one turn cost one synced write', async () => {
  const disk = new MemoryDisk();
  const folders = Array.from({ length: 100 }, (_, index) => `log-${index}`);
  const { logs } = await start(disk, folders);
  await Promise.all(logs.map((log) => write(log, 'first')));
  const seen = watchWrites(disk);
  await Promise.all(logs.map((log, index) => write(log, folders[index])));
  assert.deepEqual(seen, [`write ${dataPath(0)}`, `sync ${dataPath(0)}`]);
  const next = await start(disk.afterPowerLoss(loseAll), folders);
  for (const [index, log] of next.logs.entries()) {
    assert.deepEqual(await contentOf(log), ['0:first', `1:${folders[index]}`]);
  }
});

test('a block creates no promise for each of its appends', async () => {
  const folders = Array.from({ length: 100 }, (_, index) => `log-${index}`);
  const { logs } = await start(new MemoryDisk(), folders);
  await Promise.all(logs.map((log) => write(log, 'first')));
  let promises = 0;
  const stop = promiseHooks.onInit(() => promises++);
  for (const log of logs) log.appendAsLeader(batch(['second']), at(1_000));
  await logs.at(-1).flush().finally(stop);
  assert.ok(logs.every((log) => log.durableEndOffset === 2));
  assert.ok(promises < 50, `${promises} promises`);
});

test('appends that outgrow the journal while they wait for a block go to their segment together', async () => {
  const disk = new MemoryDisk();
  const { log } = await start(disk);
  await write(log, 'a');
  const seen = watchWrites(disk);
  log.appendAsLeader(batch(['b']), at(1_000));
  await write(log, large);
  const segment = disk.paths().find((path) => path.endsWith('.log'));
  assert.deepEqual(seen, [`write ${segment}`, `sync ${segment}`]);
  assert.deepEqual(await recovered(disk.afterPowerLoss(loseAll)), ['0:a', '1:b', `2:${large}`]);
});

test('a busy file reuses the memory of its backlog, and one that has become quiet gives it up', async () => {
  const disk = new MemoryDisk();
  const { journal, log } = await start(disk);
  const memoryAfter = async (records) => {
    await write(log, ...Array.from({ length: records }, () => 'value'));
    const [backlog] = journal.backlogs.all();
    // A log's checkpoint writes the backlog back several times, and only the journal's trims it.
    for (let count = 0; count < 3; count++) await backlog.writeBack(disk);
    backlog.trim();
    return backlog.extent.bytes.buffer;
  };
  const busy = await memoryAfter(100);
  assert.ok(busy.byteLength > 1_000);
  assert.equal(await memoryAfter(100), busy);
  assert.equal((await memoryAfter(1)).byteLength, 0);
});

test('a read returns its bytes although a write-back and further appends happen meanwhile', async () => {
  const disk = new MemoryDisk();
  const { journal } = await start(disk, []);
  const { promise: mayRead, resolve } = Promise.withResolvers();
  const stored = await disk.open('file', 'create');
  const { read } = stored;
  stored.read = (...args) => read.apply(stored, args).finally(() => mayRead);
  const file = new JournaledFile(stored, 'file', journal, writeBytesMax);
  await file.write([Uint8Array.of(1, 2)], 0);
  await journal.checkpoint();
  await file.write([Uint8Array.of(3, 4)], 2);
  const reading = file.read(0, 4);
  await journal.backlogs.get('file').writeBack(disk);
  await file.write([Uint8Array.of(5, 6)], 4);
  resolve();
  assert.deepEqual([...(await reading)], [1, 2, 3, 4]);
});

test('a large append is written once, and flushes the backlog with it', async () => {
  const disk = new MemoryDisk();
  const { journal, log } = await start(disk);
  await write(log, 'small');
  const seen = watchWrites(disk);
  await write(log, large);
  const segment = disk.paths().find((path) => path.endsWith('.log'));
  assert.deepEqual(seen, [`write ${segment}`, `sync ${segment}`]);
  assert.equal(journal.backlogBytes, 0);
  assert.equal(disk.peekDurable(segment).length, log.sizeBytes);
});

for (const { count, bytes, journaled } of [
  { count: 4, bytes: 32_768, journaled: 4 },
  { count: 100, bytes: 32_768, journaled: 8 },
  { count: 100, bytes: 4_096, journaled: 100 },
]) {
  test(`of appends of ${bytes} bytes to ${count} logs, ${journaled} are written twice`, async () => {
    const disk = new MemoryDisk();
    const folders = Array.from({ length: count }, (_, index) => `log-${index}`);
    const { journal, logs } = await start(disk, folders, { writeBytes: 65_536 });
    await Promise.all(logs.map((log) => write(log, '.'.repeat(bytes))));
    assert.equal(journal.backlogBytes, journaled * logs[0].sizeBytes);
    const next = await start(disk.afterPowerLoss(loseAll), folders);
    assert.ok(next.logs.every((log) => log.endOffset === 1));
  });
}

const small = { checkpointBytes: 900, segmentBytes: 800, retentionMs: -1 };

/** Returns steps for the logs "a" and "b". No value is used twice, so a record that comes back is recognized. */
function script() {
  const random = seededRandom(7);
  let number = 0;
  const appends = (count) =>
    Array.from({ length: count }, () => {
      const values = [0, 1].map(() => `${number++}${random.next() < 0.2 ? large : ''}`);
      return ({ logs }) => Promise.all(logs.map((log, index) => write(log, values[index])));
    });
  const truncate =
    (count) =>
    ({ log }) =>
      log.truncateTo(toOffset(log.endOffset - count));
  const checkpoint = async ({ journal }) => assert.ok(await journal.checkpoint());
  const recreate = async ({ logs, logDisk, open }) => {
    await logs[1].close();
    await logDisk.rename('b', 'stray');
    await logDisk.remove('stray');
    logs[1] = await open('b');
  };
  const reset = ({ log }) => log.resetTo(toOffset(0));
  const deleteFront = ({ log }) => log.advanceStartOffset(toOffset(log.endOffset - 2));
  const close = async ({ logs, journal }) => {
    for (const log of logs) await log.close();
    assert.ok(await journal.close());
  };
  const changes = [truncate(2), recreate, reset, checkpoint, truncate(1), checkpoint, truncate(8), deleteFront, close];
  return changes.flatMap((change) => [...appends(3), change]);
}

/** Runs the script until the power fails at this operation. Returns the number of steps that completed. */
async function runScript(hasDurableWrites, crashAt) {
  let operations = 0;
  let completed = 0;
  const disk = new MemoryDisk({ hasDurableWrites });
  disk.intercept = ({ kind, bytes }) => {
    if (kind === 'read' || ++operations < crashAt) return undefined;
    disk.powerOff();
    const writtenBytes = Math.floor((bytes * Math.floor(seededRandom(crashAt).next() * 5)) / 4);
    return { error: new DomainError('STORAGE_FAILED', 'the power fails'), writtenBytes };
  };
  try {
    const broker = await start(disk, ['a', 'b'], small);
    for (const step of script()) {
      await step(broker);
      completed++;
    }
  } catch (error) {
    if (operations < crashAt) throw error;
  }
  return { disk, completed, operations };
}

for (const hasDurableWrites of [false, true]) {
  const kind = hasDurableWrites ? ' with durable writes' : '';
  test(`a crash at any operation${kind} loses nothing acknowledged and brings back nothing truncated`, async () => {
    const contentsOf = ({ logs }) => Promise.all(logs.map(contentOf));
    // The expected states come from the same script on logs that have no journal.
    const plain = new MemoryDisk();
    const open = (folder) => openTestLog(plain, small, { folder });
    const logs = [await open('a'), await open('b')];
    const model = { logs, log: logs[0], open, logDisk: plain, journal: { checkpoint: () => true } };
    const states = [await contentsOf(model)];
    for (const step of script().slice(0, -1)) {
      await step(model);
      states.push(await contentsOf(model));
    }

    const { operations } = await runScript(hasDurableWrites, Number.POSITIVE_INFINITY);
    assert.ok(operations > 300, `${operations} operations`);
    for (let operation = 1; operation <= operations; operation++) {
      const { disk, completed } = await runScript(hasDurableWrites, operation);
      const [before, after = before] = states.slice(completed);
      const random = seededRandom(operation);
      const keepSome = () => random.next() < 0.5;
      // The killed disk comes last, because it shares its files with the original.
      const disks = [disk.afterPowerLoss(loseAll), disk.afterPowerLoss(keepSome), disk.afterKill()];
      for (const [choice, next] of disks.entries()) {
        const label = `operation ${operation}, step ${completed}, choice ${choice}`;
        const broker = await start(next, ['a', 'b'], { ...small, seed: 2 });
        const found = await contentsOf(broker);
        for (const [index, content] of found.entries()) assertBetween(content, before[index], after[index], label);
        await write(broker.log, 'next');
        found[0].push(`${broker.log.endOffset - 1}:next`);
        assert.deepEqual(await contentsOf(await start(next.afterPowerLoss(loseAll), ['a', 'b'], small)), found, label);
      }
    }
  });
}

/** An interrupted step may or may not have taken effect, and an interrupted truncation may have stopped partway. */
function assertBetween(content, before, after, label) {
  const lost = before.filter((record) => after.includes(record) && !content.includes(record));
  const unexpected = content.filter((record) => !before.includes(record) && !after.includes(record));
  assert.deepEqual({ lost, unexpected }, { lost: [], unexpected: [] }, label);
}

test('on a full disk, reads work, a refused append never reappears, and writes resume once there is space', async () => {
  for (const freeBytes of [0, 20, 60]) {
    const disk = new MemoryDisk();
    const { journal, log } = await start(disk);
    await write(log, 'a', 'b');
    fill(disk, freeBytes);
    await assert.rejects(write(log, 'refused'), { code: 'DISK_FULL' });
    assert.equal(await journal.checkpoint(), false);
    assert.deepEqual(await contentOf(log), ['0:a', '1:b']);
    assert.deepEqual(await recovered(disk.clone()), ['0:a', '1:b']);

    disk.capacityBytes = Number.POSITIVE_INFINITY;
    assert.ok(await journal.checkpoint());
    await write(log, 'c');
    assert.ok(journal.backlogBytes > 0, 'the journal takes writes again');
    assert.deepEqual(await recovered(disk.afterPowerLoss(() => true)), ['0:a', '1:b', '2:c']);
  }
});

test('a restart on a full disk serves what only the journal has, and makes an unsynced block durable', async () => {
  const disk = new MemoryDisk();
  const { log } = await start(disk);
  await write(log, large, 'b');
  disk.intercept = ({ kind }) => {
    if (kind !== 'sync') return undefined;
    disk.powerOff();
    return { error: new DomainError('STORAGE_FAILED', 'killed') };
  };
  await assert.rejects(write(log, 'unsynced'));
  const full = disk.afterKill();
  fill(full);
  const expected = [`0:${large}`, '1:b', '2:unsynced'];
  assert.deepEqual(await recovered(full), expected);
  assert.deepEqual(await recovered(full.afterPowerLoss(loseAll)), expected);
});

for (const kind of ['write', 'sync']) {
  test(`after a failed ${kind} of the journal, appends go to their segments until a checkpoint`, async () => {
    const disk = new MemoryDisk();
    const { journal, log } = await start(disk);
    await write(log, 'a');
    failNext(disk, kind, '.journal', 'STORAGE_FAILED', 30);
    await write(log, 'b', 'c');
    assert.equal(journal.backlogBytes, 0);
    assert.deepEqual(await recovered(disk.clone()), ['0:a', '1:b', '2:c']);
    assert.ok(await journal.checkpoint());
    await write(log, 'd');
    assert.ok(journal.backlogBytes > 0, 'the journal takes writes again');
    assert.deepEqual(await recovered(disk.afterPowerLoss(loseAll)), ['0:a', '1:b', '2:c', '3:d']);
  });

  test(`an append whose ${kind} fails in both the journal and its segment fails the log`, async () => {
    const disk = new MemoryDisk();
    const { log } = await start(disk);
    await write(log, 'a');
    failAll(disk, kind, /\.(journal|log)$/);
    await assert.rejects(write(log, 'b'), { code: 'STORAGE_FAILED' });
    await log.close();
    assert.deepEqual(await recovered(disk.afterPowerLoss(() => true)), ['0:a']);
  });

  test(`a failed ${kind} in a write-back retires nothing, and the next checkpoint writes it again`, async () => {
    for (const isRetried of [false, true]) {
      const disk = new MemoryDisk();
      const { journal, log } = await start(disk);
      await write(log, 'a');
      failAll(disk, kind, /\.log$/);
      assert.equal(await journal.checkpoint(), false);
      for (const path of disk.paths()) disk.giveUpUnsynced(path);
      await write(log, 'b');
      disk.intercept = undefined;
      if (isRetried) assert.ok(await journal.checkpoint());
      assert.deepEqual(await recovered(disk.afterPowerLoss(loseAll)), ['0:a', '1:b']);
    }
  });
}

test('a sync of a segment waits for its write-back, so that it cannot consume the error', async () => {
  const disk = new MemoryDisk();
  const { journal, log, logDisk } = await start(disk);
  await write(log, 'a');
  const [backlog] = journal.backlogs.all();
  const file = await logDisk.open(backlog.path, 'read-write');
  const seen = watchWrites(disk);
  await Promise.all([backlog.writeBack(disk), file.sync()]);
  assert.deepEqual(seen, [`write ${backlog.path}`, `sync ${backlog.path}`, `sync ${backlog.path}`]);
});

test('a corrupt block before an intact one, or a corrupt state, gives CORRUPT_LOG', async () => {
  const disk = new MemoryDisk();
  const { log } = await start(disk);
  await write(log, 'a');
  const sizes = [dataPath(0), statePath].map((path) => [path, disk.peek(path).length]);
  await write(log, 'b');
  for (const [path, size] of sizes) {
    for (let position = 0; position < size; position++) {
      const copy = disk.clone();
      copy.damage(path, (bytes) => bytes.with(position, bytes[position] ^ 1));
      await assert.rejects(start(copy), { code: 'CORRUPT_LOG', message: new RegExp(`^${path} at byte 0`) });
    }
  }
});

test('a clean close leaves no journal, and the log opens without one', async () => {
  const disk = new MemoryDisk();
  const { journal, log } = await start(disk);
  await write(log, 'a', 'b');
  await log.close();
  assert.equal(await journal.close(), true);
  assert.deepEqual(await disk.list(''), ['a']);
  const plain = await openTestLog(disk.afterPowerLoss(loseAll), {}, { folder: 'a' });
  assert.deepEqual(await contentOf(plain), ['0:a', '1:b']);
});

test('a deleted data file is reported, and a checkpoint waits for disk space', async () => {
  const disk = new MemoryDisk();
  let hasRoom = false;
  const admit = async () => {
    if (!hasRoom) throw new DomainError('DISK_FULL', 'full');
  };
  const { journal, log } = await start(disk, ['a'], { admit });
  await write(log, 'one');
  const writes = watchWrites(disk);
  assert.equal(await journal.checkpoint(), false);
  assert.deepEqual(writes, []);
  hasRoom = true;
  assert.equal(await journal.checkpoint(), true);

  await write(log, 'two');
  await disk.remove(dataPath(0));
  await assert.rejects(start(disk), { code: 'CORRUPT_LOG', message: /0.journal at byte 0: missing/ });
});

test('a backlog frees the memory that it outgrows, unless a write-back is reading it', async () => {
  const backlog = new Backlog('file');
  backlog.append([Uint8Array.of(1, 2)], 0);
  const outgrown = backlog.extent.bytes;
  backlog.append([Uint8Array.of(3)], 2);
  assert.equal(outgrown.length, 0);
  const write = async ([bytes]) => {
    backlog.append([new Uint8Array(100).fill(4)], 3);
    assert.deepEqual([...bytes], [1, 2, 3]);
  };
  await backlog.writeThrough({ write, writesAreDurable: true }, []);
  assert.deepEqual(backlog.extent, { position: 3, bytes: new Uint8Array(100).fill(4) });
});
