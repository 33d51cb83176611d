import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { TestJournal } from './test-journal.ts';
import { root } from './tools.ts';

const directory = mkdtempSync(join(tmpdir(), 'fleetmq-test-journal-'));
after(() => rmSync(directory, { recursive: true }));

function result(file, counts) {
  return { file, passed: 0, failed: 0, skips: [], failures: [], output: '', tookMs: 1, cpuMs: 1, ...counts };
}

test('only a file that passed is left out of the next run', () => {
  const path = join(directory, 'split');
  const passed = result('a/passed.test.ts', { passed: 3 });
  new TestJournal(path).record(passed);
  new TestJournal(path).record(result('a/failed.test.ts', { passed: 2, failed: 1 }));
  assert.deepEqual(new TestJournal(path).split(['a/failed.test.ts', 'a/passed.test.ts', 'b/passed.test.ts']), {
    earlier: [passed],
    remaining: ['a/failed.test.ts', 'b/passed.test.ts'],
  });
});

test('a resumed run executes only the remaining files, records them, and counts both kinds', () => {
  const path = join(directory, 'run');
  const files = ['scripts/shim-command.test.ts', 'scripts/test-durations.test.ts'];
  const journal = new TestJournal(path);
  journal.record(result(files[0], { passed: 1_000 }));
  const { NODE_TEST_CONTEXT: _, ...env } = process.env;
  const { status, stdout } = spawnSync(process.execPath, ['scripts/test.ts', '--journal', path, ...files], {
    cwd: root,
    env,
    encoding: 'utf8',
  });
  assert.equal(status, 0, stdout);
  const { earlier, remaining } = journal.split(files);
  assert.deepEqual(remaining, []);
  assert.equal(earlier[0].passed, 1_000);
  assert.match(stdout, /^resuming: 1 files have passed according to the journal, and 1 remain$/m);
  assert.match(stdout, new RegExp(`^${1_000 + earlier[1].passed} passed, 0 failed$`, 'm'));
});
