import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { runUntilDeadline } from './test-deadline.ts';
import { runScheduled } from './test-schedule.ts';

const filesIn = (directory) => Array.from({ length: 6 }, (_, index) => `${directory}/${index}.test.ts`);
const directories = ['packages/log', 'packages/raft', 'test/chaos', 'test/groups', 'test/install', 'test/releases'];
const files = [...directories.flatMap(filesIn), 'test/shop/memory.test.ts'];

test('three files run at a time, and each runs once', async () => {
  const started = await observe((run) => runScheduled(files, run));
  assert.deepEqual(started.toSorted(), files);
});

test('a run with a deadline follows the same rules', async () => {
  const started = await observe((run) => runUntilDeadline({ files, recordedMsOf: () => 1, leftMs: () => 1_000, run }));
  assert.deepEqual(started.toSorted(), files);
});

/** Checks which files run together, and returns them in the order in which they started. */
async function observe(schedule) {
  const running = new Set();
  const snapshots = [];
  const workers = new Set();
  const run = async (file, worker) => {
    assert.ok(worker >= 0 && worker < 3 && !workers.has(worker));
    workers.add(worker);
    snapshots.push([...running.add(file)]);
    for (let turns = 0; turns < 5; turns++) await turn();
    running.delete(file);
    workers.delete(worker);
    return 1;
  };
  await schedule(run);
  assert.equal(running.size, 0);
  assert.equal(Math.max(...snapshots.map(({ length }) => length)), 3);
  for (const snapshot of snapshots) assert.ok(snapshot.filter((file) => /chaos|install/.test(file)).length <= 1);
  for (const snapshot of snapshots) assert.ok(snapshot.length <= 2 || !snapshot.some((file) => /chaos/.test(file)));
  for (const snapshot of snapshots) assert.ok(snapshot.length === 1 || !snapshot.some((file) => /shop/.test(file)));
  return snapshots.map((snapshot) => snapshot.at(-1));
}
