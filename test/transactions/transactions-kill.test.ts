/**
 * Transactions while brokers are killed in turn: whatever died, each is there as a whole or not at all, as its producer was told. The
 * random choices come from the test seed.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { type Client, codec, connect, isDomainError } from '@fleetmq/client/node';
import { type Random, seededRandom } from '@fleetmq/shared';
import { testSeed as seed } from '@fleetmq/shared/testing/seed';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Fleet, startFleet } from '@fleetmq/testkit';

const topic = 'transfers';
const partitions = 4;
const producers = 4;
const kills = Number(process.env['FLEETMQ_KILL_ROUNDS'] ?? 6);

type Outcome = 'committed' | 'aborted' | 'unknown';

interface Done {
  readonly outcome: Outcome;
  readonly values: readonly string[];
}

/** Transactions of some records each, noted in `done`; some fail on purpose. */
async function work(client: Client, name: string, random: Random, stopping: AbortSignal, done: Done[]): Promise<void> {
  await using producer = client.transactionalProducer({ transactionalId: name, deliveryTimeoutMs: 20_000 });
  for (let number = 0; !stopping.aborted; number++) {
    const count = 1 + Math.floor(random.next() * 5);
    const values = Array.from({ length: count }, (_, index) => `${name}/${number}/${index}`);
    const fails = random.next() < 0.2;
    let outcome: Outcome = 'committed';
    try {
      await producer.transaction(async (transaction) => {
        const records = values.map((value) => ({ topic, value, partition: Math.floor(random.next() * partitions) }));
        await transaction.send(records);
        if (fails) throw new Error('on purpose');
      });
    } catch (error) {
      if (isDomainError(error)) {
        assert.notEqual(error.code, 'PRODUCER_FENCED', error.message);
        outcome = error.outcomeUnknown ? 'unknown' : 'aborted';
      } else outcome = 'aborted';
    }
    done.push({ outcome, values });
  }
}

/** All committed values, by partition. */
async function readAll(client: Client): Promise<Map<number, string[]>> {
  const found = new Map<number, string[]>();
  const options = { topic, from: 'earliest', until: 'end', value: codec.string } as const;
  for await (const { partition, value } of client.consumer(options)) {
    found.set(partition, [...(found.get(partition) ?? []), value ?? '']);
  }
  return found;
}

/** Before each death, and after the last one, some transactions are committed, however long they take. */
async function killInTurn(fleet: Fleet, random: Random, committed: () => number): Promise<void> {
  const progress = async (): Promise<void> => {
    const before = committed();
    await waitFor('transactions that are committed', () => committed() >= before + producers);
  };
  for (let round = 0; round < kills; round++) {
    await progress();
    await delay(random.next() * 700);
    const victim = fleet.broker(1 + Math.floor(random.next() * 3));
    await victim.kill();
    await delay(random.next() * 1_000);
    await victim.start();
    await fleet.waitForActiveBrokers(3);
  }
  await progress();
}

test(`transactions survive broker crashes, seed ${seed}`, async (t) => {
  const settings = { broker: { 'transactions.partitions': 3 } };
  await using fleet = await startFleet({ settings, topics: { [topic]: { partitions } } });
  await using viaGateway = await connect({ url: fleet.url });
  await using direct = await connect({ brokers: fleet.brokers });
  const stopping = new AbortController();
  const done: Done[] = [];
  const counts = (outcome: Outcome): number => done.filter((each) => each.outcome === outcome).length;
  const working = Array.from({ length: producers }, (_, index) => {
    const client = index % 2 === 0 ? viaGateway : direct;
    return work(client, `p${index}`, seededRandom(seed + index), stopping.signal, done);
  });
  try {
    await killInTurn(fleet, seededRandom(seed + 100), () => counts('committed'));
  } finally {
    stopping.abort();
  }
  await Promise.all(working);
  t.diagnostic(`${counts('committed')} committed, ${counts('aborted')} aborted, ${counts('unknown')} unknown`);

  const found = await readAll(viaGateway);
  const seen = [...found.values()].flat();
  const all = new Set(seen);
  assert.equal(all.size, seen.length, 'a record is there twice');
  for (const { outcome, values } of done) {
    const there = values.filter((value) => all.has(value)).length;
    const wanted = { committed: [values.length], aborted: [0], unknown: [0, values.length] }[outcome];
    assert.ok(wanted.includes(there), `${outcome}: ${there} of ${values.length} records of ${values[0]}`);
  }
});
