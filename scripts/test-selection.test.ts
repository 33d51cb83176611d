import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { preparations } from './test-preparation.ts';
import { extendedTests, findTestFiles, fullTests, isListed, tierOf } from './test-selection.ts';
import { root } from './tools.ts';

const files = findTestFiles();

test('every entry in the lists of tests matches a file', () => {
  assert.deepEqual(
    [...extendedTests, ...fullTests].filter((entry) => !files.some((file) => isListed(file, [entry]))),
    [],
  );
});

test('a test that uses a toolchain or installs packages is not in the default tier, and has a preparation', () => {
  const users = files.filter((file) =>
    /\/(toolchains|testing\/(manager-cases|user))\.ts';/.test(readFileSync(join(root, file), 'utf8')),
  );
  assert.ok(users.length > 0);
  for (const file of users) assert.notEqual(tierOf(file), 'default', file);
  // An install from git builds its own archive.
  const unprepared = users.filter((file) => !preparations.some(({ neededBy }) => neededBy.test(file)));
  assert.deepEqual(unprepared, ['test/install/git.test.ts']);
});

test("CI runs every test of a release's stored data, and the upgrade from the last release", () => {
  const sourceOf = (file) => readFileSync(join(root, file), 'utf8');
  const readers = files.filter(
    (file) =>
      file.startsWith('test/releases/') &&
      (sourceOf(file).includes("/testing/release.ts';") || file.endsWith('/upgrade.test.ts')),
  );
  assert.ok(readers.includes('test/releases/upgrade.test.ts'));
  assert.deepEqual(
    readers.filter((file) => tierOf(file) === 'full'),
    [],
  );
});
