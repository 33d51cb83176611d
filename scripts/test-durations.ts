/** Records how long each test file takes, so that whoever exceeds a time budget can see what to speed up or move. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { FileResult } from './test-run.ts';
import { formatSeconds, root } from './tools.ts';

type Duration = Pick<FileResult, 'file' | 'tookMs' | 'cpuMs'>;

const durationsPath = join('dist', 'test-durations.json');
const slowestShown = 10;

/** Updates the entries of these files, and keeps those of other runs. */
export function recordDurations(results: readonly Duration[]): void {
  const path = join(root, durationsPath);
  const durations = existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')) : {};
  for (const { file, tookMs, cpuMs } of results) {
    durations[file] = { tookMs: Math.round(tookMs), cpuMs: Math.round(cpuMs) };
  }
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, `${JSON.stringify(durations, null, 2)}\n`);
}

/** Returns the lines of a table of the slowest files, or none if the run was too small to need it. */
export function formatSlowest(results: readonly Duration[]): string[] {
  if (results.length <= slowestShown) return [];
  const row = (name: string, took: string, cpu: string): string =>
    `${name.padEnd(64)} ${took.padStart(9)} ${cpu.padStart(9)}`;
  const slowest = results.toSorted((left, right) => right.tookMs - left.tookMs).slice(0, slowestShown);
  return [
    '',
    row(`The slowest files (all are in ${durationsPath})`, 'elapsed', 'CPU time'),
    ...slowest.map(({ file, tookMs, cpuMs }) => row(file, formatSeconds(tookMs), formatSeconds(cpuMs))),
    '',
  ];
}
