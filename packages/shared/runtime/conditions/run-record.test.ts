import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { silentLogger } from '@fleetmq/shared';
import { openNodeDisk } from '../disk/node-disk.ts';
import { RunRecord } from './run-record.ts';

async function setUp(t) {
  const directory = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-run-'));
  t.after(() => directory.remove());
  const disk = await openNodeDisk(directory.path);
  const run = async (end: 'stop' | 'crash' | (() => void) = 'stop') => {
    await using record = await RunRecord.open(disk, silentLogger);
    if (end === 'crash') record.markFailed();
    else if (end !== 'stop') end();
    return [...record.findings('broker 1'), ...record.clock.findings('broker 1')].map(({ code }) => code).join();
  };
  return { run, directory: directory.path, file: join(directory.path, 'last-run.json') };
}

test('three crashes in a row are reported, and an orderly stop ends the series', async (t) => {
  const { run } = await setUp(t);
  const seen = [];
  for (const end of ['crash', 'crash', 'stop', 'crash', 'crash', 'crash', 'stop', 'stop'] as const)
    seen.push(await run(end));
  assert.deepEqual(seen, ['', '', '', '', '', '', 'NODE_CRASHING', '']);
});

test('what an earlier run has left decides, and a corrupt file is ignored', async (t) => {
  const { run, file } = await setUp(t);
  const crashed = { crashes: 5, durationMs: 1_000, hasStopped: false, latestTimeMs: 0 };
  for (const [stored, expected] of [
    [crashed, 'NODE_CRASHING'],
    [{ ...crashed, durationMs: 3_600_000 }, ''],
    [{ ...crashed, hasStopped: true, latestTimeMs: Date.now() + 3_600_000 }, 'CLOCK_JUMPED'],
    [{ ...crashed, latestTimeMs: 1e99 }, ''],
    [null, ''],
    ['{"cra', ''],
  ] as const) {
    writeFileSync(file, typeof stored === 'string' ? stored : JSON.stringify(stored));
    assert.equal(await run(), expected, JSON.stringify(stored));
  }
});

test('a stop writes nothing into a directory that was emptied', async (t) => {
  const { run, file, directory } = await setUp(t);
  await run(() => rmSync(file));
  assert.deepEqual(readdirSync(directory), []);
});
