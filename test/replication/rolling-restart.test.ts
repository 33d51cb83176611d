/**
 * A rolling restart as docs/operating/upgrades.md has it: every process of the fleet is stopped with SIGTERM and started again, one after the
 * other, each once `fleetmq cluster health --nodes --exit-when-healthy` has ended. Clients of the library see no error at all; a caller without
 * retries of its own sees none that a repetition does not mend.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { type Client, connect } from '@fleetmq/client/node';
import { ProducerService } from '@fleetmq/gen/client/producer';
import { AcknowledgmentLevel } from '@fleetmq/gen/common/types';
import { createRpcPool } from '@fleetmq/rpc';
import { isDomainError } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet } from '@fleetmq/testkit';
import { audit, History, Load } from './testing/load.ts';

const topic = 'rolling';
const bareTopic = 'rolling-bare';
const partitions = 6;
const rate = 50;
const cli = fileURLToPath(new URL('../../apps/cli/src/main.ts', import.meta.url));
const order = [
  ...[1, 2, 3].map((id) => ['controller', id] as const),
  ...[1, 2, 3].map((id) => ['broker', id] as const),
  ['gateway', 1] as const,
];

test('clients see only retries during a rolling restart of every process', async (t) => {
  await using fleet = await startTestFleet({ controllers: 3, brokers: 3 });
  await using direct = await connect({ brokers: fleet.brokers });
  const { client } = fleet;
  await client.admin.topics.create(topic, { partitions, replicationFactor: 3 });
  await client.admin.topics.create(bareTopic, { partitions: 1, replicationFactor: 3 });
  const history = new History();
  await using one = new Load(client, { history, topic, partitions, name: 'gateway', rate });
  await using other = new Load(direct, { history, topic, partitions, name: 'direct', rate });
  const loads = [one, other];
  await waitFor('the first acknowledgments', () => loads.every((load) => load.isWritableSince(0)));
  await using readers = follow([client, direct]);
  await using bare = callWithoutRetries(fleet.url);

  for (const [role, id] of order) {
    const startedMs = performance.now();
    assert.equal((await fleet.processes.kill(role, id, 'SIGTERM')).code, 0, `${role} ${id} ends in order`);
    await fleet.processes.restart(role, id);
    const wait = ['cluster', 'health', '--nodes', '--exit-when-healthy', '--url', fleet.url];
    await promisify(execFile)(process.execPath, [cli, ...wait]);
    t.diagnostic(`${role} ${id}: ${(performance.now() - startedMs).toFixed(0)} ms`);
  }
  const overMs = performance.now();
  await waitFor('writes after all', () => loads.every((load) => load.isWritableSince(overMs)));
  await Promise.all(loads.map((load) => load.stop()));

  assert.deepEqual(
    loads.flatMap(({ failures }) => failures),
    [],
    'no send failed',
  );
  const report = await audit(client, topic, history);
  assert.deepEqual(report.findings, []);
  const acknowledged = report.counts.acknowledged;
  await waitFor('the readers to reach the end', () => readers.counts.every((count) => count === acknowledged));
  assert.deepEqual(readers.failures, [], 'no consumer failed');
  await bare.stop();
  t.diagnostic(
    `${bare.calls} calls without retries, of which failed ${JSON.stringify(Object.fromEntries(bare.codes))}`,
  );
  assert.deepEqual(bare.final, [], 'whoever has no retries may repeat each call that failed');
  assert.ok(bare.calls > 100);
});

interface Readers extends AsyncDisposable {
  /** Records that each has read. */
  readonly counts: readonly number[];
  readonly failures: readonly unknown[];
}

/** A consumer for each client, from the start of the topic on. */
function follow(clients: readonly Client[]): Readers {
  const ending = new AbortController();
  const { signal } = ending;
  const counts = clients.map(() => 0);
  const failures: unknown[] = [];
  const reading = clients.map(async (client, position) => {
    await using consumer = client.consumer({ topic, from: 'earliest', signal });
    try {
      for await (const _ of consumer) counts[position] = (counts[position] ?? 0) + 1;
    } catch (error) {
      if (!signal.aborted) failures.push(error);
    }
  });
  return {
    counts,
    failures,
    [Symbol.asyncDispose]: async () => {
      ending.abort();
      await Promise.all(reading);
    },
  };
}

interface BareCalls extends AsyncDisposable {
  readonly calls: number;
  /** How often each error came. */
  readonly codes: ReadonlyMap<string, number>;
  /** Errors that say that no repetition helps. */
  readonly final: readonly unknown[];
  stop(): Promise<void>;
}

/** One record at a time through the gateway, by the contract alone. */
function callWithoutRetries(url: string): BareCalls {
  const ending = new AbortController();
  const codes = new Map<string, number>();
  const final: unknown[] = [];
  const pool = createRpcPool();
  const request = {
    topicPartition: { topic: bareTopic, partition: 0 },
    records: [{ value: new Uint8Array(100) }],
    acks: AcknowledgmentLevel.ACK_ALL,
  };
  const result = { calls: 0, codes, final, stop, [Symbol.asyncDispose]: stop };
  const calling = run();
  return result;

  async function run(): Promise<void> {
    while (!ending.signal.aborted) {
      result.calls++;
      try {
        await pool.get(url).unary(ProducerService.method.produce, undefined, 10_000, undefined, request);
      } catch (error) {
        const code = isDomainError(error) ? error.code : String(error);
        codes.set(code, (codes.get(code) ?? 0) + 1);
        if (!isDomainError(error) || !error.retriable) final.push(error);
      }
      await delay(20);
    }
  }

  async function stop(): Promise<void> {
    ending.abort();
    await calling;
    await pool.close();
  }
}
