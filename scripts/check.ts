/**
 * `npm run check`: everything that can be judged without running the product. Formatting, lint and architecture (Biome),
 * types, the contract (lint, and compatibility with every image in proto/baseline), generated code, unused code (knip).
 * All checks run, whatever fails; then come the output of those that failed and a table. Exit code 1 if any failed.
 * `npm run check -- contract` runs only the checks whose name starts with `contract`.
 */
import { existsSync, globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { baselines, checkCompatibility } from './contract.ts';
import { importRules, importRulesPath } from './import-rules.ts';
import { referencePages } from './reference/pages.ts';
import { serviceConfig, serviceConfigPath } from './service-config.ts';
import { formatSeconds, refuse, root, runTool, type ToolResult } from './tools.ts';
import { versionedFiles } from './version.ts';

interface Check {
  readonly name: string;
  readonly run: () => Promise<ToolResult>;
}

const allChecks: readonly Check[] = [
  { name: 'format, lint, fence', run: () => runTool('biome', ['ci', '--colors=off', '--max-diagnostics=60', '.']) },
  { name: 'types', run: () => runTool('tsc', ['-b']) },
  { name: 'contract: lint', run: () => runTool('buf', ['lint']) },
  ...baselines.map((baseline) => ({
    name: `contract: ${baseline}`,
    run: () => checkCompatibility(baseline),
  })),
  { name: 'contract: baseline', run: requireBaseline },
  { name: 'generated code', run: compareGenerated },
  { name: 'reference pages', run: compareReferencePages },
  { name: 'service config', run: compareServiceConfig },
  { name: 'import rules', run: compareImportRules },
  { name: 'version', run: compareVersion },
  { name: 'unused code', run: () => runTool('knip', ['--treat-config-hints-as-errors']) },
];

const prefix = process.argv.slice(2).join(' ');
const checks = allChecks.filter(({ name }) => name.startsWith(prefix));
if (checks.length === 0) {
  refuse('check', `no check starts with "${prefix}"; the checks are:\n${allChecks.map(({ name }) => name).join('\n')}`);
}

let failed = 0;
const table: string[] = [];
for (const check of checks) {
  const result = await check.run();
  const passed = result.code === 0;
  if (!passed) {
    failed++;
    process.stdout.write(`\n== ${check.name}\n${result.output.trimEnd()}\n\n`);
  }
  table.push(`${check.name.padEnd(24)} ${passed ? 'passed' : 'FAILED'} ${formatSeconds(result.tookMs).padStart(8)}`);
}
process.stdout.write(`${table.join('\n')}\nchecks: ${checks.length - failed} passed, ${failed} failed\n`);
process.exitCode = failed === 0 ? 0 : 1;

/** Compatibility is promised against images; without one, the check above would pass by not being there. */
async function requireBaseline(): Promise<ToolResult> {
  const missing = baselines.includes('design') ? '' : 'proto/baseline/design.binpb is missing';
  return { code: missing === '' ? 0 : 1, output: missing, tookMs: 0 };
}

function has(path: string, text: string): boolean {
  return existsSync(path) && readFileSync(path, 'utf8') === text;
}

async function compareReferencePages(): Promise<ToolResult> {
  const startMs = performance.now();
  const advice: string[] = [];
  for (const [path, render] of Object.entries(referencePages)) {
    if (!has(join(root, path), await render())) advice.push(`run \`npm run generate\` and commit ${path}`);
  }
  return { code: advice.length === 0 ? 0 : 1, output: advice.join('\n'), tookMs: performance.now() - startMs };
}

async function compareServiceConfig(): Promise<ToolResult> {
  const output =
    'edit the method table instead of proto/grpc-service-config.json, run `npm run generate` and commit both';
  return { code: has(serviceConfigPath, serviceConfig()) ? 0 : 1, output, tookMs: 0 };
}

async function compareImportRules(): Promise<ToolResult> {
  const output = 'edit the rules in scripts/import-rules.ts, run `npm run generate` and commit biome/import-rules.json';
  return { code: has(importRulesPath, importRules()) ? 0 : 1, output, tookMs: 0 };
}

async function compareVersion(): Promise<ToolResult> {
  const stale = Object.entries(versionedFiles()).filter(
    ([path, text]) => readFileSync(join(root, path), 'utf8') !== text,
  );
  const output = stale.map(([path]) => `run \`npm run generate\` and commit ${path}`).join('\n');
  return { code: stale.length === 0 ? 0 : 1, output, tookMs: 0 };
}

/** Generates into a scratch folder and compares with gen/, file by file. */
async function compareGenerated(): Promise<ToolResult> {
  const scratch = mkdtempSync(join(tmpdir(), 'fleetmq-generated-'));
  try {
    const result = await runTool('buf', ['generate', '--output', scratch]);
    if (result.code !== 0) return result;
    const differing = differingFiles(join(scratch, 'gen'), join(root, 'gen'));
    const advice = 'run `npm run generate` and commit gen/. Differing files:\n';
    return differing.length === 0 ? result : { ...result, code: 1, output: advice + differing.join('\n') };
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

function differingFiles(fresh: string, committed: string): readonly string[] {
  const generatedFiles = '{es,fields}/**/*.ts';
  const freshFiles = globSync(generatedFiles, { cwd: fresh });
  const committedFiles = globSync(generatedFiles, { cwd: committed });
  const all = [...new Set([...freshFiles, ...committedFiles])].sort();
  return all.filter((file) => {
    if (!freshFiles.includes(file) || !committedFiles.includes(file)) return true;
    return !readFileSync(join(fresh, file)).equals(readFileSync(join(committed, file)));
  });
}
