/**
 * `npm run bench` measures the product on this machine, with real processes on a real disk. bench/README.md describes
 * the suites and the options.
 */

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { parseArgs } from 'node:util';
import { checkRatios } from './ci.ts';
import { publishedResults, resultsDirectory } from './destination.ts';
import { generatePages, loadReports, obstaclesToPublishing } from './docs-page.ts';
import { describeOrigin, refuseMemoryFolder } from './machine.ts';
import { endChildren } from './processes.ts';
import { say } from './say.ts';
import { defaultLimits, runSuite, type SuiteOptions } from './suite.ts';
import { suites } from './suites.ts';

const { values: flags } = parseArgs({
  options: {
    suite: { type: 'string', default: 'requests' },
    only: { type: 'string', default: '' },
    quick: { type: 'boolean', default: false },
    publish: { type: 'boolean', default: false },
    runs: { type: 'string' },
    scale: { type: 'string' },
    out: { type: 'string' },
    folder: { type: 'string', default: tmpdir() },
    'server-node-options': { type: 'string', default: '' },
    update: { type: 'boolean', default: false },
  },
});
const publishable = [...suites.map(({ name }) => name), 'all'];
const names = [...publishable, 'plots', 'ci'];
if (!names.includes(flags.suite)) throw new Error(`there is no suite "${flags.suite}": ${names.join(', ')}`);
if (flags.publish && !publishable.includes(flags.suite))
  throw new Error(`--publish does not apply to "${flags.suite}": expected ${publishable.join(', ')}`);

const selected = flags.suite === 'all' ? suites : suites.filter(({ name }) => flags.suite === name);
const only = flags.only.split(',').filter((part) => part !== '');
const scale = Number(flags.scale ?? (flags.quick ? 0.1 : 1));
const runs = Number(flags.runs ?? (flags.quick ? 1 : defaultLimits.runs));
const secondsMax = flags.runs !== undefined || flags.quick ? 0 : defaultLimits.secondsMax * scale;
const out = resultsDirectory({
  suite: flags.suite,
  publish: flags.publish,
  runs,
  scale,
  isModified: describeOrigin().isModified,
  out: flags.out,
});

mkdirSync(flags.folder, { recursive: true });
refuseMemoryFolder(flags.folder);
const folder = mkdtempSync(join(flags.folder, 'fleetmq-bench-'));
// Leave no processes or files behind, even after an interruption.
process.once('exit', () => {
  endChildren();
  rmSync(folder, { recursive: true, force: true });
});
// A signal may arrive twice (scripts/run.mjs). Without a handler, the second would kill this process before its
// children.
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(130));
const { update, 'server-node-options': serverNodeOptions } = flags;
const options: SuiteOptions = { folder, runs, secondsMax, scale, out, only, update, serverNodeOptions };
if (flags.suite === 'ci') await checkRatios(options);
else if (flags.suite === 'plots') writePages();
else await measure();

async function measure(): Promise<void> {
  const known = selected.flatMap(({ cases, extraCases = [] }) => [...cases, ...extraCases]).map(({ name }) => name);
  for (const name of only)
    if (!known.includes(name)) throw new Error(`no case is named "${name}": ${known.join(', ')}`);
  const failed: string[] = [];
  for (const suite of selected) failed.push(...(await runSuite(suite, options)));
  say(`the results are in ${out}`);
  if (out === publishedResults && obstaclesToPublishing(loadReports(out)).length === 0) writePages();
  if (failed.length === 0) return;
  say(`to repeat the cases that failed, pass --only ${failed.join(',')}`);
  process.exitCode = 1;
}

/** Pages for results that are not published go into their directory. */
function writePages(): void {
  const reports = loadReports(out);
  const obstacles = out === publishedResults ? obstaclesToPublishing(reports) : [];
  if (obstacles.length > 0) throw new Error(`run --suite NAME --publish first: ${obstacles.join('; ')}`);
  for (const [page, text] of Object.entries(generatePages(reports))) {
    const path = join(out === publishedResults ? '.' : out, page);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
    say(`written: ${path}`);
  }
}
