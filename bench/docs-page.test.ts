import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { figuresByPage, replaceFigures } from './docs-page.ts';
import { loadReport } from './parts/report.ts';
import { formatReport, type SuiteReport } from './report.ts';

const page = readFileSync(new URL('../docs/benchmarks.md', import.meta.url), 'utf8');

test('figures between the markers can be replaced repeatedly without changing the surrounding text', () => {
  const once = replaceFigures(page, 'one');
  const twice = replaceFigures(once, 'two');
  assert.match(twice, /\n\ntwo\n\n/);
  assert.equal(twice.length, once.length);
  assert.equal(replaceFigures(twice, 'one'), once);
  assert.ok(once.startsWith(page.slice(0, page.indexOf('<!-- figures'))));
  assert.ok(once.endsWith(page.slice(page.indexOf('<!-- end of figures'))));
});

for (const path of ['docs/benchmarks.md', 'README.md']) {
  test(`the figures in ${path} match bench/results (update them with npm run bench -- --suite plots)`, () => {
    const text = readFileSync(new URL(`../${path}`, import.meta.url), 'utf8');
    const figures = figuresByPage({ data: resultsOf('data'), peers: resultsOf('peers') })[path];
    assert.match(figures, /^\| Keyed sends to 100 partitions/m);
    assert.equal(replaceFigures(text, figures), text);
  });
}

for (const suite of [
  'apps',
  'requests',
  'queries',
  'backup',
  'queues',
  'schemas',
  'tables',
  'load',
  'groups',
  'moves',
  'controllers',
  'hostile',
  'kafka',
]) {
  test(`the figures quoted for the ${suite} suite are in its results`, async () => {
    const section = page.split('\n## ').find((text) => text.includes(`--suite ${suite}`));
    const parts = Object.values(await loadReport(fileURLToPath(new URL('./results', import.meta.url)), suite));
    assertQuotes(section, parts.flatMap(({ tables }) => tables.flatMap(({ rows }) => rows.flat())).join(' '));
  });
}

test('the figures quoted for the security suite are in its results', () => {
  const section = page.split('\n## ').find((text) => text.startsWith('Security'));
  assertQuotes(section, formatReport(resultsOf('security'), []));
});

test('a page without the markers is rejected', () => {
  assert.throws(() => replaceFigures('# Benchmarks', 'one'), /has no "<!-- figures/);
});

/** Every number in the section's table, apart from its row labels, appears in `source`. */
function assertQuotes(section: string, source: string): void {
  const numbersIn = (text: string) => text.match(/\b\d+([.,]\d+)*/g) ?? [];
  const quoted = [...section.matchAll(/^\| [^|]+\|(.*)/gm)].flatMap(([, cells]) => numbersIn(cells));
  const known = new Set(numbersIn(source));
  assert.notDeepEqual(quoted, []);
  assert.deepEqual(
    quoted.filter((number) => !known.has(number)),
    [],
  );
}

function resultsOf(suite: string): SuiteReport | undefined {
  const file = new URL(`./results/${suite}.json`, import.meta.url);
  return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as SuiteReport) : undefined;
}
