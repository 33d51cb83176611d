/** Runs a suite's parts in order, saving the results after each. Parts that do not run keep their earlier results. */
import { join } from 'node:path';
import { describeMachine, loadNow } from '../machine.ts';
import { say } from '../say.ts';
import type { SuiteOptions } from '../suite.ts';
import type { PartOptions } from './part.ts';
import { formatPart, loadReport, type PartReport, type PartResult, saveReport } from './report.ts';

export interface PartSuite {
  /** Names the results file, and the suite on the command line. */
  readonly name: string;
  readonly parts: Readonly<Record<string, (options: PartOptions) => Promise<PartResult>>>;
}

export async function runParts(suite: PartSuite, { folder, runs, scale, out, only }: SuiteOptions): Promise<void> {
  const { parts } = suite;
  for (const name of only) if (!(name in parts)) throw new Error(`there is no part "${name}" in this suite`);
  for (const [name, measure] of Object.entries(parts)) {
    if (only.length > 0 && !only.includes(name)) continue;
    say(`${name} ...`);
    const part = await reportOn({ runs, scale }, () => measure({ folder: join(folder, name), runs, scale }));
    process.stdout.write(`${formatPart(name, part)}\n\n`);
    const report = { ...(await loadReport(out, suite.name)), [name]: part };
    const sorted = Object.keys(parts).flatMap((each) => (report[each] === undefined ? [] : [[each, report[each]]]));
    await saveReport(out, suite.name, Object.fromEntries(sorted));
  }
}

/** Runs the measurement and adds a description of the machine to its result. */
export async function reportOn(
  size: Pick<PartReport, 'runs' | 'scale'>,
  measure: () => Promise<PartResult>,
): Promise<PartReport> {
  const before = loadNow();
  const result = await measure();
  return {
    at: new Date().toISOString(),
    machine: describeMachine(),
    node: process.version,
    ...size,
    load: [before, loadNow()],
    ...result,
  };
}
