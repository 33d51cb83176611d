/** The compiler's error for a mistaken option or field names it, also where a method has several overloads. */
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
  itme: "orders.send('t', { itme: 'tea' })",
  itemm: "orders.send('t', { itemm: 'tea' }, { key: 'k' })",
  iten: "orders.send({ topic: 't', value: { iten: 'tea' } })",
  iitem: "orders.send([{ topic: 't', value: { iitem: 'tea' } }])",
  messages: "orders.send({ topic: 't', messages: [] })",
  ittem:
    "client.transactionalProducer({ transactionalId: 'i', value }).transaction((t) => t.send('t', { ittem: 'tea' }))",
  tiem: "client.queue('q', { value }).add({ tiem: 'tea' })",
  attemps: "client.queue('q', { value, attemps: 3 })",
  kee: "client.queue('q', { kee: codec.string })",
  ietm: "(await client.table('t', { value })).set('k', { ietm: 'tea' })",
  partitons: "client.admin.topics.create('t', { partitons: 3 })",
  stat: "client.admin.queues.jobs('q', { stat: 'dead' })",
  subjekt: "client.admin.erase('t', { subjekt: 'ann' })",
};

const head = `import { type Client, codec } from '@fleetmq/client';
declare const client: Client;
const value = codec.json<{ item: string }>();
const orders = client.producer({ value });
`;

const forwarding = `for await (const record of client.consumer({ topic: 't', value: codec.json<{ n: number }>() })) {
  record.value = { n: 1 };
  await client.producer({ value: codec.json<{ n: number }>() }).send({ ...record, topic: 'u' });
  await client.producer().send([{ ...record, topic: 'u', value: 'v' }]);
}`;

test('a type error names the mistaken key, and a forwarded record causes none', async (t) => {
  const folder = mkdtempSync(join(root, 'test/node_modules/.type-errors-'));
  t.after(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'program.mts'), head + [...Object.values(mistakes), forwarding].join(';\n'));
  const options =
    '--ignoreConfig --noEmit --strict --skipLibCheck --allowImportingTsExtensions --module nodenext --target esnext';
  const { output } = await runTool('tsc', [...options.split(' '), 'program.mts'], { folder });
  const named = [...output.matchAll(/'(\w+)' does not exist in type/g)].map(([, key]) => key);
  assert.deepEqual(named, Object.keys(mistakes), output);
  assert.equal(output.match(/^program\.mts.*error/gm).length, named.length, output);
});
