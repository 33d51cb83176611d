/**
 * `npm run bench` measures the product on this machine, with real processes on a real disk. bench/README.md describes
 * the suites and the options.
 */

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { print, refuse } from '../scripts/tools.ts';
import { checkRatios } from './ci.ts';
import { type Command, readCommand, usage } from './command-line.ts';
import { publishedResults } from './destination.ts';
import { generatePages, loadReports, obstaclesToPublishing } from './docs-page.ts';
import { refuseMemoryFolder } from './machine.ts';
import { endChildren } from './processes.ts';
import { say } from './say.ts';
import { runSuite, type SuiteOptions } from './suite.ts';

const command = commandOrExit();
const { out } = command.options;
const folder = mkdtempSync(join(command.options.folder, 'fleetmq-bench-'));
// Leave no processes or files behind, even after an interruption.
process.once('exit', () => {
  endChildren();
  rmSync(folder, { recursive: true, force: true });
});
// A signal may arrive twice (from the terminal and from npm). Without a handler, the second would kill this process before its
// children.
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(130));
const options: SuiteOptions = { ...command.options, folder };
if (command.suite === 'ci') await checkRatios(options);
else if (command.suite === 'plots') writePages();
else await measure();

function commandOrExit(): Command {
  try {
    const command = readCommand(process.argv.slice(2));
    if (command === undefined) {
      print(usage);
      process.exit(0);
    }
    mkdirSync(command.options.folder, { recursive: true });
    refuseMemoryFolder(command.options.folder);
    return command;
  } catch (error) {
    return refuse('bench', `${(error as Error).message}\n${usage}`);
  }
}

async function measure(): Promise<void> {
  const failed: string[] = [];
  for (const suite of command.selected) failed.push(...(await runSuite(suite, options)));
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
