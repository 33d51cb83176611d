import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { lastRelease } from './release-tests.ts';
import { preparations } from './test-preparation.ts';
import {
  extendedTests,
  findTestFiles,
  fullOnlyTests,
  isFullOnly,
  isListed,
  preReleaseTests,
  tierOf,
} from './test-selection.ts';
import { root } from './tools.ts';

const files = findTestFiles();

test('every entry in the lists of tests matches a file', () => {
  assert.deepEqual(
    [...extendedTests, ...preReleaseTests, ...fullOnlyTests].filter(
      (entry) => !files.some((file) => isListed(file, [entry])),
    ),
    [],
  );
});

test('what only a full run covers is a pre-release test, and a simulation or the long form of another', () => {
  for (const file of files.filter(isFullOnly)) {
    assert.equal(tierOf(file), 'pre-release', file);
    if (file.startsWith('packages/simulator/')) continue;
    const shortForm = file.replace('.test.ts', '.short.test.ts');
    assert.ok(files.includes(shortForm) && !isFullOnly(shortForm), file);
  }
});

test('a test that uses a toolchain or installs packages is not in the default tier, and has a preparation', () => {
  const users = files.filter((file) =>
    /\/(toolchains|testing\/(manager-cases|user))\.ts';/.test(readFileSync(join(root, file), 'utf8')),
  );
  assert.ok(users.length > 0);
  for (const file of users)
    assert.ok(tierOf(file) !== 'default' && preparations.some(({ neededBy }) => neededBy.test(file)), file);
});

test("every directory of tests has one that CI runs, and so does the last release's upgrade", () => {
  const run = files.filter((file) => tierOf(file) !== 'pre-release');
  const directoriesOf = (paths) => new Set(paths.map((path) => path.split('/', 2).join('/')));
  assert.deepEqual(directoriesOf(run), directoriesOf(files));
  const upgrades = run.filter((file) => file.startsWith('test/releases/upgrade-'));
  assert.ok(upgrades.some((file) => readFileSync(join(root, file), 'utf8').includes(lastRelease)));
});
