/** The journal in a real broker that is killed before it has written its segments. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { codec } from '@fleetmq/client/node';
import { startTestFleet, type TestFleet } from '@fleetmq/testkit';

const topic = 'orders';
const values = Array.from({ length: 40 }, (_, i) => `order ${String(i).padStart(2, '0')}`);

async function killedAfterWrites(fleet: TestFleet) {
  const { topicId } = await fleet.client.admin.topics.create(topic, { partitions: 4 });
  await using producer = fleet.client.producer();
  for (const [i, value] of values.entries()) await producer.send({ topic, partition: i % 4, value });
  await fleet.processes.kill('broker', 1);
  const folder = join(fleet.processes.dataFolder, 'broker-1');
  const segment = join(folder, 'partitions', `${topicId}-0`, `${'0'.repeat(20)}.log`);
  assert.equal(statSync(segment).size, 0);
  return { journal: join(folder, 'journal'), segment };
}

async function readAll({ client }: TestFleet) {
  const consumer = client.consumer({ topic, from: 'earliest', until: 'end', value: codec.string });
  return (await Array.fromAsync(consumer, ({ value }) => value)).sort();
}

const start = () =>
  startTestFleet({ controllers: 1, brokers: 1, flags: { broker: ['--journal.checkpoint-ms=10min'] } });

test('a restart replays the journal, and a clean shutdown removes it', async () => {
  await using fleet = await start();
  const { journal, segment } = await killedAfterWrites(fleet);
  await fleet.processes.restart('broker', 1);
  assert.deepEqual(await readAll(fleet), values);

  await using producer = fleet.client.producer();
  await producer.send({ topic, partition: 0, value: 'the last one' });
  await fleet.processes.kill('broker', 1, 'SIGTERM');
  assert.equal(existsSync(journal), false);
  assert.ok(readFileSync(segment).includes('the last one'));
});

test('a broker refuses a corrupt journal, and starts once its advice is followed', async () => {
  await using fleet = await start();
  const { journal } = await killedAfterWrites(fleet);
  const bytes = readFileSync(join(journal, '0.journal'));
  bytes.write('?', bytes.indexOf('order 07'));
  writeFileSync(join(journal, '0.journal'), bytes);
  await assert.rejects(fleet.processes.restart('broker', 1), /the journal is corrupt: journal\/0.journal at byte \d+/);

  renameSync(journal, `${journal}.corrupt`);
  await fleet.processes.restart('broker', 1);
  await using producer = fleet.client.producer();
  await producer.send(topic, 'afterward');
  await fleet.client.admin.repairPartition({ topic, partition: 0 }, { unsafeLoseRecords: true });
  assert.deepEqual(await readAll(fleet), ['afterward']);
});
