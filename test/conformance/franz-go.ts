/** Builds and runs franz-go's own tests, unmodified. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { SuiteContext } from './suite.ts';
import { cached, type RunOptions, run, tryRun } from './tools.ts';

export const version = '1.22.6';

export async function buildTests(): Promise<string> {
  const directory = await cached(`franz-go-${version}`, async (cwd) => {
    const module = await run('go', ['mod', 'download', '-json', `github.com/twmb/franz-go@v${version}`], { cwd });
    const args = ['test', '-c', '-vet=off', '-o', join(cwd, 'kgo.test'), './pkg/kgo'];
    await run('go', args, { cwd: JSON.parse(module).Dir });
  });
  return join(directory, 'kgo.test');
}

/** Runs one test and counts its cases. Tests must be named, because some of the others dial addresses of their own. */
export async function runTest(
  { directory, check }: SuiteContext,
  test: 'TestGroupETL' | 'TestTxnEtl',
  options: RunOptions & { readonly env: { readonly KGO_SEEDS: string } },
): Promise<void> {
  const args = ['-test.v', `-test.run=^${test}$`, '-test.timeout=5m'];
  const { stdout, stderr, failure } = await tryRun(await buildTests(), args, options);
  writeFileSync(join(directory, `${test}.log`), stdout + stderr);
  const cases = [...stdout.matchAll(/^ +--- (PASS|FAIL|SKIP): (\S+)/gm)];
  for (const [, result, name] of cases) {
    await check(name, () => assert.ok(result === 'PASS', `${result}: see ${test}.log`));
  }
  // The test's producer reports its failures outside the cases, and a timeout reports no case at all.
  if (failure !== undefined || cases.length === 0) {
    await check(test, () => assert.fail(`${failure ?? 'no case ran'}\n${stdout.slice(-4_000)}`));
  }
}
