/**
 * Runs cases against their targets. All targets of a stage stay up throughout it. Each round runs every case once, in
 * order (A, B, C, A, B, C ...), so that drift affects them equally. An uncounted first round warms up the servers,
 * calibrates the record count for the desired run length, and finds each endpoint's fastest writer and reader.
 *
 * An unavailable target is skipped with a reason, and a failed case is reported. The other cases continue.
 */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { BenchCase } from './bench-case.ts';
import type { DriverSpec } from './client/driver.ts';
import { fastestDrivers, type TrialRun } from './fastest-drivers.ts';
import { type RunDrivers, type RunFigures, type RunSize, runCase } from './run.ts';
import { say } from './say.ts';
import { NotAvailable, type StartTarget, type Target } from './targets/target.ts';

export interface Stage {
  readonly targets: Readonly<Record<string, StartTarget>>;
  readonly cases: readonly BenchCase[];
}

export interface MatrixOptions {
  readonly folder: string;
  readonly runs: number;
  /** Multiplies the length of a run. At 1, a run writes for about 1.5 s, or measures latency for 6 s. */
  readonly scale: number;
  /** If false, calibration is skipped, so run lengths are guessed and less comparable. */
  readonly calibrates: boolean;
  /** Called after each round. Returning true ends the stage early. */
  readonly isEnough?: (results: readonly CaseResult[]) => boolean;
}

export interface CaseResult {
  readonly bench: BenchCase;
  /** Undefined if the case was skipped or failed before the version was known. */
  readonly version: string | undefined;
  readonly durability: string | undefined;
  /** The client that wrote, and the one that read. */
  readonly driver: DriverSpec['kind'] | undefined;
  readonly reader: DriverSpec['kind'] | undefined;
  /** The number of records per run. */
  readonly count: number;
  readonly runs: readonly RunFigures[];
  /** Why some or all figures are missing. */
  readonly problem: { readonly kind: 'skipped' | 'failed'; readonly reason: string } | undefined;
}

const produceSeconds = 1.5;
/** The length of timed runs at scale 1, and their minimum length. */
const runSeconds = { throughput: [0, 0], latency: [6, 2], calls: [4, 2], keyed: [2, 0.5] } as const;
/** The length of a run that chooses a client. */
const trialSeconds = 0.5;
/** Bytes and records of the longest run at scale 1. */
const bytesMax = 800e6;
const countMax = 4_000_000;
/** The shortest run has `countMin` records or, if they are large, `bytesMin` bytes. */
const countMin = 2_000;
const bytesMin = 16e6;

export async function runStage(stage: Stage, options: MatrixOptions): Promise<CaseResult[]> {
  await using stack = new AsyncDisposableStack();
  const targets = new Map<string, Target | NotAvailable>();
  for (const name of new Set(stage.cases.map(({ target }) => target))) {
    targets.set(name, await startTarget(name, stage.targets[name] as StartTarget, options.folder, stack));
  }
  const trials = stage.cases.map((bench) => new Trial(bench, targets.get(bench.target) as Target | NotAvailable));
  say('warm-up');
  for (const trial of trials) await trial.prepare(options);
  for (let round = 1; round <= options.runs; round++) {
    say(`round ${round} of ${options.runs}`);
    for (const trial of trials) await trial.run();
    if (options.isEnough?.(trials.map((trial) => trial.result())) === true) break;
  }
  return trials.map((trial) => trial.result());
}

async function startTarget(
  name: string,
  start: StartTarget,
  folder: string,
  stack: AsyncDisposableStack,
): Promise<Target | NotAvailable> {
  const own = join(folder, name);
  await mkdir(own, { recursive: true });
  say(`starting ${name}`);
  try {
    return stack.use(await start(own));
  } catch (error) {
    if (!(error instanceof NotAvailable)) throw error;
    say(`${name} is skipped: ${error.message}`);
    return error;
  }
}

/** The record limits of the runs that choose a client, and the number of turns that each client gets. */
interface TrialBounds {
  readonly least: number;
  readonly most: number;
  readonly turns: number;
}

/** A case in progress, with its chosen clients, run size and results. */
class Trial {
  readonly #bench: BenchCase;
  readonly #target: Target | undefined;
  readonly #runs: RunFigures[] = [];
  #drivers: Required<RunDrivers> | undefined;
  #size: RunSize = { count: 0, warmUp: 0, seconds: 0 };
  #problem: CaseResult['problem'];

  constructor(bench: BenchCase, target: Target | NotAvailable) {
    this.#bench = bench;
    if (target instanceof NotAvailable) this.#problem = { kind: 'skipped', reason: target.message };
    else this.#target = target;
  }

  /** Chooses the clients, and how long a run is. */
  async prepare({ scale, calibrates }: MatrixOptions): Promise<void> {
    const { measure, entrance, workload } = this.#bench;
    const most = Math.ceil(Math.min(countMax, bytesMax / workload.size) * scale);
    const least = Math.ceil(Math.min(countMin, bytesMin / workload.size));
    const drivers = this.#target?.entrances[entrance]?.drivers ?? [];
    if (this.#target !== undefined && drivers.length === 0) {
      this.#problem = { kind: 'skipped', reason: `the target has no entrance ${entrance} here` };
    }
    let count = most;
    const findsCount = calibrates && measure.kind === 'throughput';
    if (drivers.length > 1 || findsCount) {
      const turns = findsCount ? 2 : 1;
      const perSecond = await this.#findFastest(drivers, { least, most, turns });
      count = Math.min(most, perSecond * produceSeconds * scale);
    } else {
      const [only] = drivers;
      this.#drivers = only && { writer: only, reader: only };
    }
    count = Math.ceil(Math.max(least, count));
    const [fullSeconds, secondsMin] = runSeconds[measure.kind];
    const seconds = Math.max(secondsMin, fullSeconds * scale);
    // Warm up with half as many records, so that compiled code and memory use resemble a long-running program's.
    this.#size = { count, warmUp: Math.min(count, Math.max(least, Math.ceil(count / 2))), seconds };
  }

  /**
   * Returns the fastest client's produce rate, or 0 if the case does not measure one. A short first turn on cold
   * servers sizes a second, warm one, because an underestimated rate would make the runs too short.
   */
  async #findFastest(drivers: readonly DriverSpec[], { least, most, turns }: TrialBounds): Promise<number> {
    const rates = new Map<DriverSpec, number>();
    const runs: TrialRun[] = [];
    for (const driver of Array.from({ length: turns }, () => drivers).flat()) {
      const known = rates.get(driver);
      const wanted = known === undefined ? most / 100 : Math.min(known * trialSeconds, most / 10);
      const count = Math.ceil(Math.max(least, wanted));
      const warmUp = known === undefined ? 0 : Math.ceil(Math.max(least, count / 2));
      await this.#attempt(async (target) => {
        const figures = await runCase(
          this.#bench,
          target,
          { writer: driver },
          { count, warmUp, seconds: trialSeconds },
        );
        rates.set(driver, figures.phases.produce?.perSecond ?? 0);
        runs.push({ driver, figures });
      });
    }
    this.#drivers = fastestDrivers(runs);
    if (this.#drivers !== undefined) this.#problem = undefined;
    return Math.max(0, ...runs.map(({ figures }) => figures.phases.produce?.perSecond ?? 0));
  }

  async run(): Promise<void> {
    const drivers = this.#drivers;
    if (drivers === undefined || this.#problem !== undefined) return;
    await this.#attempt(async (target) => {
      this.#runs.push(await runCase(this.#bench, target, drivers, this.#size));
    });
  }

  result(): CaseResult {
    const { measure, entrance } = this.#bench;
    return {
      bench: this.#bench,
      version: this.#target?.version,
      durability: this.#target?.entrances[entrance]?.durability,
      driver: this.#drivers?.writer.kind,
      reader: this.#drivers?.reader.kind,
      count: measure.kind === 'throughput' ? this.#size.count : 0,
      runs: this.#runs,
      problem: this.#problem,
    };
  }

  async #attempt(work: (target: Target) => Promise<void>): Promise<void> {
    if (this.#target === undefined) return;
    const startMs = performance.now();
    try {
      await work(this.#target);
      say(`  ${this.#bench.name}: ${((performance.now() - startMs) / 1000).toFixed(1)} s`);
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      say(`  ${this.#bench.name} has failed: ${reason}`);
      this.#problem = { kind: 'failed', reason: reason.split('\n', 1)[0] ?? '' };
    }
  }
}
