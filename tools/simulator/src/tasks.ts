/** Runs one seed or one mutant in this thread. Tasks and results are plain data, so they can cross threads. */
import type { Failure } from './failure.ts';
import type { CatchResult } from './mutants/catch.ts';
import type { RunResult } from './run-result.ts';
import { type Scenario, scenarioOf } from './scenarios.ts';

export interface SeedTask {
  readonly kind: 'seed';
  readonly scenario: string;
  readonly seed: number;
  /** Runs the seed twice and compares the traces. */
  readonly twice: boolean;
  /** The length of the fault phase. Defaults to the seed's value. */
  readonly faultsMs: number | undefined;
}

export interface MutantTask {
  readonly kind: 'mutant';
  readonly scenario: string;
  readonly name: string;
  readonly from: number;
  readonly seedsMax: number;
  /** The wall-clock time after which no seed starts. */
  readonly untilMs: number;
}

export type Task = SeedTask | MutantTask;

export interface SeedDone {
  readonly task: SeedTask;
  readonly traceHash: string;
  readonly failure: Failure | undefined;
  readonly counts: readonly (readonly [string, number])[];
  readonly virtualMs: number;
  readonly events: number;
  /** The thread's CPU time for one run of the seed. */
  readonly processorMs: number;
}

export interface MutantDone extends CatchResult {
  readonly task: MutantTask;
  readonly seconds: number;
}

export type Done = SeedDone | MutantDone;

/** `print` gets every event of a seed. */
export function perform(task: Task, print?: (line: string) => void): Promise<Done> {
  return task.kind === 'seed' ? runSeed(task, print) : runMutant(task);
}

async function runSeed(task: SeedTask, print: ((line: string) => void) | undefined): Promise<SeedDone> {
  const { seed, twice, faultsMs } = task;
  const scenario = requireScenario(task.scenario);
  const run = (): Promise<RunResult> => scenario.run({ seed, faultsMs, print });
  const before = process.threadCpuUsage();
  const { traceHash, failure, counts, virtualMs, events } = await run();
  const { user, system } = process.threadCpuUsage(before);
  const again = twice && failure === undefined ? (await run()).traceHash : traceHash;
  return {
    task,
    traceHash,
    failure: again === traceHash ? failure : unrepeatable(traceHash, again),
    counts: counts.entries(),
    virtualMs,
    events,
    processorMs: (user + system) / 1_000,
  };
}

function unrepeatable(first: string, second: string): Failure {
  return { kind: 'crash', name: 'a seed is repeatable', text: `trace ${first}, then ${second}`, atMs: 0 };
}

async function runMutant(task: MutantTask): Promise<MutantDone> {
  const scenario = requireScenario(task.scenario);
  const startedMs = performance.now();
  const result = await scenario.catchMutant(task.name, { ...task, hasTime: () => Date.now() < task.untilMs });
  return { task, ...result, seconds: (performance.now() - startedMs) / 1_000 };
}

function requireScenario(name: string): Scenario {
  const scenario = scenarioOf(name);
  if (scenario === undefined) throw new Error(`unknown scenario ${name}`);
  return scenario;
}
