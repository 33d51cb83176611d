import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nextFile, rotate, slowdownOf } from './test-priority.ts';

const install = 'test/install/a.test.ts';
const otherInstall = 'test/install/b.test.ts';
const chaos = 'test/chaos/a.test.ts';
const memory = 'test/shop/memory.short.test.ts';
const estimates = (msByFile) => Object.entries(msByFile).map(([file, ms]) => ({ file, ms }));

// Each row has the waiting files in their rotated order, the running files, and the file that starts when 10 ms are left.
for (const [name, waiting, running, expected] of [
  ['the longest file starts first', { a: 1, b: 9, c: 5 }, {}, 'b'],
  ['a file that cannot end in time does not start', { a: 11, b: 2 }, {}, 'b'],
  ['nothing starts if nothing can end in time', { a: 11 }, {}, undefined],
  ['the rotation decides what fits, and not the length', { a: 7, b: 8, c: 7, d: 10 }, {}, 'b'],
  ['a file that does not fit leaves its time to later ones', { a: 4, b: 10, c: 6 }, { x: 10, y: 10 }, 'c'],
  ['nothing starts while all workers are busy', { a: 1 }, { x: 1, y: 1, z: 1 }, undefined],
  ['serial files must fit one after another', { [install]: 4, [otherInstall]: 7 }, {}, install],
  ['other files pass a serial file that waits for its turn', { [install]: 5, a: 1 }, { [chaos]: 2 }, 'a'],
  ['a file counts for every worker that it keeps idle', { a: 5, [memory]: 2 }, {}, memory],
  ['idle workers are kept for a file that needs two', { [chaos]: 5, a: 1 }, { x: 1, y: 1 }, undefined],
  ['that file starts once two are idle', { [chaos]: 5, a: 1 }, { x: 1 }, chaos],
  ['nothing starts beside a file that runs alone', { a: 1 }, { [memory]: 1 }, undefined],
]) {
  test(name, () => {
    assert.equal(nextFile({ waiting: estimates(waiting), running: estimates(running), leftMs: 10 }), expected);
  });
}

for (const [commitCount, expected] of [
  [0, 'abcde'],
  [1, 'deabc'],
  [2, 'bcdea'],
  [3, 'eabcd'],
  [4, 'cdeab'],
]) {
  test(`after ${commitCount} commits, the order is ${expected}`, () => {
    assert.equal(rotate([...'abcde'], commitCount).join(''), expected);
  });
}

for (const [name, finished, expected] of [
  ['is 1 before any file has ended', { recordedMs: 0, tookMs: 0 }, 1],
  ['hardly changes with one short file', { recordedMs: 1_000, tookMs: 3_000 }, 1],
  ['approaches that of a slower machine', { recordedMs: 1_200_000, tookMs: 2_400_000 }, 2],
  ['approaches that of a faster machine', { recordedMs: 1_200_000, tookMs: 600_000 }, 0.5],
]) {
  test(`the slowdown ${name}`, () => {
    assert.equal(slowdownOf(finished).toFixed(1), expected.toFixed(1));
  });
}
