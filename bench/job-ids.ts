/**
 * Completes 20 million jobs with UUIDs on one server, checks that it still has their IDs, and compares its rate with that of a server that
 * has few. Start both with the same memory limit, and run `node scripts/run.mjs bench/job-ids.ts URL BASELINE_URL [COUNT]`.
 */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, connect } from '@fleetmq/client/node';

const [url = '', baselineUrl = '', count = '20000000'] = process.argv.slice(2);
const name = 'payments';
const batchJobs = 1_000;
const backlogMax = 20_000;
const stepJobs = 1_000_000;
const roundJobs = 100_000;
const roundCount = 5;
const samples: string[] = [];

async function open(address: string): Promise<Client> {
  const client = await connect({ url: address, timeoutMs: 180_000 });
  await client.admin.queues.create(name, { ifNotExists: true });
  return client;
}

/** Returns the jobs per second, from the first `add` until the last handler. */
async function run(client: Client, jobCount: number, onId: (id: string) => unknown = () => undefined): Promise<number> {
  const queue = client.queue(name);
  const startMs = performance.now();
  let doneCount = 0;
  await using _worker = queue.work(() => void doneCount++, { concurrency: batchJobs });
  for (let added = 0; added < jobCount; added += batchJobs) {
    const jobs = Array.from({ length: batchJobs }, () => ({ value: 'charge', jobId: randomUUID() }));
    await queue.addMany(jobs);
    onId(jobs[added % 7]?.jobId as string);
    while (added - doneCount > backlogMax) await sleep(5);
  }
  while (doneCount < jobCount) await sleep(5);
  return (1_000 * jobCount) / (performance.now() - startMs);
}

await using client = await open(url);
for (let done = 0; done < Number(count); done += stepJobs) {
  const rate = await run(client, stepJobs, (id) => samples.push(id));
  console.log({ ids: done + stepJobs, jobsPerSecond: Math.round(rate) });
}
const { keptIdsMs } = await client.admin.queues.describe(name);
const again = samples.map((jobId) => ({ value: 'again', jobId }));
let duplicateCount = 0;
for (let first = 0; first < again.length; first += batchJobs) {
  const receipts = await client.queue(name).addMany(again.slice(first, first + batchJobs), { checkDuplicate: true });
  duplicateCount += receipts.filter(({ isDuplicate }) => isDuplicate).length;
}
console.log({ sampledIds: samples.length, recognized: duplicateCount, keptIdsMs });
assert.equal(duplicateCount, samples.length);

await using baseline = await open(baselineUrl);
await run(baseline, roundJobs);
for (let round = 0; round < roundCount; round++) {
  const rate = await run(client, roundJobs);
  const baselineRate = await run(baseline, roundJobs);
  console.log({
    jobsPerSecond: Math.round(rate),
    baseline: Math.round(baselineRate),
    ratio: (rate / baselineRate).toFixed(2),
  });
}
