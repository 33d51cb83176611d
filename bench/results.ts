/** The results of every suite: one JSON file each, with every round of every case and where it was measured. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Comparison } from './apps/app-case.ts';
import type { Origin } from './machine.ts';
import type { Pass } from './warm-up.ts';

/** A row of figures from one round, without a ratio. */
export interface Measurement {
  readonly title: string;
  readonly unit: string;
  /** By column. */
  readonly values: Readonly<Record<string, number>>;
  /** Whether rounds may end while this row's intervals are still wide. */
  readonly isSecondary?: boolean;
  /** Only the JSON results keep these. */
  readonly details?: object;
}

export type Row = Comparison | Measurement;

export interface Rounds {
  /** A row is identified by its title. Some rows have more rounds than others. */
  readonly rounds: readonly (readonly Row[])[];
  readonly jvmWarmUp?: readonly Pass[];
  /** The versions of other systems. */
  readonly versions?: Readonly<Record<string, string>>;
}

export interface CaseReport extends Rounds, Origin {
  readonly at: string;
  readonly scale: number;
  readonly seconds: number;
  /** The median time of a synced write of 1 KiB, just before the case. */
  readonly syncMs: number;
}

/** By the name of the case. */
export type SuiteReport = Readonly<Record<string, CaseReport>>;

export function loadReport(directory: string, suite: string): SuiteReport {
  const file = join(directory, `${suite}.json`);
  return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as SuiteReport) : {};
}

export function saveReport(directory: string, suite: string, report: SuiteReport): void {
  const rounded = (_: string, value: unknown): unknown =>
    typeof value === 'number' ? Number(value.toPrecision(6)) : value;
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, `${suite}.json`), `${JSON.stringify(report, rounded, 2)}\n`);
}

/** Returns each row's samples from all rounds. */
export function samplesOf({ rounds }: Rounds): (readonly [Row, ...Row[]])[] {
  return [...Map.groupBy(rounds.flat(), ({ title }) => title).values()] as [Row, ...Row[]][];
}

export function valuesIn(samples: readonly Row[], column: string): number[] {
  return samples.flatMap((row) => ('values' in row ? (row.values[column] ?? []) : []));
}

/** Divides one column by another, round by round. */
export function ratiosBetween(samples: readonly Row[], column: string, baseline: string): number[] {
  const baselines = valuesIn(samples, baseline);
  return valuesIn(samples, column).map((value, round) => value / (baselines[round] as number));
}

/** Returns a ratio for each pair of slices, or else for each round. */
export function ratiosOfPairs(pairs: readonly Comparison[]): number[] {
  return pairs.flatMap(
    ({ value, baseline, slices }) =>
      slices?.value.map((each, index) => each / (slices.baseline[index] as number)) ?? value / baseline,
  );
}

/** Returns the paired ratios of a row's first column to each of the others. */
export function ratiosIn(samples: readonly [Row, ...Row[]]): number[][] {
  const [first] = samples;
  if (!('values' in first)) return [ratiosOfPairs(samples as readonly Comparison[])];
  const [own = '', ...others] = Object.keys(first.values);
  return others.map((other) => ratiosBetween(samples, own, other));
}
