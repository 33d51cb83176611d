/**
 * `npm run sim -- [--scenario controllers | fleet] [--seeds N] [--from S | --fresh] [options]`: runs seeds S to S+N-1 of a scenario and
 * prints what they covered. `--fresh` takes seeds that depend on the time. `--twice` runs each seed two times and compares the
 * traces. `--faults-ms T` is the length of the phase with faults, in virtual ms. `--trace` prints every event.
 * `--mutants [name,...]` plants each bug of the scenario in turn and runs seeds until it is caught, without `--from` first the one that
 * is known to do so; exit code 1 if one is not.
 * `--journal FILE` notes each seed there, and leaves out those that it has as passed: the same command goes on where it was stopped.
 * `--workers N` uses N threads. `--seconds T` begins no further seed after that time. `--keep-going` does not stop at the first
 * failure. `-o json` prints one JSON value instead of lines. The exit code says what was found first: 10 crash, 11 safety, 12
 * liveness, 13 a seed in which nothing happened; 2 for arguments that are none.
 */
import { readArguments } from '@fleetmq/testkit/harness';
import { currentCommit, Journal } from './journal.ts';
import { performAll } from './pool.ts';
import { describeFailure, Report } from './report.ts';
import { type Scenario, scenarioOf, scenarios } from './scenarios.ts';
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
    journal: { type: 'string' },
    output: { type: 'string', short: 'o', default: 'text' },
  },
  allowPositionals: true,
});

/** More seeds than that a planted bug may not take. */
const mutantSeedsMax = 2_000;
/** Between two lines about progress, where nobody watches a terminal. */
const progressEveryMs = 30_000;

// Errors are part of every run, and their stacks cost more than all that is compared; a replay has them.
if (!values.trace) Error.stackTraceLimit = 0;

const isJson = values.output === 'json';
const workers = values.trace ? 1 : wholeNumber('workers', 1);
const untilMs = Date.now() + wholeNumber('seconds', 1) * 1_000;
const seeds = wholeNumber('seeds', 1);
const faultsMs = values['faults-ms'] === undefined ? undefined : wholeNumber('faults-ms', 0);
const givenFrom = values.from === undefined ? undefined : wholeNumber('from', 0);
const chosenFrom = values.fresh ? Date.now() % 1_000_000_000 : givenFrom;
const from = chosenFrom ?? 1;

const scenario = scenarioOf(values.scenario);
if (scenario === undefined) {
  refuse(`there is no scenario ${values.scenario}, but ${scenarios.map(({ name }) => name).join(' and ')}`);
} else if (values.mutants) {
  process.exitCode = (await catchMutants(scenario)) ? 0 : 1;
} else {
  process.exitCode = await runSeeds();
}

async function runSeeds(): Promise<number> {
  const report = new Report();
  const journal = openJournal();
  if (values.fresh && !isJson) print(`fresh seeds, from ${from} on`);
  const isTerminal = process.stderr.isTTY === true;
  const showProgress = (): void => {
    process.stderr.write(isTerminal ? `\r${report.progress} ` : `${report.progress}\n`);
  };
  const progress = setInterval(showProgress, isTerminal ? 1_000 : progressEveryMs);
  await performAll(seedTasks(journal, report), {
    workers,
    print: values.trace ? print : undefined,
    onDone: (done) => {
      journal?.append(done as SeedDone);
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

function openJournal(): Journal | undefined {
  try {
    return values.journal === undefined ? undefined : new Journal(values.journal, currentCommit());
  } catch (error) {
    return refuse((error as Error).message);
  }
}

/** Those that are still to be run; the others go from the journal into the report. */
function* seedTasks(journal: Journal | undefined, report: Report): Generator<SeedTask> {
  for (let seed = from; seed < from + seeds && Date.now() < untilMs; seed++) {
    const task: SeedTask = { kind: 'seed', scenario: values.scenario, seed, twice: values.twice, faultsMs };
    const earlier = journal?.passed(task);
    if (earlier === undefined) yield task;
    else report.addEarlier(earlier);
  }
}

/** True when all are caught. */
async function catchMutants({ name: scenario, mutants }: Scenario): Promise<boolean> {
  const names = positionals.flatMap((text) => text.split(','));
  const unknown = names.filter((name) => !mutants.some((mutant) => mutant.name === name));
  if (unknown.length > 0) refuse(`there is no mutant ${unknown.join(', ')}`);
  const chosen = mutants.filter(({ name }) => names.length === 0 || names.includes(name));
  const tasks = chosen.map(({ name, seed = 1 }): MutantTask => {
    const first = chosenFrom === undefined ? seed : from;
    return { kind: 'mutant', scenario, name, from: first, seedsMax: mutantSeedsMax, untilMs };
  });
  const results: MutantDone[] = [];
  await performAll(tasks, {
    workers,
    onDone: (done) => {
      results.push(done as MutantDone);
      if (!isJson) print(describeMutant(done as MutantDone));
      return true;
    },
  });
  const missed = results.filter(({ failure }) => failure === undefined);
  const summary = `planted bugs: ${results.length - missed.length} passed, ${missed.length} failed`;
  if (isJson) print(JSON.stringify(results.map(({ task, ...rest }) => ({ name: task.name, ...rest }))));
  else print([...missed.map(describeMutant), summary].join('\n'));
  return missed.length === 0;
}

function describeMutant({ task, seed, failure, seconds }: MutantDone): string {
  const tried = seed === undefined ? '' : `${seed - task.from + 1} seeds`;
  const verdict = failure === undefined ? 'NOT CAUGHT' : `${failure.kind}: ${failure.name}`;
  const line = `${task.name.padEnd(30)} ${tried.padStart(10)} ${seconds.toFixed(0).padStart(5)} s  ${verdict}`;
  return values.trace && failure !== undefined ? `${line}\n  seed ${seed}: ${failure.text}` : line;
}

/** The value of a flag. Anything else than a number would run no seed, and pass. */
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
