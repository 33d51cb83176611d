/** The table of features in ARCHITECTURE.md matches the code. links.test.ts checks the page's other paths. */
import assert from 'node:assert/strict';
import { existsSync, globSync } from 'node:fs';
import { join, sep } from 'node:path';
import { test } from 'node:test';
import { readPage, root } from './testing/markdown.ts';

/** The directory to which each column after the first is relative. */
const bases = ['proto/', 'packages/client/src/', 'services/gateway/src/', '', '', 'test/'];
const [table] = /^\| Feature \| Contract .*?(?=\n\n)/ms.exec(readPage('ARCHITECTURE.md'));
const paths = table.split('\n').flatMap((row) => {
  const cells = row.split('|').slice(2);
  return bases.flatMap((base, column) => [...cells[column].matchAll(/`(.+?)`/g)].map(([, path]) => base + path));
});

test('every path in the table exists', () => {
  assert.deepEqual(
    paths.filter((path) => !existsSync(join(root, path))),
    [],
  );
});

test("every directory of a service's rules and shell belongs to a feature", () => {
  const directories = globSync('services/*/src/{domain,shell}/*/', { cwd: root, exclude: ['**/test{ing,data}'] });
  const isListed = (directory) => paths.some((path) => path.startsWith(`${directory.replaceAll(sep, '/')}/`));
  assert.ok(directories.length > 0);
  assert.deepEqual(
    directories.filter((directory) => !isListed(directory)),
    [],
  );
});
