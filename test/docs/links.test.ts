/** Relative links, their anchors, and repository paths in backticks all lead somewhere. External URLs are not fetched. */
import assert from 'node:assert/strict';
import { existsSync, globSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { pages, readPage, root } from './testing/markdown.ts';

const topLevel = [
  '.ci',
  'apps',
  'bench',
  'deploy',
  'docs',
  'examples',
  'packages',
  'proto',
  'scripts',
  'services',
  'test',
  'tools',
];
const files = globSync(`{${topLevel}}/**`, { cwd: root, exclude: ['**/node_modules', '**/dist'] });

const exists = (path) => existsSync(join(root, path));
const withoutCode = (text) => text.replace(/```.*?```/gs, '');

/** The anchors that GitHub derives from a page's headings. */
function anchorsOf(page) {
  const headings = [...withoutCode(readPage(page)).matchAll(/^#+ (.*)$/gm)].map(([, heading]) => heading);
  return headings.map((heading) =>
    heading
      .toLowerCase()
      .replace(/[^\w -]/g, '')
      .replaceAll(' ', '-'),
  );
}

function isTarget(path, anchor) {
  return exists(path) && (anchor === undefined || anchorsOf(path).includes(anchor));
}

function brokenLinks(page, text) {
  const links = [...text.matchAll(/\]\(([^)\s]+)\)/g)].map(([, link]) => link).filter((link) => !URL.canParse(link));
  return links.filter((link) => {
    const [path, anchor] = link.split('#');
    return !isTarget(path === '' ? page : join(dirname(page), path), anchor);
  });
}

/** A path from the root must exist. A shortened source path, such as `shell/node.ts`, must be the end of one that does. */
function brokenPaths(text) {
  const paths = [...text.matchAll(/`([\w./-]+)`/g)].map(([, path]) => path);
  return paths.filter((path) => {
    if (exists(path)) return false;
    if (topLevel.some((name) => path.startsWith(`${name}/`))) return true;
    return /\w(?<!\.test)\.(ts|proto)$/.test(path) && !files.some((file) => file.endsWith(`/${path}`));
  });
}

function brokenReferences(page, text = readPage(page)) {
  return [...brokenLinks(page, withoutCode(text)), ...brokenPaths(withoutCode(text))];
}

test('the check finds missing pages, anchors and paths', () => {
  const good = '[a](../README.md#quick-start) [b](#queues) [c](https://example.com) `scripts/check.ts` `shell/node.ts`';
  const bad = '[a](gone.md) [b](../README.md#gone) [c](#gone) `scripts/gone` `shell/gone.ts`';
  assert.deepEqual(brokenReferences('docs/benchmarks.md', `${good} ${bad}`), [
    'gone.md',
    '../README.md#gone',
    '#gone',
    'scripts/gone',
    'shell/gone.ts',
  ]);
});

for (const page of pages) {
  test(`${page} has no broken references`, () => assert.deepEqual(brokenReferences(page), []));
}

test('the shortened directories in ARCHITECTURE.md exist', () => {
  const named = [...readPage('ARCHITECTURE.md').matchAll(/`([\w/-]+)\/`/g)].map(([, path]) => path);
  assert.deepEqual(
    named.filter((path) => !exists(path) && !files.some((file) => file.endsWith(`/${path}`))),
    [],
  );
});

test('the README links to the index, and the index to every other page of the manual', () => {
  assert.ok(readPage('README.md').includes('](docs/README.md)'));
  const index = readPage('docs/README.md');
  const manual = pages.filter((page) => page.startsWith('docs/') && page !== 'docs/README.md');
  assert.deepEqual(
    manual.filter((page) => !index.includes(`](${page.slice('docs/'.length)})`)),
    [],
  );
});

test('pages cited in source comments and messages exist', () => {
  const sources = files.filter((file) => /\.(ts|mjs|proto)$/.test(file));
  const missing = [...sources, 'Dockerfile', 'buf.yaml'].flatMap((file) => {
    const cited = readPage(file).match(/(?<![\w/])docs\/[\w/-]+\.md/g) ?? [];
    return cited.filter((path) => !exists(path)).map((path) => `${file}: ${path}`);
  });
  assert.deepEqual(missing, []);
});
