import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { preparations } from './test-preparation.ts';
import { extendedTests, findTestFiles, isExtendedTest } from './test-selection.ts';
import { root } from './tools.ts';

const files = findTestFiles();

test('every entry in the list of extended tests matches a file', () => {
  assert.deepEqual(
    extendedTests.filter((entry) => !files.some((file) => isExtendedTest(file, [entry]))),
    [],
  );
});

test('a test that uses a toolchain or installs packages is extended, and has a preparation', () => {
  const users = files.filter((file) =>
    /\/(toolchains|testing\/user)\.ts';/.test(readFileSync(join(root, file), 'utf8')),
  );
  assert.ok(users.length > 0);
  for (const file of users)
    assert.ok(isExtendedTest(file) && preparations.some(({ neededBy }) => neededBy.test(file)), file);
});
