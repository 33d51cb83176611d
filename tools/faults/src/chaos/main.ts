/**
 * Runs real processes under faults and checks what clients observed (docs/internals/fault-testing.md):
 *
 *   npm run chaos -- [--scenario controllers|fleet|groups] [--minutes N] [--seed S] [--controllers 3|5]
 *                    [--transactions] [--out FOLDER] [--faults kind,...]
 *
 * Every scenario except groups needs network namespaces, and so root on Linux. `npm run chaos -- --check FILE` checks a
 * saved controller history. The exit code is 0 for a pass, 1 for a finding, and 2 for a missing requirement or an
 * invalid flag.
 */
import * as fs from 'node:fs';
import * as os from 'node:os';
import * as path from 'node:path';
import { readArguments } from '../arguments.ts';
import { operationsOf, parseEvents } from '../check/history.ts';
import { formatSummary as formatTrial } from '../trial/report.ts';
import { type FaultKind, faultKinds } from './faults.ts';
import { type FleetFaultKind, fleetFaultKinds } from './fleet/faults.ts';
import { missingFleetRequirement } from './fleet/requirements.ts';
import { runFleetChaos } from './fleet/run.ts';
import { type MemberFaultKind, memberFaultKinds } from './groups/faults.ts';
import { formatGroupSummary } from './groups/report.ts';
import { runGroupChaos } from './groups/run.ts';
import { judgeHistory } from './judge.ts';
import { formatSummary, formatVerdicts } from './report.ts';
import { missingRequirement } from './requirements.ts';
import { runChaos } from './run.ts';

/** Runs are limited because their history is checked in memory. */
const minutesMax = 60;

/** The fault names of each scenario. */
const faultsOf: Readonly<Record<string, readonly string[]>> = {
  controllers: faultKinds,
  fleet: fleetFaultKinds,
  groups: memberFaultKinds,
};

process.exitCode = await main();

async function main(): Promise<number> {
  const flags = readFlags();
  if (flags.check !== undefined) return checkAgain(flags.check);
  const plan = planOf(flags);
  const refusal = typeof plan === 'string' ? plan : await plan.missing();
  if (typeof plan === 'string' || refusal !== undefined) {
    print(`chaos: ${refusal}`);
    return 2;
  }
  print(`seed ${flags.seed}; history and summary go to ${outOf(flags)}`);
  const { isGood, lines } = await plan.run();
  for (const line of lines) print(line);
  return isGood ? 0 : 1;
}

function checkAgain(file: string): number {
  const verdicts = judgeHistory(operationsOf(parseEvents(fs.readFileSync(file, 'utf8'))));
  for (const line of formatVerdicts(verdicts)) print(line);
  return verdicts.every(({ isGood }) => isGood) ? 0 : 1;
}

function readFlags() {
  const { values } = readArguments('chaos', {
    options: {
      check: { type: 'string' },
      scenario: { type: 'string', default: 'controllers' },
      minutes: { type: 'string', default: '2' },
      seed: { type: 'string', default: String(Date.now() % 1_000_000) },
      controllers: { type: 'string', default: '3' },
      transactions: { type: 'boolean', default: false },
      out: { type: 'string' },
      faults: { type: 'string' },
    },
  });
  return values;
}

type Flags = ReturnType<typeof readFlags>;

interface Plan {
  readonly missing: () => Promise<string | undefined>;
  readonly run: () => Promise<{ readonly isGood: boolean; readonly lines: readonly string[] }>;
}

/** Returns an error message if the flags are invalid. */
function planOf(flags: Flags): Plan | string {
  const { scenario } = flags;
  const seed = Number(flags.seed);
  const minutes = Number(flags.minutes);
  const controllers = Number(flags.controllers);
  const faults = flags.faults?.split(',');
  const known = faultsOf[scenario];
  if (known === undefined) return `unknown scenario ${scenario}: expected one of ${Object.keys(faultsOf).join(', ')}`;
  const unknown = faults?.find((kind) => !known.includes(kind));
  if (controllers !== 3 && (controllers !== 5 || scenario !== 'controllers')) {
    return `--controllers is ${flags.controllers}, expected ${scenario === 'controllers' ? '3 or 5' : 3}`;
  }
  if (flags.transactions && scenario !== 'groups') return '--transactions requires --scenario groups';
  if (!(minutes > 0 && minutes <= minutesMax)) {
    return `--minutes is ${flags.minutes}, expected a number up to ${minutesMax}`;
  }
  if (!Number.isInteger(seed)) return `--seed is ${flags.seed}, expected a whole number`;
  if (unknown !== undefined) return `unknown fault ${unknown}: expected one of ${known.join(', ')}`;
  const common = { seed, minutes, print, out: outOf(flags), signal: interrupted() };
  if (scenario === 'fleet') {
    const options = { ...common, ...(faults !== undefined && { faults: faults as FleetFaultKind[] }) };
    const run = async () => {
      const summary = await runFleetChaos(options);
      return { isGood: summary.isGood, lines: formatTrial(summary) };
    };
    return { missing: missingFleetRequirement, run };
  }
  if (scenario === 'groups') {
    const options = { ...common, ...(faults !== undefined && { faults: faults as MemberFaultKind[] }) };
    const run = async () => {
      const summary = await runGroupChaos({ ...options, isTransactional: flags.transactions });
      return { isGood: summary.isGood, lines: formatGroupSummary(summary) };
    };
    return { missing: async () => undefined, run };
  }
  const options = { ...common, controllers, ...(faults !== undefined && { faults: faults as FaultKind[] }) };
  const run = async () => {
    const summary = await runChaos(options);
    return { isGood: summary.isGood, lines: formatSummary(summary) };
  };
  return { missing: missingRequirement, run };
}

function outOf({ out, seed }: Flags): string {
  return path.resolve(out ?? path.join(os.tmpdir(), `fleetmq-chaos-${seed}`));
}

/** The first signal ends the run gracefully. The second kills the process, and the reaper cleans up. */
function interrupted(): AbortSignal {
  const controller = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => controller.abort());
  return controller.signal;
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}
