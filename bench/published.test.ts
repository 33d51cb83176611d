import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { publishedResults } from './destination.ts';
import { generatePages, loadReports, obstaclesToPublishing } from './docs-page.ts';

const repository = join(import.meta.dirname, '..');
const reports = loadReports(join(repository, publishedResults));

test('the published results of each suite are complete, and come from one commit and one machine', () => {
  assert.deepEqual(obstaclesToPublishing(reports), []);
});

test('the pages and charts match the results (update them with npm run bench -- --suite plots)', () => {
  for (const [path, text] of Object.entries(generatePages(reports)))
    assert.equal(readFileSync(join(repository, path), 'utf8'), text, path);
});
