/**
 * Records how long each test file takes, so that whoever exceeds the time budget can see what to speed up or move. The durations of
 * the pre-release files are also committed, because a run with a deadline needs them in a fresh clone.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { FileResult } from './test-file.ts';
import { formatSeconds, root } from './tools.ts';

type Duration = Pick<FileResult, 'file' | 'tookMs' | 'cpuMs'>;
type SecondsByFile = Readonly<Record<string, number>>;

export const durationsPath: string = join('dist', 'test-durations.json');
export const committedPath: string = join('scripts', 'test-durations.json');
const slowestShown = 10;
/** This is longer than most files take, so a new file starts early, and is unlikely to be stopped at the deadline. */
const unknownSeconds = 60;

export function readCommittedSeconds(): SecondsByFile {
  return JSON.parse(readFileSync(join(root, committedPath), 'utf8'));
}

export function expectedMsOf(file: string, committed: SecondsByFile): number {
  return 1_000 * (committed[file] ?? unknownSeconds);
}

/** Returns an entry for each of `files` that has a duration. A measured one replaces the committed one. */
export function updateSeconds(
  files: readonly string[],
  committed: SecondsByFile,
  measured: Readonly<Record<string, Pick<Duration, 'tookMs'>>>,
): SecondsByFile {
  const updated: Record<string, number> = {};
  for (const file of files) {
    const tookMs = measured[file]?.tookMs;
    const seconds = tookMs === undefined ? committed[file] : Math.ceil(tookMs / 1_000);
    if (seconds !== undefined) updated[file] = seconds;
  }
  return updated;
}

/** Updates the entries of these files, and keeps those of other runs. */
export function recordDurations(results: readonly Duration[], path: string = join(root, durationsPath)): void {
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
