/**
 * Decides whether proto/ is compatible with an image in proto/baseline. buf.yaml can make an exception only for all baselines
 * and a whole file, so this applies buf's strictest rules without it. An exception here covers one change of one field against
 * one baseline. One for a released baseline also needs an entry in buf.yaml, and an upgrade step in the changelog.
 */
import { globSync } from 'node:fs';
import { basename } from 'node:path';
import { root, runTool, type ToolResult } from './tools.ts';

/** A line of `buf breaking --error-format json`. A deleted file has no path. */
interface Finding {
  readonly path?: string;
  readonly start_line?: number;
  readonly type: string;
  readonly message: string;
}

/** The names of the images, such as `0.9.0` and `design`. */
export const baselines: readonly string[] = globSync('proto/baseline/*.binpb', { cwd: root })
  .map((path) => basename(path, '.binpb'))
  .sort();

/** An absent value is a tombstone, so a record's key and value have explicit presence. The wire format is the same. */
const tombstones: readonly Finding[] = [
  gainedPresence('common/types', 'Record', 1, 'key'),
  gainedPresence('common/types', 'Record', 2, 'value'),
];

/** The zero values of these fields are unsafe, so since 0.10.0 an absent field means something else. The design lacks the later ones. */
const designDefaults: readonly Finding[] = [
  gainedPresence('client/producer', 'ProduceRequest', 5, 'acks'),
  gainedPresence('client/producer', 'ProduceBatchRequest', 4, 'acks'),
  gainedPresence('client/consumer', 'FetchRequest', 8, 'isolation_level'),
];
const releasedDefaults: readonly Finding[] = [
  ...designDefaults,
  gainedPresence('client/producer', 'ProduceRequest', 12, 'base_sequence'),
  gainedPresence('client/consumer', 'FetchBatchRequest', 9, 'isolation_level'),
  gainedPresence('client/consumer', 'SubscribeRequest', 5, 'isolation_level'),
  gainedPresence('client/consumer', 'ListOffsetsRequest', 4, 'isolation_level'),
];

const exceptions: Readonly<Record<string, readonly Finding[]>> = {
  design: [...tombstones, ...designDefaults],
  '0.9.0': releasedDefaults,
};

/** The exit code with which buf reports findings. Any other failure means that it has not compared anything. */
const findingsCode = 100;

const strictConfig = JSON.stringify({ version: 'v2', modules: [{ path: 'proto' }], breaking: { use: ['FILE'] } });

/** `folder` holds proto/. */
export async function checkCompatibility(baseline: string, folder: string = root): Promise<ToolResult> {
  const flags = ['--config', strictConfig, '--against', `proto/baseline/${baseline}.binpb`, '--error-format', 'json'];
  const result = await runTool('buf', ['breaking', ...flags], { folder });
  if (result.code !== 0 && result.code !== findingsCode) return result;
  const lines = result.output.split('\n').filter((line) => line.startsWith('{'));
  const findings = lines.map((line): Finding => JSON.parse(line));
  if (result.code === findingsCode && findings.length === 0) return result;
  const problems = problemsOf(findings, exceptions[baseline] ?? []);
  return { ...result, code: problems.length === 0 ? 0 : 1, output: problems.join('\n') };
}

function problemsOf(findings: readonly Finding[], allowed: readonly Finding[]): string[] {
  const breaks = findings.filter((finding) => !allowed.some((exception) => isSame(finding, exception)));
  const stale = allowed.filter((exception) => !findings.some((finding) => isSame(finding, exception)));
  return [
    ...breaks.map(({ path = 'proto', start_line = 1, type, message }) => `${path}:${start_line}: ${type}: ${message}`),
    ...stale.map(({ message }) => `scripts/contract.ts has an exception that buf no longer reports: ${message}`),
  ];
}

/** buf names the field only in its message. On Windows, its paths have backslashes. */
function isSame(finding: Finding, exception: Finding): boolean {
  const path = finding.path?.replaceAll('\\', '/');
  return path === exception.path && finding.type === exception.type && finding.message === exception.message;
}

function gainedPresence(file: string, message: string, fieldNumber: number, name: string): Finding {
  const change = 'from "optional with implicit presence" to "optional with explicit presence"';
  return {
    path: `proto/${file}.proto`,
    type: 'FIELD_SAME_CARDINALITY',
    message: `Field "${fieldNumber}" with name "${name}" on message "${message}" changed cardinality ${change}.`,
  };
}
