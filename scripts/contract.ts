/**
 * Decides whether proto/ is compatible with an image in proto/baseline. The rules are those of buf.yaml, which can make an
 * exception only for all baselines and a whole file. An exception here covers one change of one field against one baseline.
 * A released baseline must never get one, because users run plain `buf breaking` against it.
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

/** The names of the images, such as `0.6.0` and `design`. */
export const baselines: readonly string[] = globSync('proto/baseline/*.binpb', { cwd: root })
  .map((path) => basename(path, '.binpb'))
  .sort();

/** An absent value is a tombstone, so a record's key and value have explicit presence. The wire format is the same. */
const exceptions: Readonly<Record<string, readonly Finding[]>> = {
  design: [gainedPresence(1, 'key'), gainedPresence(2, 'value')],
};

/** The exit code with which buf reports findings. Any other failure means that it has not compared anything. */
const findingsCode = 100;

/** `folder` holds buf.yaml and proto/. */
export async function checkCompatibility(baseline: string, folder: string = root): Promise<ToolResult> {
  const flags = ['--against', `proto/baseline/${baseline}.binpb`, '--error-format', 'json'];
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

function gainedPresence(fieldNumber: number, name: string): Finding {
  const change = 'from "optional with implicit presence" to "optional with explicit presence"';
  return {
    path: 'proto/common/types.proto',
    type: 'FIELD_SAME_CARDINALITY',
    message: `Field "${fieldNumber}" with name "${name}" on message "Record" changed cardinality ${change}.`,
  };
}
