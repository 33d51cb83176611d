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

const forwarding = `for await (const record of client.consumer({ topic: 't', value: codec.json<{ n: number }>() })) {
  record.value = { n: 1 };
  await client.producer({ value: codec.json<{ n: number }>() }).send({ ...record, topic: 'u' });
  await client.producer().send([{ ...record, topic: 'u', value: 'v' }]);
}`;

test('a type error names the mistaken key, and a forwarded record causes none', async (t) => {
  const folder = mkdtempSync(join(root, 'test/node_modules/.type-errors-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const head = "import { type Client, codec } from '@fleetmq/client';\ndeclare const client: Client;\n";
  writeFileSync(join(folder, 'program.mts'), head + [...Object.values(mistakes), forwarding].join(';\n'));
  const options =
    '--ignoreConfig --noEmit --strict --skipLibCheck --allowImportingTsExtensions --module nodenext --target esnext';
  const { output } = await runTool('tsc', [...options.split(' '), 'program.mts'], { folder });
  const named = [...output.matchAll(/'(\w+)' does not exist in type/g)].map(([, key]) => key);
  assert.deepEqual(named, Object.keys(mistakes), output);
  assert.equal(output.match(/^program\.mts.*error/gm).length, named.length, output);
});
