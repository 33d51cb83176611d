import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import type { Failure } from './failure.ts';
import { Journal } from './journal.ts';
import type { SeedDone, SeedTask } from './tasks.ts';

const folder = mkdtempSync(join(tmpdir(), 'fleetmq-journal-'));
after(() => rmSync(folder, { recursive: true }));

function task(seed: number): SeedTask {
  return { kind: 'seed', scenario: 'fleet', seed, twice: false, faultsMs: undefined };
}

function done(seed: number, failure?: Failure): SeedDone {
  return { task: task(seed), traceHash: 'ab', failure, counts: [['µs', 1]], virtualMs: 1, events: 1, processorMs: 1 };
}

test('a seed counts as passed only for the exact task that was run', () => {
  const path = join(folder, 'tasks');
  new Journal(path, 'first').append(done(1));
  const journal = new Journal(path, 'second');
  assert.equal(journal.passed(task(1))?.commit, 'first');
  for (const other of [{ seed: 2 }, { scenario: 'controllers' }, { twice: true }, { faultsMs: 5 }]) {
    assert.equal(journal.passed({ ...task(1), ...other }), undefined, JSON.stringify(other));
  }
});

test('a failed seed is retried until it passes', () => {
  const path = join(folder, 'failed');
  new Journal(path, 'first').append(done(1, { kind: 'safety', name: 'a rule', text: 'broken', atMs: 1 }));
  const mended = new Journal(path, 'second');
  assert.equal(mended.passed(task(1)), undefined);
  mended.append(done(1));
  assert.equal(new Journal(path, 'third').passed(task(1))?.commit, 'second');
});

test('a mutant counts as passed once it was caught, whenever the next run has to end', () => {
  const path = join(folder, 'mutants');
  const mutant = { kind: 'mutant', scenario: 'fleet', name: 'no-sync', from: 1, seedsMax: 100, untilMs: 1 };
  const survived = { task: mutant, caught: undefined, otherFailures: [], seedsRun: 100, seconds: 1 };
  new Journal(path, 'first').append(survived);
  const second = new Journal(path, 'second');
  assert.equal(second.passed(mutant), undefined);
  second.append({ ...survived, caught: { seed: 3, failure: { kind: 'safety', name: 'a rule', text: '', atMs: 1 } } });
  const third = new Journal(path, 'third');
  assert.equal(third.passed({ ...mutant, untilMs: 2 })?.commit, 'second');
  assert.equal(third.passed({ ...mutant, name: 'no-fence' }), undefined);
});

test('a journal truncated at any byte keeps its complete lines and accepts new ones', () => {
  const path = join(folder, 'torn');
  for (const seed of [1, 2]) new Journal(path, 'first').append(done(seed));
  const whole = readFileSync(path);
  for (let length = 0; length < whole.length; length++) {
    writeFileSync(path, whole.subarray(0, length));
    new Journal(path, 'first').append(done(3));
    const journal = new Journal(path, 'first');
    const passed = [1, 2, 3].filter((seed) => journal.passed(task(seed)) !== undefined);
    assert.deepEqual(passed, length < whole.length / 2 ? [3] : [1, 3], `cut at ${length}`);
  }
});

test('a file that is not a journal is rejected and left unchanged', () => {
  const path = join(folder, 'other');
  for (const text of ['notes', 'notes\nand more', '{"name":"fleetmq"}\n', 'null\n']) {
    writeFileSync(path, text);
    assert.throws(() => new Journal(path, 'first'), /is not a valid seed journal \(line 1\)/);
    assert.equal(readFileSync(path, 'utf8'), text);
  }
});
