/** The compiler's error for a mistaken option names that option, also where a method has several overloads. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { root, runTool } from '../../scripts/tools.ts';

const mistakes = {
  maxBites: "client.consumer({ group: 'g', topic: 't', commit: 'each', maxBites: 1 })",
  groupId: "client.consumer({ groupId: 'g', topic: 't' })",
  fromBeginning: "client.consumer({ group: 'g', topics: /t/, fromBeginning: true })",
  wehre: "client.query({ topic: 't', select: ['key'], wehre: 'true' })",
  kye: "client.producer().send([{ topic: 't', value: 'v', kye: 'k' }])",
  header: "client.producer().send('t', 'v', { header: {} })",
};

test('a type error names the mistaken key', async (t) => {
  const folder = mkdtempSync(join(root, 'test/node_modules/.type-errors-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const head = "import type { Client } from '@fleetmq/client';\ndeclare const client: Client;\n";
  writeFileSync(join(folder, 'program.mts'), head + Object.values(mistakes).join(';\n'));
  const options =
    '--ignoreConfig --noEmit --strict --skipLibCheck --allowImportingTsExtensions --module nodenext --target esnext';
  const { output } = await runTool('tsc', [...options.split(' '), 'program.mts'], { folder });
  const named = [...output.matchAll(/'(\w+)' does not exist in type/g)].map(([, key]) => key);
  assert.deepEqual(named, Object.keys(mistakes), output);
});
