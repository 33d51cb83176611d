/**
 * Consume, transform, produce by members of a group: what each record becomes is in the output once, and in order, although members come and
 * go, are removed in the middle of a transaction, and are killed.
 */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { after, afterEach, before, beforeEach, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { createClient } from '@connectrpc/connect';
import { codec } from '@fleetmq/client';
import { connect } from '@fleetmq/client/node';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { createLaneTransport } from '@fleetmq/rpc';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Fleet, startFleet } from '@fleetmq/testkit';
import { Transformer } from './testing/transformer.ts';

const limitMs = 120_000;
const partitions = 4;
const program = fileURLToPath(new URL('./testing/transformer.ts', import.meta.url));

describe('group members in transactions', () => {
  let fleet: Fleet;

  before(async () => {
    const groups = { 'groups.partitions': 1, 'groups.session-timeout-ms': 2000, 'groups.heartbeat-ms': 100 };
    fleet = await startFleet({ settings: { broker: { ...groups, 'transactions.partitions': 1 } } });
  });

  beforeEach(async () => {
    for (const topic of ['in', 'out']) await fleet.client.admin.topics.create(topic, { partitions });
  });

  afterEach(async () => {
    for (const topic of ['in', 'out']) await fleet.client.admin.topics.delete(topic);
  });

  after(async () => {
    await fleet[Symbol.asyncDispose]();
  });

  /** Values `from` to `to`, spread over the partitions, in batches of 25. */
  const fill = async (from: number, to: number): Promise<void> => {
    await using producer = fleet.client.producer();
    for (let first = from; first < to; first += 25 * partitions) {
      const values = Array.from({ length: 25 * partitions }, (_, index) => first + index);
      await Promise.all(values.map((value) => producer.send('in', `${value}`, { partition: value % partitions })));
    }
  };

  const output = async (): Promise<number[][]> => {
    const values: number[][] = Array.from({ length: partitions }, () => []);
    const consumer = fleet.client.consumer({ topic: 'out', from: 'earliest', until: 'end', value: codec.string });
    for await (const { partition, value } of consumer) values[partition]?.push(Number(value));
    return values;
  };

  /** Reads the output as it comes, until there is as much. */
  const waitForOutput = async (count: number): Promise<void> => {
    const signal = AbortSignal.timeout(limitMs);
    const consumer = fleet.client.consumer({ topic: 'out', from: 'earliest', until: { count }, signal });
    for await (const _ of consumer.batches());
  };

  const assertOnce = async (count: number): Promise<void> => {
    const wanted = (partition: number): number[] =>
      Array.from({ length: count / partitions }, (_, index) => index * partitions + partition);
    assert.deepEqual(await output(), [0, 1, 2, 3].map(wanted));
  };

  test('one member joins, and one is evicted with an open transaction', async () => {
    await using first = new Transformer(fleet.client, 'first');
    const firstRun = first.run();
    await fill(0, 600);
    await waitFor('the first works', () => first.transactions > 2, { timeoutMs: limitMs });

    await using second = new Transformer(fleet.client, 'second');
    const secondRun = second.run();
    // The first could use up any fixed input before the second has its partitions.
    let count = 600;
    const haveBothWorked = async () => {
      await fill(count, count + 100);
      count += 100;
      return second.transactions > 2;
    };
    await waitFor('both work', haveBothWorked, { timeoutMs: limitMs, intervalMs: 50 });
    assert.deepEqual([first.failures, second.failures], [[], []], 'partitions move between transactions');

    // Until a heartbeat tells it, it may begin more transactions; after that only the one that it has in hand fails.
    const failedUnaware = Promise.withResolvers<number>();
    first.consumer.on('stale', () => failedUnaware.resolve(first.failures.length));
    first.onSent = async () => {
      first.onSent = () => undefined;
      // As if its session had ended: others have its partitions by the time that it commits.
      await leaveGroup(fleet.url, first.consumer.member);
    };
    await fill(count, count + 400);
    count += 400;
    const failuresMax = (await failedUnaware.promise) + 1;
    await waitForOutput(count);
    await Promise.all([first.consumer.close(), second.consumer.close()]);
    await Promise.all([firstRun, secondRun]);
    assert.deepEqual([[...new Set(first.failures)], second.failures], [['STALE_EPOCH'], []]);
    assert.ok(first.failures.length <= failuresMax, `${first.failures.length} failed, ${failuresMax} may`);
    await assertOnce(count);
  });

  test('a transaction that outlasts the rebalance timeout fails, and the next owner writes its output once', async () => {
    await fill(0, 100);
    const options = { group: 'transformers', topic: 'in', from: 'earliest', commit: 'manual' } as const;
    await using slow = fleet.client.consumer({ ...options, rebalanceTimeoutMs: 1000 });
    await using producer = fleet.client.transactionalProducer({ transactionalId: 'slow' });
    await using other = new Transformer(fleet.client, 'other');
    const stale = new Promise((resolve) => slow.on('stale', resolve));
    let otherRun: Promise<unknown> | undefined;
    const records = slow[Symbol.asyncIterator]();
    const work = async (transaction) => {
      for (let count = 0; count < 100; count++) {
        const { value: record } = await records.next();
        await transaction.send('out', record.valueBytes, { partition: record.partition });
      }
      otherRun = other.run();
      await stale;
    };
    await assert.rejects(producer.transaction(work, { consumer: slow }), { code: 'STALE_EPOCH' });
    await slow.close();
    await waitForOutput(100);
    await other.consumer.close();
    await otherRun;
    await assertOnce(100);
  });

  test('a failed send fails the transaction even if it is not awaited, and the input is redelivered', async () => {
    await fill(0, 100);
    await using producer = fleet.client.transactionalProducer({ transactionalId: 'careless' });
    const options = { group: 'careless', topic: 'in', from: 'earliest' } as const;
    const consumer = fleet.client.consumer({ ...options, commit: 'manual' });
    const seen = new Set<string>();
    for await (const { partition, offset } of consumer) {
      const place = `${partition} ${offset}`;
      const isFirst = seen.size === 0;
      const comesAgain = seen.has(place);
      seen.add(place);
      const work = producer.transaction(
        async (transaction) => void transaction.send('out', 'x', { partition: isFirst ? partitions : 0 }),
        { consumer },
      );
      if (isFirst) await assert.rejects(work, { code: 'PARTITION_NOT_FOUND' });
      else await work;
      if (comesAgain) break;
    }
    const other = fleet.client.consumer({ ...options, until: 'end' });
    let left = 0;
    for await (const _ of other) left++;
    assert.equal(left, 100 - seen.size);
    assert.throws(() => other.beginTransaction(), { code: 'INVALID_REQUEST', message: /manual/ });
  });

  test('closing the client during a transaction ends the transaction first, and loses no work', async () => {
    await fill(0, 100);
    const client = await connect({ url: fleet.url });
    const consumer = client.consumer({ group: 'closing', topic: 'in', from: 'earliest', commit: 'manual' });
    const producer = client.transactionalProducer({ transactionalId: 'closing' });
    let closed: Promise<void> | undefined;
    let read = 0;
    for await (const batches of consumer.polls()) {
      await producer.transaction(
        async (transaction) => {
          closed ??= client.close();
          for (const { records, partition } of batches) {
            read += records.length;
            for (const { valueBytes } of records) await transaction.send('out', valueBytes ?? null, { partition });
          }
        },
        { consumer },
      );
    }
    await closed;
    assert.equal((await output()).flat().length, read);
    const { lags } = await fleet.client.admin.groups.describe('closing');
    assert.equal(
      lags.reduce((sum, { committedOffset }) => sum + Number(committedOffset), 0),
      read,
    );
  });

  test('processes start, stop and are killed', async () => {
    const workers: ChildProcess[] = [];
    const startWorker = (): ChildProcess => {
      const worker = spawn(process.execPath, [program, fleet.url, `worker-${workers.length}`], { stdio: 'inherit' });
      workers.push(worker);
      return worker;
    };
    try {
      const killed = startWorker();
      const stopped = startWorker();
      await fill(0, 500);
      await waitForOutput(100);
      startWorker();
      const filling = fill(500, 1500);
      await waitForOutput(600);
      killed.kill('SIGKILL');
      await waitForOutput(800);
      stopped.kill('SIGTERM');
      await filling;
      await waitForOutput(1500);
      await assertOnce(1500);
      if (stopped.exitCode === null) await new Promise((resolve) => stopped.once('exit', resolve));
      assert.equal(stopped.exitCode, 0);
    } finally {
      for (const worker of workers) worker.kill('SIGKILL');
    }
  });
});

async function leaveGroup(
  url: string,
  member: { readonly memberId: string; readonly memberEpoch: number } | undefined,
): Promise<void> {
  const transport = createLaneTransport({ baseUrl: url });
  await createClient(ConsumerService, transport).leaveGroup({ groupId: 'transformers', ...member });
  await transport.close();
}
