/** `npm run conformance [-- SUITE ...]` runs outside Kafka and RPC clients and their tests against FleetMQ. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { parseArgs } from 'node:util';
import { startTestFleet } from '@fleetmq/testkit';
import type { Suite, SuiteContext } from './suite.ts';

async function runSuite(name: string, suite: Suite, options: SuiteContext['options']) {
  const counts = { passed: 0, failed: 0, skipped: 0 };
  const directory = mkdtempSync(join(tmpdir(), `fleetmq-${name}-`));
  const clusters = new AsyncDisposableStack();
  const fail = (test: string, error: unknown) => {
    counts.failed++;
    console.log(`  FAILED   ${test}\n${String(error).replace(/^/gm, '    | ')}`);
  };
  const context: SuiteContext = {
    directory,
    options,
    async startCluster(fleetOptions = {}) {
      const dataFolder = mkdtempSync(join(directory, 'cluster-'));
      const fleet = clusters.use(await startTestFleet({ controllers: 1, brokers: 1, dataFolder, ...fleetOptions }));
      return { fleet, address: new URL(fleet.url).host };
    },
    async check(test, body) {
      try {
        await body();
        counts.passed++;
        console.log(`  passed   ${test}`);
      } catch (error) {
        fail(test, error);
      }
    },
    countPassed(count, description) {
      counts.passed += count;
      console.log(`  passed   ${count} ${description}`);
    },
    skip(test, reason) {
      counts.skipped++;
      console.log(`  left out ${test}: ${reason}`);
    },
  };
  const startedAt = Date.now();
  console.log(`${name}: ${suite.client}`);
  await suite.run(context).catch((error) => fail(name, error));
  if (counts.passed + counts.failed === 0) fail(name, 'the suite ran no test');
  await clusters.disposeAsync();
  console.log(`  ${name} took ${Math.round((Date.now() - startedAt) / 1000)} s`);
  if (counts.failed === 0) rmSync(directory, { recursive: true });
  else console.log(`  its data and logs are in ${directory}`);
  return counts;
}

const known = readdirSync(new URL('suites', import.meta.url))
  .filter((file) => file.endsWith('.ts'))
  .map((file) => basename(file, '.ts'));

function readArguments() {
  try {
    const { positionals, values } = parseArgs({
      allowPositionals: true,
      options: { seed: { type: 'string' }, minutes: { type: 'string' } },
    });
    const unknown = positionals.find((name) => !known.includes(name));
    if (unknown !== undefined) throw new Error(`unknown suite "${unknown}"`);
    const numbers = Object.entries(values).map(([name, value]) => {
      if (!/^\d+$/.test(value)) throw new Error(`invalid --${name} "${value}": expected a whole number`);
      return [name, Number(value)];
    });
    return { selected: positionals.length > 0 ? positionals : known, options: Object.fromEntries(numbers) };
  } catch (error) {
    console.error(
      `${error.message}\nusage: npm run conformance -- [${known.join(' | ')}] ... [--seed N] [--minutes N]`,
    );
    process.exit(2);
  }
}

const { selected, options } = readArguments();
const table = ['| Client | What runs | Result |', '|---|---|---|'];
const total = { passed: 0, failed: 0 };
for (const name of selected) {
  const { suite }: { suite: Suite } = await import(`./suites/${name}.ts`);
  const { passed, failed, skipped } = await runSuite(name, suite, options);
  const result = [`${passed} passed`, failed > 0 && `${failed} failed`, skipped > 0 && `${skipped} left out`];
  table.push(`| ${suite.client} | ${suite.covers} | ${result.filter(Boolean).join(', ')} |`);
  total.passed += passed;
  total.failed += failed;
}
console.log(`\n${table.join('\n')}\n\n${total.passed} passed, ${total.failed} failed`);
process.exitCode = total.failed > 0 ? 1 : 0;
