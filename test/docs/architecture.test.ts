/** The table of features in ARCHITECTURE.md matches the code. links.test.ts checks the page's other paths. */
import assert from 'node:assert/strict';
import { existsSync, globSync } from 'node:fs';
import { join, sep } from 'node:path';
import { test } from 'node:test';
import { tierOf } from '../../scripts/test-selection.ts';
import { readPage, root } from './testing/markdown.ts';

/** The directory to which each column after the first is relative. */
const bases = ['proto/', 'packages/client/src/', 'services/gateway/src/', '', '', 'test/', 'test/'];
const [table] = /^\| Feature \| Contract .*?(?=\n\n)/ms.exec(readPage('ARCHITECTURE.md'));
const [, , ...rows] = table.split('\n');
const features = rows.map((row) => {
  const [, name, ...cells] = row.split('|');
  const columns = bases.map((base, column) => [...cells[column].matchAll(/`(.+?)`/g)].map(([, path]) => base + path));
  return { name: name.trim(), columns, tests: columns.at(-2), endToEndTests: columns.at(-1) };
});
const paths = features.flatMap(({ columns }) => columns.flat());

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

/** A call of the test kit, or of a helper that is built on it or on real processes. */
const startsServers = /\b(start\w*(Fleet|Cluster|BackedUp|Tiered)\w*|new Machines)\(/;

for (const { name, tests, endToEndTests } of features) {
  test(`CI always runs an end-to-end test of the feature ${name}`, () => {
    assert.notDeepEqual(endToEndTests, []);
    for (const file of endToEndTests) {
      assert.match(file, /\.test\.ts$/, 'a directory may have the tests of other features');
      assert.notEqual(tierOf(file), 'full', file);
      assert.ok(
        tests.some((path) => file.startsWith(path)),
        `${file} is not among the feature's tests`,
      );
      assert.ok(startsServers.test(readPage(file)), `${file} starts no servers`);
      const owners = features.filter((feature) => feature.endToEndTests.includes(file));
      assert.equal(owners.length, 1, `${file} is listed for several features`);
    }
  });
}
