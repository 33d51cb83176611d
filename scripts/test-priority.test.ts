import assert from 'node:assert/strict';
import { test } from 'node:test';
import { prioritize, subjects } from './test-priority.ts';
import { findTestFiles, tierOf } from './test-selection.ts';

const files = findTestFiles().filter((file) => tierOf(file) === 'pre-release');
const orderFor = (paths, commit = 'a') => prioritize(files, { commit, paths });

test('every pre-release test has a subject, and every subject has such a test', () => {
  const patterns = Object.values(subjects);
  assert.deepEqual(
    files.filter((file) => !patterns.some((pattern) => pattern.test(file))),
    [],
  );
  assert.deepEqual(
    patterns.filter((pattern) => !files.some((file) => pattern.test(file))),
    [],
  );
});

for (const [path, expected] of [
  ['packages/client/src/rpc/stream-path.ts', 'test/end-users/shared-stream.test.ts'],
  ['packages/shared/src/storage-guard/guard.ts', 'test/storage/lost-files.test.ts'],
  ['packages/coordinator/src/queues/order.ts', 'test/queues/options.test.ts'],
  ['docs/operating/runbooks.md', 'test/docs/guides/runbooks.test.ts'],
]) {
  test(`a change to ${path} puts ${expected} early`, () => {
    for (const commit of 'abcde') assert.ok(orderFor([path], commit).slice(0, 20).includes(expected));
  });
}

test('a changed test is first, subjects share the turns by their changes, and every fourth turn rotates', () => {
  const all = ['backup', 'kafka', 'tiering', 'other'].flatMap((name) => [1, 2, 3, 4].map((n) => `${name}/${n}`));
  const order = prioritize(all, { commit: 'a', paths: ['other/2', 'backup.ts', 'backup.ts', 'kafka.ts'] });
  assert.deepEqual(order.toSorted(), all.toSorted());
  assert.match(order.join(' '), /^other\/2 (backup.. ){2}(other|tiering).. kafka.. (backup.. ){2}(other|tiering)/);
});

test('the order repeats for one commit, and each test but the longest comes early for some commit', () => {
  assert.deepEqual(orderFor([]), orderFor([]));
  const early = Array.from({ length: 100 }, (_, commit) => orderFor([], String(commit)).slice(0, 20));
  const neverEarly = new Set(files).difference(new Set(early.flat()));
  assert.deepEqual(
    [...neverEarly],
    [
      'test/install/managers.test.ts',
      'test/shop/cluster.test.ts',
      'test/shop/growth.test.ts',
      'test/shop/memory.test.ts',
    ],
  );
});
