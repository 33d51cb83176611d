import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';

function simulate(...flags: readonly string[]) {
  return spawnSync(process.execPath, [join(import.meta.dirname, 'main.ts'), ...flags], { encoding: 'utf8' });
}

test('a run with a journal resumes where the last one ended, and reports on both', (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'fleetmq-sim-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'seeds.jsonl');
  assert.equal(simulate('--seeds', '1', '--journal', path).status, 0);
  const report = JSON.parse(simulate('--seeds', '2', '--journal', path, '-o', 'json').stdout);
  const lines = readFileSync(path, 'utf8').trim().split('\n');
  const [first, second] = lines.map((line) => JSON.parse(line));
  assert.deepEqual([lines.length, first.task.seed, second.task.seed], [2, 1, 2]);
  assert.deepEqual([report.seeds, report.events], [2, first.events + second.events]);
  assert.deepEqual(report.earlierSeeds, { [first.commit]: 1 });
});

test('a non-numeric seed count is rejected instead of passing as an empty run', () => {
  const { status, stderr } = simulate('--seeds', '20,000');
  assert.equal(status, 2);
  assert.match(stderr, /--seeds takes a whole number of 1 or more, not "20,000"/);
});
