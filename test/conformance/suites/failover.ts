/**
 * Three clients with default timeouts write and read through three listed gateways, while each gateway in turn is killed and restarted.
 * A client's program writes record N to partition N % 12, and appends `acked|failed|read N TIME` to a file. Once `FILE.stop` exists,
 * it flushes and appends `sent COUNT TIME`.
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { codec } from '@fleetmq/client';
import { Metadata } from '@fleetmq/kafka/messages';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { extraGateway } from '../../kafka/testing/gateways.ts';
import { connectWire } from '../../kafka/testing/wire-client.ts';
import { classPathOf, jvmWait, runJava } from '../java/java.ts';
import type { Suite } from '../suite.ts';
import { pythonPackages, tryRun } from '../tools.ts';

const program = join(import.meta.dirname, '../programs/failover.py');
const clients = ['java', 'kafka-python', 'confluent-kafka'];
const partitions = 12;
/** Records that were in flight at a kill have arrived after this time, so later ones show a failover. */
const settleMs = 10_000;
const range = (length: number) => Array.from({ length }, (_, index) => index);

function eventsIn(file: string, kind: string) {
  const lines = readFileSync(file, 'utf8').matchAll(new RegExp(`^${kind} (\\d+) (\\d+)\n`, 'gm'));
  return [...lines].map(([, number, atMs]) => ({ number: Number(number), atMs: Number(atMs) }));
}

/** A kill stalls only some partitions, so progress is measured for each. */
function timesByPartition(file: string, kind: string): number[][] {
  const events = Map.groupBy(eventsIn(file, kind), ({ number }) => number % partitions);
  return range(partitions).map((partition) => events.get(partition)?.map(({ atMs }) => atMs) ?? []);
}

function longestPauseMs(file: string, kind: string, fromMs: number, toMs: number): number {
  const pauses = timesByPartition(file, kind).flatMap((all) => {
    const times = [fromMs, ...all.filter((atMs) => atMs > fromMs && atMs < toMs), toMs];
    return times.slice(1).map((atMs, index) => atMs - times[index]);
  });
  return Math.max(...pauses);
}

async function brokerCountAt(port: number): Promise<number> {
  using wire = await connectWire(`kafka://127.0.0.1:${port}`);
  return (await wire.call(Metadata, { topics: [] })).brokers.length;
}

export const suite: Suite = {
  client: 'Java client 3.9.2, kafka-python 3.0.13, confluent-kafka 2.17.0',
  covers: 'An idempotent producer and a group, while each of three listed gateways is killed and restarted',
  async run({ directory, startCluster, check }) {
    const python = join(await pythonPackages(['kafka-python==3.0.13', 'confluent-kafka==2.17.0']), 'venv/bin/python');
    await classPathOf('clients-3');
    // The cluster's own gateway has no Kafka listener. It serves the checks.
    const { fleet } = await startCluster({ flags: { gateway: ['--kafka.enabled=false'] } });
    await using stack = new AsyncDisposableStack();
    const gateways = await Promise.all([2, 3, 4].map((id) => extraGateway(fleet, stack, id)));
    const ports = gateways.map(({ listeners }) => listeners.client.port);
    const allListed = async () => (await Promise.all(ports.map(brokerCountAt))).every((count) => count === 3);
    await waitFor('three brokers', allListed, jvmWait);

    const fileOf = (name: string) => join(directory, `${name}.events`);
    for (const name of clients) {
      await fleet.client.admin.topics.create(name, { partitions });
      writeFileSync(fileOf(name), '');
      const args = [ports.map((port) => `127.0.0.1:${port}`).join(), name, `${partitions}`, fileOf(name)];
      const stop = new AbortController();
      const ended =
        name === 'java'
          ? runJava(directory, 'Failover', args, 'clients-3', { signal: stop.signal })
          : tryRun(python, [program, name, ...args], { signal: stop.signal });
      stack.defer(async () => {
        stop.abort();
        writeFileSync(join(directory, `${name}.log`), (await ended).stderr);
      });
    }
    const hasProgressed = (name: string, sinceMs: number) =>
      ['acked', 'read'].every((kind) => timesByPartition(fileOf(name), kind).every((all) => all.at(-1) > sinceMs));
    const progressAfter = (sinceMs: number) => () => clients.every((name) => hasProgressed(name, sinceMs));
    await waitFor('the first records', progressAfter(0), jvmWait);

    for (const [index, gateway] of gateways.entries()) {
      const killedAtMs = Date.now();
      gateway.signal('SIGKILL');
      // The gateway stays down meanwhile, so its restart cannot pass for a failover. The checks report a client that is stuck.
      await waitFor('progress', progressAfter(killedAtMs + settleMs), jvmWait).catch(() => undefined);
      const stuck = clients.filter((name) => !hasProgressed(name, killedAtMs + settleMs));
      await extraGateway(fleet, stack, gateway.id, '127.0.0.1', ports[index]);
      await waitFor('three brokers', allListed, jvmWait);
      const nowMs = Date.now();
      for (const name of clients) {
        const pauses = ['acked', 'read'].map((kind) => longestPauseMs(fileOf(name), kind, killedAtMs, nowMs));
        await check(
          `${name}, kill ${index + 1}: the producer paused for ${pauses[0]} ms, the consumer for ${pauses[1]} ms`,
          () => assert.ok(!stuck.includes(name), 'it made no progress while the gateway was down'),
        );
      }
    }

    for (const name of clients) writeFileSync(`${fileOf(name)}.stop`, '');
    for (const name of clients) {
      const numbersOf = (kind: string) => eventsIn(fileOf(name), kind).map(({ number }) => number);
      const sorted = (numbers: Iterable<number>) => [...numbers].sort((a, b) => a - b);
      const sent = async () => range(await waitFor('the flush', () => numbersOf('sent')[0], jvmWait));
      await check(`${name}: every record is acknowledged, and stored once and in order`, async () => {
        const all = await sent();
        assert.deepEqual(sorted(numbersOf('acked')), all);
        const records = fleet.client.consumer({ topic: name, from: 'earliest', until: 'end', value: codec.string });
        const stored = await Array.fromAsync(records, ({ value }) => Number(value));
        const byKey = (numbers: number[]) => Object.groupBy(numbers, (number) => number % partitions);
        assert.deepEqual(byKey(stored), byKey(all));
      });
      await check(`${name}: the group reads and commits every record`, async () => {
        const all = await sent();
        const isCommitted = async () =>
          (await fleet.client.admin.groups.list({ lag: true })).some(
            ({ groupId, lag }) => groupId === name && lag === 0n,
          );
        await waitFor('the last commit', isCommitted, jvmWait);
        assert.deepEqual(sorted(new Set(numbersOf('read'))), all);
      });
    }
  },
};
