/** Defines, saves and prints the results of a suite's parts. */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { formatTable, type Table } from '../page.ts';

export interface PartResult {
  /** Raw figures for later comparisons. */
  readonly figures: unknown;
  readonly tables: readonly Table[];
}

export interface PartReport extends PartResult {
  readonly at: string;
  readonly machine: string;
  readonly node: string;
  readonly runs: number;
  readonly scale: number;
  /** The load average before and after the part. */
  readonly load: readonly [number, number];
}

export type SuiteReport = Readonly<Record<string, PartReport>>;

/** Loads earlier results, so that running only some parts preserves the others. */
export async function loadReport(folder: string, suite: string): Promise<SuiteReport> {
  try {
    return JSON.parse(await readFile(join(folder, `${suite}.json`), 'utf8')) as SuiteReport;
  } catch {
    return {};
  }
}

export async function saveReport(folder: string, suite: string, report: SuiteReport): Promise<void> {
  await mkdir(folder, { recursive: true });
  await writeFile(join(folder, `${suite}.json`), `${JSON.stringify(report, undefined, 2)}\n`);
}

export function formatPart(name: string, part: PartReport): string {
  const [before, after] = part.load.map((load) => load.toFixed(1));
  const size = part.scale === 1 ? '' : `, scale ${part.scale}`;
  const head = `${part.at}: ${part.machine}, Node ${part.node}, ${part.runs} runs${size}, load ${before} before and ${after} after`;
  return [`## ${name}`, head, ...part.tables.map(formatTable)].join('\n\n');
}
