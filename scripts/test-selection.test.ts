import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { lastRelease } from './release-tests.ts';
import { preparations } from './test-preparation.ts';
import { extendedTests, findTestFiles, isListed, preReleaseTests, tierOf } from './test-selection.ts';
import { root } from './tools.ts';

const files = findTestFiles();

test('every entry in the lists of tests matches a file', () => {
  assert.deepEqual(
    [...extendedTests, ...preReleaseTests].filter((entry) => !files.some((file) => isListed(file, [entry]))),
    [],
  );
});

test('a test that uses a toolchain or installs packages is not in the default tier, and has a preparation', () => {
  const users = files.filter((file) =>
    /\/(toolchains|testing\/user)\.ts';/.test(readFileSync(join(root, file), 'utf8')),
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
