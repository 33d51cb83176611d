/**
 * The `rush` event: every heavy use at once, until the queues alone hold as much as the memory limit, and then through a restart.
 * Each use must keep making progress, and the queues must lose nothing.
 */
import assert from 'node:assert/strict';
import { type Client, codec } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { print } from '../../scripts/tools.ts';
import { bulkTopic, feedTopic, type Progress, resultIdOf, round, tenants } from './app/rush-plan.ts';
import { startProgram } from './application.ts';
import type { Site } from './site/site.ts';

const mebibyte = 2 ** 20;
const roundBytes = 32 * mebibyte;
/** A machine's disk would not hold the load for a higher limit. */
const scaleBytesMax = 512 * mebibyte;

export async function rush(site: Site, restart: () => Promise<void>): Promise<void> {
  await using client = await site.connect();
  for (const name of [bulkTopic, feedTopic]) await client.admin.topics.create(name, { partitions: 4 });
  await Promise.all(
    tenants.map((name) => client.admin.queues.create(name, { partitions: 1, keepResultsMs: 86_400_000 })),
  );

  const scaleBytes = Math.min(site.limitBytes, scaleBytesMax);
  const load = startProgram('rush-load', { visitorCount: scaleBytes / (4 * mebibyte) });
  let counts = { rounds: 0, writtenBytes: 0, replayedBytes: 0, shown: 0 };
  load.child.on('message', (progress: Progress) => {
    counts = { ...progress, rounds: Math.min(...progress.rounds) };
  });
  const advance = async () => {
    const before = counts;
    const stalled = () => Object.keys(counts).filter((name) => counts[name] === before[name]);
    await waitFor(
      () => `the rush has more ${stalled()} than ${JSON.stringify(before)}`,
      () => stalled().length === 0,
    );
  };

  await waitFor('the feeds are open and the bulk writes begin', () => counts.writtenBytes > 0);
  while (counts.rounds < scaleBytes / roundBytes) await advance();
  await restart();
  // The first report may still count work from before the restart.
  await advance();
  await advance();
  for (const name of tenants) await checkQueue(client, name, counts.rounds - 1);
  await load.stop('SIGKILL');
  print(`The rush has reached ${JSON.stringify(counts)}`);
  for (const name of [...tenants, bulkTopic, feedTopic]) await client.admin.topics.delete(name);
}

async function checkQueue(client: Client, name: string, rounds: number): Promise<void> {
  const { delayed, dead } = await client.admin.queues.describe(name);
  assert.ok(delayed >= rounds * round.delayed, `${name} has ${delayed} delayed jobs after ${rounds} rounds`);
  assert.ok(dead >= round.dead, `${name} has ${dead} dead jobs after ${rounds} rounds`);
  const oldest = await client.queue(name, { value: codec.string }).result(resultIdOf(0, 0));
  assert.equal(oldest.length, round.resultLength, `the oldest result of ${name}`);
}
