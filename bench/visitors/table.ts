/** Measures how much of a large table its broker sends when many pages each open a few keys. The index starts empty, so it has one round. */
import assert from 'node:assert/strict';
import { codec, connect } from '@fleetmq/client/node';
import { Semaphore } from '@fleetmq/shared';
import { sumMetric } from '../metrics.ts';
import { peakMb, totalCpuSeconds } from '../processes.ts';
import type { Rounds, Row } from '../results.ts';
import type { SuiteOptions } from '../suite.ts';
import { type SecuredServer, startSecuredServer, tokenFor } from './secured-server.ts';

const topic = 'table';
const partitionCount = 3;
const keysPerPage = 10;
const keysPerWrite = 1_000;
/** The distance from the client port to the broker's ops port. */
const opsPortOffset = 19;
const valueFor = (key: string): string => key.padEnd(100, '.');

export async function measureTable(options: SuiteOptions): Promise<Rounds> {
  const pages = Math.ceil(1_000 * options.scale);
  const keyCount = pages * keysPerWrite;
  await using server = await startSecuredServer(options, 'server');
  const { backend, node, url } = server;
  await backend.admin.topics.create(topic, { partitions: partitionCount, config: { 'cleanup.policy': 'compact' } });
  const producer = backend.producer({ compression: 'none' });
  for (let first = 0; first < keyCount; first += keysPerWrite) {
    const keys = Array.from({ length: keysPerWrite }, (_, index) => `key-${first + index}`);
    await producer.send(keys.map((key) => ({ topic, key, value: valueFor(key) })));
  }

  const beforeSeconds = totalCpuSeconds(node.processes);
  const permits = new Semaphore(50);
  const opened = Array.from({ length: pages }, (_, page) => {
    // A page has one key in each tenth of the log.
    const numbers = Array.from(
      { length: keysPerPage },
      (_, part) => (part * keyCount + page * keysPerWrite) / keysPerPage,
    );
    return permits.run(() =>
      openPage(
        server,
        `visitor-${page}`,
        numbers.map((number) => `key-${number}`),
      ),
    );
  });
  await Promise.all(opened);
  const pageMs = (1_000 * (totalCpuSeconds(node.processes) - beforeSeconds)) / pages;
  const megabytes = async (name: string) => (await sumMetric(Number(new URL(url).port) + opsPortOffset, name)) / 1e6;
  // The lookups' own reads are not counted, but their cost is in the CPU time.
  const indexed = await megabytes('fleetmq_broker_key_indexed_bytes_total');
  const value = indexed + (await megabytes('fleetmq_broker_bytes_out_total'));
  const baseline = await megabytes('fleetmq_broker_bytes_in_total');
  const rows: Row[] = [
    {
      title: 'Table: bytes indexed or fetched for all pages against bytes written',
      unit: 'MB',
      value,
      baseline,
      target: { atMost: 2 },
    },
    { title: 'Table: CPU time per page', unit: 'ms', values: { Measured: pageMs } },
    { title: 'Table: peak memory', unit: 'MB', values: { Measured: Math.max(...node.processes.map(peakMb)) } },
  ];
  return { rounds: [rows] };
}

async function openPage(server: SecuredServer, subject: string, onlyKeys: string[]): Promise<void> {
  const token = await tokenFor(server, subject, topic, onlyKeys);
  await using page = await connect({ url: server.url, tls: { ca: server.tls.ca }, auth: { token } });
  await using table = await page.table(topic, { onlyKeys, key: codec.string, value: codec.string });
  assert.deepEqual(new Map(table.entries()), new Map(onlyKeys.map((key) => [key, valueFor(key)])));
}
