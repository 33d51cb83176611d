/** Counters that several processes increment add up exactly while the leaders of their partitions are killed (P27). */
import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { test } from 'node:test';
import { codec } from '@fleetmq/client';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet } from '@fleetmq/testkit';

const kills = Number(process.env['FLEETMQ_KILL_ROUNDS'] ?? 3);
const patiently = { retryErrors: true };

test('P27: racing counters add up exactly while leaders are killed', async (t) => {
  await using fleet = await startTestFleet({ controllers: 1, brokers: 3 });
  const { client } = fleet;
  const config = { 'cleanup.policy': 'compact' };
  await client.admin.topics.create('counters', { partitions: 2, replicationFactor: 3, config });
  const partitions = async () => (await client.admin.topics.describe('counters')).topic.partitions;

  const results = { a: [], b: [], c: [], d: [] };
  const racers = [{ url: fleet.url }, { brokers: fleet.brokers }, { brokers: fleet.brokers }].map((options) => {
    const child = fork(new URL('./testing/counter.ts', import.meta.url), [JSON.stringify(options)], { execArgv: [] });
    t.after(() => child.kill('SIGKILL'));
    const racer = { child, closed: once(child, 'close'), counts: { a: 0, b: 0, c: 0, d: 0 } };
    child.on('message', ([key, value]) => {
      results[key].push(value);
      racer.counts[key]++;
    });
    return racer;
  });
  const progress = async () => {
    const before = racers.map(({ counts }) => ({ ...counts }));
    const hasMoved = ({ counts }, index) => Object.keys(counts).every((key) => counts[key] >= before[index][key] + 3);
    await waitFor('every process increments every counter', () => racers.every(hasMoved), patiently);
  };

  await progress();
  for (let round = 0; round < kills; round++) {
    const { leaderId } = (await partitions())[round % 2];
    await fleet.processes.kill('broker', leaderId);
    await progress();
    await fleet.processes.restart('broker', leaderId);
    const isInSync = async () => (await partitions()).every(({ inSyncReplicas }) => inSyncReplicas.length === 3);
    await waitFor('all replicas are in sync', isInSync, patiently);
    await progress();
  }
  for (const { child } of racers) child.send('stop');
  for (const { closed } of racers) assert.deepEqual(await closed, [0, null]);

  await using table = await client.table('counters', { value: codec.json() });
  for (const [key, values] of Object.entries(results)) {
    const expected = Array.from({ length: table.get(key) }, (_, index) => index + 1);
    assert.deepEqual(
      values.toSorted((a, b) => a - b),
      expected,
      `the increments of ${key}`,
    );
  }
  t.diagnostic(`increments by process: ${JSON.stringify(racers.map(({ counts }) => counts))}`);
});
