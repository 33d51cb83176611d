/**
 * Consume, transform, produce, over real processes: what each input becomes is in the output once, in order, although the coordinator of the
 * transactions is killed in the middle, then a leader of the output, and the worker itself is replaced while it still runs.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Client, createClient } from '@connectrpc/connect';
import type { Producer } from '@fleetmq/client';
import { ConsumerService, IsolationLevel } from '@fleetmq/gen/client/consumer';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { createLaneTransport, type LaneTransport } from '@fleetmq/rpc';
import { DomainError, errorName, isDomainError } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet, type TestFleet } from '@fleetmq/testkit';
import { TransactionalProducer } from './testing/transactional-producer.ts';

const groupId = 'doubling';
const perTransaction = 7;
const decoder = new TextDecoder();

/** The topic `in`. Until `end`, it grows as fast as the workers use it up, so they stay busy however long a failover takes. */
class Input {
  readonly values: string[] = [];
  readonly #producer: Producer;
  readonly #sends: Promise<unknown>[] = [];
  #hasEnded = false;

  constructor(producer: Producer) {
    this.#producer = producer;
  }

  add(count: number): void {
    if (this.#hasEnded) return;
    const added = Array.from({ length: count }, (_, i) => String(this.values.length + i));
    this.values.push(...added);
    this.#sends.push(this.#producer.send(added.map((value) => ({ topic: 'in', value, partition: 0 }))));
  }

  async end(): Promise<void> {
    this.#hasEnded = true;
    await Promise.all(this.#sends);
  }
}

/** Reads `in`, writes to `out`, and commits both together, until there is nothing left or somebody takes its place. What fails is aborted, and done again. */
class Worker {
  readonly #transport: LaneTransport;
  readonly #consumer: Client<typeof ConsumerService>;
  readonly #input: Input;
  transactions = 0;
  wasFenced = false;

  constructor(transport: LaneTransport, input: Input) {
    this.#input = input;
    this.#transport = transport;
    this.#consumer = createClient(ConsumerService, transport);
  }

  async run(): Promise<void> {
    const producer = await new TransactionalProducer(this.#transport, groupId).init();
    try {
      while (await this.#work(producer)) this.transactions++;
    } catch (error) {
      if (!isDomainError(error) || error.code !== 'PRODUCER_FENCED') throw error;
      this.wasFenced = true;
    }
  }

  async #work(producer: TransactionalProducer): Promise<boolean> {
    try {
      const from = await this.#committed();
      if (from >= this.#input.values.length) return false;
      const values = (await readAll(this.#consumer, 'in', from)).slice(0, perTransaction);
      this.#input.add(values.length);
      for (const value of values) await producer.send('out', Number(value) % 2, value);
      await producer.commitOffset(groupId, 'in', 0, from + values.length);
      await producer.commit();
    } catch (error) {
      if (!isDomainError(error) || error.code === 'PRODUCER_FENCED') throw error;
      await producer.abort();
    }
    return true;
  }

  async #committed(): Promise<number> {
    const { offsets } = await this.#consumer.fetchOffsets({ groupId, requireStable: true }, { timeoutMs: 30_000 });
    return Number(offsets[0]?.offset ?? 0n);
  }
}

/** Committed records of partition 0, or of `partition`, from an offset on: as a client that knows nothing of transactions finds them. */
async function readAll(
  consumer: Client<typeof ConsumerService>,
  topic: string,
  from: number,
  partition = 0,
): Promise<string[]> {
  const values: string[] = [];
  for (let fetchOffset = BigInt(from); ;) {
    const partitions = [{ topicPartition: { topic, partition }, fetchOffset }];
    const answer = await consumer.fetch({ partitions, isolationLevel: IsolationLevel.READ_COMMITTED });
    const [found] = answer.partitions;
    assert.ok(found);
    if (found.errorCode !== ErrorCode.OK) throw new DomainError(errorName(found.errorCode), found.errorMessage);
    for (const { records, baseOffset } of found.batches) {
      records.forEach(({ value, offsetDelta }, index) => {
        if (baseOffset + BigInt(offsetDelta ?? index) >= fetchOffset) values.push(decoder.decode(value));
      });
    }
    if (found.nextOffset === fetchOffset) return values;
    fetchOffset = found.nextOffset;
  }
}

async function killLeader(fleet: TestFleet, topic: string): Promise<void> {
  const { leaderId } = (await fleet.client.admin.topics.describe(topic)).topic.partitions[0] ?? { leaderId: 0 };
  assert.ok(leaderId > 0, `nobody leads ${topic}`);
  await fleet.processes.kill('broker', leaderId);
  await fleet.processes.restart('broker', leaderId);
  await fleet.waitForActiveBrokers(3);
}

test('a consume-transform-produce loop writes each record exactly once', async (t) => {
  const flags = { broker: ['--transactions.partitions=1', '--groups.partitions=1'] };
  await using fleet = await startTestFleet({ controllers: 1, brokers: 3, flags });
  await fleet.client.admin.topics.create('in', { partitions: 1, replicationFactor: 3 });
  await fleet.client.admin.topics.create('out', { partitions: 2, replicationFactor: 3 });
  await using producer = fleet.client.producer();
  const input = new Input(producer);
  input.add(100);
  await producer.flush();
  await using transport = createLaneTransport({ baseUrl: fleet.url });

  const first = new Worker(transport, input);
  const firstDone = first.run();
  await waitFor('a few transactions', () => first.transactions >= 5);
  await killLeader(fleet, '__transactions');
  const soFar = first.transactions;
  await waitFor('more transactions', () => first.transactions >= soFar + 5);
  const second = new Worker(transport, input);
  const secondDone = second.run();
  await waitFor('the next worker', () => second.transactions >= 5);
  await killLeader(fleet, 'out');
  await input.end();
  await Promise.all([firstDone, secondDone]);
  t.diagnostic(`${first.transactions} and ${second.transactions} transactions`);
  assert.ok(first.wasFenced, 'the first worker was fenced by the second');

  const consumer = createClient(ConsumerService, transport);
  for (const partition of [0, 1]) {
    const wanted = input.values.filter((value) => Number(value) % 2 === partition);
    assert.deepEqual(await readAll(consumer, 'out', 0, partition), wanted);
  }
});
