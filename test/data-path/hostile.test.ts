/**
 * Hostile callers of nine kinds against a running fleet, beside a well-behaved one: each hostile call gets a clear status or
 * loses its stream or connection, broker and gateway stay below their stated memory, and the good caller is served and
 * loses nothing (packages/rpc/README.md, "Abusive clients"). All hostile callers live in one process of their
 * own; their rates are large for an attacker and leave the machine time, since a machine without any would measure itself.
 *
 * FLEETMQ_HOSTILE_KINDS=a,b runs only kinds whose names contain one of these words.
 * The good caller's latencies are printed, not asserted.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import {
  GoodCaller,
  HostileCallers,
  type HostileReport,
  type Latencies,
  MemoryWatch,
  setScene,
  shortLimits,
  topics,
} from '@fleetmq/faults/hostile';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet, type TestFleet } from '@fleetmq/testkit';

/** Of a fleet that has met all kinds one after the other; see docs/operating/deployment.md for what it is made of. */
const memoryBoundMb = { broker: 800, gateway: 700 };
const [quietSeconds, hostileSeconds] = [5, 5];

interface Round {
  readonly report: HostileReport;
  readonly brokerMb: number;
  readonly gatewayMb: number;
}

describe('abusive clients', { skip: process.platform === 'linux' ? false : 'reads /proc' }, () => {
  const stack = new AsyncDisposableStack();
  const rows: string[][] = [];
  let fleet: TestFleet;
  let doors: { gateway: string; broker: string };
  let good: GoodCaller;
  let hostile: HostileCallers;
  let kinds: readonly string[] = [];
  let memory: { broker: MemoryWatch; gateway: MemoryWatch };

  before(async () => {
    fleet = stack.use(
      await startTestFleet({ controllers: 1, brokers: 1, flags: { broker: shortLimits, gateway: shortLimits } }),
    );
    doors = { gateway: new URL(fleet.url).host, broker: fleet.brokers[0] ?? '' };
    hostile = stack.use(new HostileCallers());
    kinds = await hostile.kinds();
    await setScene(fleet.client);
    const watch = (role: 'broker' | 'gateway') => stack.use(new MemoryWatch(fleet.processes.member(role).pid));
    memory = { broker: watch('broker'), gateway: watch('gateway') };
    good = stack.use(new GoodCaller(topics.good, doors));
    await rest(3);
    await measureQuiet();
  });

  after(() => stack.disposeAsync());

  /** The load goes on; nothing is waited for but time to measure in. */
  async function rest(seconds: number): Promise<void> {
    await delay(seconds * 1000);
    await good.take();
    for (const each of Object.values(memory)) each.takePeakMb();
  }

  async function measureQuiet(): Promise<void> {
    await delay(quietSeconds * 1000);
    const latencies = await good.take();
    const [brokerMb, gatewayMb] = [memory.broker.takePeakMb(), memory.gateway.takePeakMb()];
    rows.push(rowOf('quiet', latencies, brokerMb, gatewayMb, ''));
  }

  async function measureHostile(kind: string): Promise<Round> {
    await rest(0.5);
    const writes = good.acknowledged.size;
    const report = await hostile.run({ kind, doors, topic: topics.hostile, seconds: hostileSeconds });
    await waitFor('a write of the good caller', () => good.acknowledged.size > writes);
    const latencies = await good.take();
    const [brokerMb, gatewayMb] = [memory.broker.takePeakMb(), memory.gateway.takePeakMb()];
    const answers = Object.entries(report.answers).map(([answer, count]) => `${count} ${answer}`);
    rows.push(rowOf(kind, latencies, brokerMb, gatewayMb, `${report.operations} acts: ${answers.join(', ')}`));
    return { report, brokerMb, gatewayMb };
  }

  test('the well-behaved client is served throughout', async (t) => {
    const only = process.env['FLEETMQ_HOSTILE_KINDS']?.split(',');
    const chosen = kinds.filter((kind) => only?.some((word) => kind.includes(word)) ?? true);
    try {
      for (const kind of chosen) {
        await t.test(kind, async () => check(await measureHostile(kind)));
      }
    } finally {
      for (const line of tableOf(rows)) t.diagnostic(line);
    }
  });

  function check({ report, brokerMb, gatewayMb }: Round): void {
    assert.ok(report.operations > 0);
    assert.deepEqual(report.unexpected, [], 'every hostile call gets one of the documented answers');
    const failures = good.failures.splice(0);
    assert.deepEqual(failures.slice(0, 5), [], `${failures.length} calls of the good caller fail`);
    assert.ok(brokerMb < memoryBoundMb.broker, `the broker takes ${brokerMb.toFixed(0)} MB`);
    assert.ok(gatewayMb < memoryBoundMb.gateway, `the gateway takes ${gatewayMb.toFixed(0)} MB`);
  }

  test('the well-behaved client loses nothing', async () => {
    await good.stop();
    assert.deepEqual(good.failures, []);
    const stored = new Map<bigint, string>();
    for await (const record of fleet.client.consumer({ topic: topics.good, from: 'earliest', until: 'end' })) {
      stored.set(BigInt(record.offset), new TextDecoder().decode(record.valueBytes));
    }
    assert.ok(good.acknowledged.size > 0);
    for (const [offset, value] of good.acknowledged) assert.equal(stored.get(offset), value, `offset ${offset}`);
    assert.equal(stored.size, good.acknowledged.size, 'and nobody else has written to its topic');
  });
});

function rowOf(name: string, { calls, p50, p99, max }: Latencies, broker: number, gateway: number, text: string) {
  const ms = (value: number): string => value.toFixed(1);
  return [name, `${calls}`, ms(p50), ms(p99), ms(max), broker.toFixed(0), gateway.toFixed(0), text];
}

function tableOf(rows: readonly (readonly string[])[]): string[] {
  const head = [
    'kind',
    'calls',
    'p50 ms',
    'p99 ms',
    'max ms',
    'broker MB',
    'gateway MB',
    'hostile acts and their answers',
  ];
  const all = [head, ...rows];
  const widths = head.map((_, column) => Math.max(...all.map((row) => row[column]?.length ?? 0)));
  return all.map((row) =>
    row
      .map((cell, column) => cell.padEnd(widths[column] ?? 0))
      .join('  ')
      .trimEnd(),
  );
}
