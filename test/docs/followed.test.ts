/** Every guide that has an unmarked block has a test that follows it. That test checks that it has run each block. */
import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { test } from 'node:test';
import { blocksToRun } from './testing/guide.ts';
import { pages, readPage, root } from './testing/markdown.ts';

/** These tests take their pages' blocks themselves, without the `Guide` class. */
const otherFollowers = {
  'docs/tutorial.md': 'test/install/readme.test.ts',
  'docs/start/events.md': 'test/docs/tutorial.test.ts',
  'docs/start/jobs.md': 'test/docs/tutorial.test.ts',
  'docs/start/live-page.md': 'test/docs/tutorial.test.ts',
  'docs/using/coming-from-kafka.md': 'test/conformance/suites/mirror-maker.ts',
  'docs/using/nestjs.md': 'test/install/testing/nest.ts',
  'docs/using/nextjs.md': 'test/install/nextjs.test.ts',
};

test('a test follows each guide that has blocks to run', () => {
  const guideTests = globSync('test/docs/guides/*.test.ts', { cwd: root }).map(readPage).join('');
  const isFollowed = (page) =>
    page in otherFollowers ? readPage(otherFollowers[page]).includes(page) : guideTests.includes(`'${page}'`);
  const guides = pages
    .map((page) => page.replaceAll('\\', '/'))
    .filter((page) => /^docs\/(start\/|using\/|operating\/|install|tutorial)/.test(page));
  assert.deepEqual(
    guides.filter((page) => blocksToRun(page).length > 0 && !isFollowed(page)),
    [],
  );
});
