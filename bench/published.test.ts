import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { publishedResults } from './destination.ts';
import { generatePages, loadReports, obstaclesToPublishing } from './docs-page.ts';

const repository = join(import.meta.dirname, '..');
const reports = loadReports(join(repository, publishedResults));

test('the published results of each suite are complete, and come from full-size runs of committed code', () => {
  assert.deepEqual(obstaclesToPublishing(reports), []);
});

test('the pages and charts match the results (update them with npm run bench -- --suite plots)', () => {
  for (const [path, text] of Object.entries(generatePages(reports)))
    assert.equal(readFileSync(join(repository, path), 'utf8'), text, path);
});

test("the README warns of Kafka's warm-up only if a JVM had not levelled off, and not for a case without one", () => {
  const warns = (compilerShare) => {
    const changed = structuredClone(reports);
    for (const report of changed.values().flatMap((cases) => cases.values()))
      if (report.jvmWarmUp?.length > 0)
        report.jvmWarmUp = [30, 60, 90].map((seconds) => ({ seconds, perSecond: 100, compilerShare }));
    return generatePages(changed)['README.md'].includes('had not [levelled off]');
  };
  assert.deepEqual([0.01, 0.5].map(warns), [false, true]);
});
