/** Sums up the coverage and failures of a series of seeds, as text for people or JSON for programs. */
import { Counts } from './counts.ts';
import { exitCodes, type Failure } from './failure.ts';
import type { SeedDone, SeedTask } from './tasks.ts';

export interface FailedSeed extends Failure {
  readonly scenario: string;
  readonly seed: number;
  readonly traceHash: string;
  /** The command that runs this seed again. */
  readonly replay: string;
}

export class Report {
  readonly #counts = new Counts();
  readonly #startedMs = performance.now();
  readonly failures: FailedSeed[] = [];
  #seeds = 0;
  #virtualMs = 0;
  #events = 0;
  #processorMs = 0;

  /** Adds a seed's result, and returns its failure, if any. */
  add({ task, failure, traceHash, counts, virtualMs, events, processorMs }: SeedDone): FailedSeed | undefined {
    for (const [name, count] of counts) this.#counts.add(name, count);
    this.#seeds++;
    this.#virtualMs += virtualMs;
    this.#events += events;
    this.#processorMs += processorMs;
    if (failure === undefined) return undefined;
    const failed = { scenario: task.scenario, seed: task.seed, traceHash, replay: replayCommand(task), ...failure };
    this.failures.push(failed);
    return failed;
  }

  /** The exit code of the first failure, or 0. */
  get exitCode(): number {
    const first = this.failures[0];
    return first === undefined ? 0 : exitCodes[first.kind];
  }

  get progress(): string {
    const { seeds, seconds, seedsPerSecond } = this.#rates();
    return `${seeds} seeds in ${seconds.toFixed(0)} s, ${seedsPerSecond.toFixed(1)} seeds/s, ${this.failures.length} failed`;
  }

  /** Lists coverage, rates, failed seeds and totals. Failures come after the coverage, which fills several screens. */
  lines(): readonly string[] {
    const { seeds, seconds, seedsPerSecond } = this.#rates();
    const failed = this.failures.length;
    const secondsEach = (totalMs: number): number => totalMs / 1_000 / Math.max(1, seeds);
    return [
      ...this.#counts.entries().map(([name, count]) => `${name.padEnd(44)} ${count}`),
      `${seeds} seeds, ${this.#events} events, ${(this.#virtualMs / 1_000).toFixed(0)} virtual seconds in ` +
        `${seconds.toFixed(1)} s: ${seedsPerSecond.toFixed(1)} seeds/s, ` +
        `${secondsEach(this.#virtualMs).toFixed(1)} virtual seconds and ` +
        `${secondsEach(this.#processorMs).toFixed(2)} s of CPU time each`,
      ...this.failures.map(describeFailure),
      `simulation: ${seeds - failed} passed, ${failed} failed`,
    ];
  }

  toJSON(): object {
    return {
      ...this.#rates(),
      events: this.#events,
      virtualSeconds: this.#virtualMs / 1_000,
      processorSeconds: this.#processorMs / 1_000,
      counts: Object.fromEntries(this.#counts.entries()),
      failures: this.failures,
    };
  }

  #rates(): { readonly seeds: number; readonly seconds: number; readonly seedsPerSecond: number } {
    const seconds = (performance.now() - this.#startedMs) / 1_000;
    return { seeds: this.#seeds, seconds, seedsPerSecond: this.#seeds / seconds };
  }
}

export function describeFailure({ seed, kind, name, text, atMs, traceHash, replay }: FailedSeed): string {
  return (
    `seed ${seed}: ${kind} at ${atMs.toFixed(3)} ms: ${name}\n  ${text}\n` + `  trace ${traceHash}; replay: ${replay}`
  );
}

function replayCommand({ scenario, seed, twice, faultsMs }: SeedTask): string {
  const options = `${twice ? ' --twice' : ''}${faultsMs === undefined ? '' : ` --faults-ms ${faultsMs}`}`;
  return `npm run sim -- --scenario ${scenario} --seeds 1 --from ${seed}${options} --trace`;
}
