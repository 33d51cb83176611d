import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { plainWorkload } from '../workload.ts';
import { batchPerTurn, KeyedCallers, recordsToCover } from './keyed.ts';

const job = { topics: ['a', 'b'], workload: { ...plainWorkload, partitions: 12 }, callers: 8, clients: 4 };

function driverOf(send) {
  let clients = 0;
  return {
    async openSender() {
      const client = clients++;
      return { send: (topic, key) => send(client, topic, key), async [Symbol.asyncDispose]() {} };
    },
  };
}

test('a burst counts acknowledged records, uses every client and partition, and has one record in flight per caller', async () => {
  const [clients, partitions] = [new Set(), new Set()];
  let [inFlight, mostInFlight, acknowledged] = [0, 0, 0];
  const driver = driverOf(async (client, topic, { partition }) => {
    clients.add(client);
    partitions.add(`${topic}/${partition}`);
    mostInFlight = Math.max(mostInFlight, ++inFlight);
    await nextTurn();
    inFlight--;
    acknowledged++;
  });
  await using callers = await KeyedCallers.open(driver, job);
  assert.equal((await callers.run({ seconds: 0, records: recordsToCover(job) })).records, 288);
  assert.deepEqual([acknowledged, mostInFlight, clients.size, partitions.size], [288, 8, 4, 24]);
  assert.equal((await callers.run({ seconds: 0, records: 20 })).records, 20);
});

test('a failed record fails the burst', async () => {
  await using callers = await KeyedCallers.open(
    driverOf(() => Promise.reject(new Error('disk full'))),
    job,
  );
  await assert.rejects(callers.run({ seconds: 0, records: 10 }), /disk full/);
});

test('the items of one turn share a write and its result', async () => {
  const add = batchPerTurn(async (items) => items.join('+'));
  assert.deepEqual(await Promise.all([add(1), add(2)]), ['1+2', '1+2']);
  assert.equal(await add(3), '3');
});
