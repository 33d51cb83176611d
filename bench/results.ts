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
  /** Only the JSON results keep these. */
  readonly details?: object;
}

export type Row = Comparison | Measurement;

export interface Rounds {
  /** Every round has the same rows in the same order. The first may have more after them. */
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
  const [first = [], ...others] = rounds;
  return first.map((row, index) => [row, ...others.flatMap((round) => round[index] ?? [])]);
}

export function valuesIn(samples: readonly Row[], column: string): number[] {
  return samples.flatMap((row) => ('values' in row ? (row.values[column] ?? []) : []));
}
