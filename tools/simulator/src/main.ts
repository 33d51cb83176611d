/**
 * `npm run sim -- [--scenario controllers|fleet|secured|kafka|backup|queues|tables|backends|stubs|tiering|health|rooms|servers|all] [--seeds N] [--from S | --fresh]` runs seeds S to S+N-1 of a scenario and
 * prints what they covered. `all` runs every scenario in one process, which loads and compiles the code only once.
 *
 * - `--fresh` takes the first seed from the clock.
 * - `--twice` runs each seed twice and compares the traces.
 * - `--faults-ms T` sets the length of the fault phase, in virtual milliseconds.
 * - `--trace` prints every event.
 * - `--mutants [name,...]` applies each mutant in turn and runs seeds until the failure that it names occurs. Without
 *   `--from`, the search starts at the mutant's own seed. The exit code is 1 if a mutant survives `--seeds` seeds.
 * - `--workers N` uses N threads, `--seconds T` starts no seed after that time, and `--keep-going` continues after a failure.
 * - `-o json` prints one JSON value instead of text.
 *
 * For long runs, transparent huge pages, mimalloc and `node --single-threaded-gc --heap-growing-percent=150` reduce the time
 * per seed.
 *
 * The exit code names the first failure: 10 crash, 11 safety, 12 liveness, 13 a seed that exercised nothing. It is 2 for
 * invalid arguments.
 */
import { readArguments } from '@fleetmq/faults/harness';
import { describeMutant } from './mutants/describe.ts';
import { performAll } from './pool.ts';
import { describeFailure, Report } from './report.ts';
import { type Scenario, scenarios } from './scenarios.ts';
import type { MutantDone, MutantTask, SeedDone, SeedTask } from './tasks.ts';

const { values, positionals } = readArguments('sim', {
  options: {
    scenario: { type: 'string', default: 'controllers' },
    seeds: { type: 'string', default: '100' },
    from: { type: 'string' },
    fresh: { type: 'boolean', default: false },
    trace: { type: 'boolean', default: false },
    twice: { type: 'boolean', default: false },
    mutants: { type: 'boolean', default: false },
    'faults-ms': { type: 'string' },
    seconds: { type: 'string', default: '86400' },
    workers: { type: 'string', default: '1' },
    'keep-going': { type: 'boolean', default: false },
    output: { type: 'string', short: 'o', default: 'text' },
  },
  allowPositionals: true,
});

/** The interval between progress lines when stderr is not a terminal. */
const progressEveryMs = 30_000;

// Every run creates many errors, and capturing their stacks costs more than all the checks. A replay with --trace keeps
// them.
if (!values.trace) Error.stackTraceLimit = 0;

const isJson = values.output === 'json';
const workers = values.trace ? 1 : wholeNumber('workers', 1);
const untilMs = Date.now() + wholeNumber('seconds', 1) * 1_000;
const seeds = wholeNumber('seeds', 1);
const faultsMs = values['faults-ms'] === undefined ? undefined : wholeNumber('faults-ms', 0);
const givenFrom = values.from === undefined ? undefined : wholeNumber('from', 0);
const chosenFrom = values.fresh ? Date.now() % 1_000_000_000 : givenFrom;
const from = chosenFrom ?? 1;

const chosenScenarios = scenarios.filter(({ name }) => values.scenario === name || values.scenario === 'all');
if (chosenScenarios.length === 0) {
  const expected = scenarios.map(({ name }) => name).join(', ');
  refuse(`unknown scenario "${values.scenario}": expected all, or one of ${expected}`);
} else if (values.mutants) {
  process.exitCode = (await catchMutants()) ? 0 : 1;
} else {
  process.exitCode = await runSeeds();
}

async function runSeeds(): Promise<number> {
  const report = new Report();
  if (values.fresh && !isJson) print(`fresh seeds, starting at ${from}`);
  const isTerminal = process.stderr.isTTY === true;
  const showProgress = (): void => {
    process.stderr.write(isTerminal ? `\r${report.progress} ` : `${report.progress}\n`);
  };
  const progress = setInterval(showProgress, isTerminal ? 1_000 : progressEveryMs);
  await performAll(seedTasks(), {
    workers,
    print: values.trace ? print : undefined,
    onDone: (done) => {
      const failed = report.add(done as SeedDone);
      if (failed === undefined) return true;
      if (!isJson) print(describeFailure(failed));
      return values['keep-going'];
    },
  });
  clearInterval(progress);
  if (isTerminal) process.stderr.write('\n');
  if (isJson) print(JSON.stringify({ scenario: values.scenario, from, ...report.toJSON() }));
  else for (const line of report.lines()) print(line);
  return report.exitCode;
}

function* seedTasks(): Generator<SeedTask> {
  for (let seed = from; seed < from + seeds && Date.now() < untilMs; seed++) {
    for (const { name: scenario } of chosenScenarios) {
      yield { kind: 'seed', scenario, seed, twice: values.twice, faultsMs };
    }
  }
}

/** Returns true if all mutants are caught. */
async function catchMutants(): Promise<boolean> {
  const names = positionals.flatMap((text) => text.split(','));
  const known = chosenScenarios.flatMap(mutantTasks);
  const unknown = names.filter((name) => !known.some((task) => task.name === name));
  if (unknown.length > 0) refuse(`unknown mutant ${unknown.join(', ')}`);
  const tasks = known.filter(({ name }) => names.length === 0 || names.includes(name));
  const results: MutantDone[] = [];
  await performAll(tasks, {
    workers,
    onDone: (done) => {
      results.push(done as MutantDone);
      if (!isJson) print(describeMutant(done as MutantDone, values.trace));
      return true;
    },
  });
  const missed = results.filter(({ caught }) => caught === undefined);
  const summary = `mutants: ${results.length - missed.length} passed, ${missed.length} failed`;
  if (isJson) print(JSON.stringify(results.map(({ task, ...rest }) => ({ name: task.name, ...rest }))));
  else print([...missed.map((each) => describeMutant(each, false)), summary].join('\n'));
  return missed.length === 0;
}

function mutantTasks({ name: scenario, mutants }: Scenario): MutantTask[] {
  return mutants.map(({ name, seed = 1 }) => {
    return { kind: 'mutant', scenario, name, from: chosenFrom ?? seed, seedsMax: seeds, untilMs };
  });
}

/** Parses a numeric flag. An unchecked typo would run no seeds and pass. */
function wholeNumber(flag: 'seeds' | 'from' | 'faults-ms' | 'seconds' | 'workers', least: number): number {
  const text = values[flag] ?? '';
  if (/^\d{1,15}$/.test(text) && Number(text) >= least) return Number(text);
  return refuse(`--${flag} takes a whole number of ${least} or more, not "${text}"`);
}

function refuse(reason: string): never {
  process.stderr.write(`sim: ${reason}\n`);
  process.exit(2);
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}
