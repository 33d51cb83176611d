/** Producers and consumers that run on while their topics change under them. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { codec, type RetryReport } from '@fleetmq/client';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Fleet, startFleet } from '@fleetmq/testkit';

describe('topic changes', () => {
  let fleet: Fleet;

  before(async () => {
    fleet = await startFleet({ brokers: 1, controllers: 1 });
  });

  after(() => fleet[Symbol.asyncDispose]());

  const valuesIn = async (topic: string): Promise<(string | null)[]> => {
    const values: (string | null)[] = [];
    const options = { topic, from: 'earliest', until: 'end', value: codec.string } as const;
    for await (const { value } of fleet.client.consumer(options)) values.push(value);
    return values;
  };

  test('a producer continues after its topic is re-created with fewer partitions', async () => {
    const { admin } = fleet.client;
    await using producer = fleet.client.producer();
    const send = (from: number) =>
      Promise.all(Array.from({ length: 20 }, (_, n) => producer.send('anew', `${from + n}`, { key: `k${n}` })));
    await admin.topics.create('anew', { partitions: 4 });
    await send(0);
    await admin.topics.delete('anew');
    await admin.topics.create('anew', { partitions: 2 });
    await send(100);
    await send(200);
    const expected = Array.from({ length: 20 }, (_, n) => [`${100 + n}`, `${200 + n}`]).flat();
    assert.deepEqual((await valuesIn('anew')).toSorted(), expected.toSorted());
  });

  test("when a topic's batch size limit is lowered, in-flight batches are split, and only an oversized record fails", async () => {
    const { admin } = fleet.client;
    const refusals: string[] = [];
    const onRetry = ({ error }: RetryReport) => void refusals.push(error.code);
    await using producer = fleet.client.producer({ lingerMs: 50, onRetry });
    const written: string[] = [];
    const send = async (longest: number): Promise<readonly number[]> => {
      const values = Array.from({ length: 100 }, (_, n) => `${written.length + n}`.padEnd(n === 50 ? longest : 1000));
      const sent = await Promise.allSettled(values.map((value) => producer.send('shorter', value)));
      written.push(...values.filter((_, n) => sent[n]?.status === 'fulfilled'));
      return sent.flatMap(({ status }, n) => (status === 'rejected' ? [n] : []));
    };
    await admin.topics.create('shorter', { partitions: 1 });
    assert.deepEqual(await send(20_000), []);
    await admin.topics.configure('shorter', { config: { 'max.message.bytes': '10000' } });
    assert.deepEqual(await send(20_000), [50]);
    assert.ok(refusals.includes('RECORD_TOO_LARGE'), 'nobody has told it');
    const hasHeard = async (): Promise<boolean> => {
      refusals.length = 0;
      await send(1000);
      return refusals.length === 0;
    };
    await waitFor('it makes shorter ones', hasHeard, { retryErrors: true });
    assert.deepEqual(await valuesIn('shorter'), written);
  });

  test("a producer's batches stay within the cluster's default size limit", async () => {
    const { admin } = fleet.client;
    await admin.clusterConfig.alter({ config: { 'max.message.bytes': '100000' } });
    await admin.topics.create('short', { partitions: 1 });
    await using producer = fleet.client.producer();
    await producer.sendBatch(Array.from({ length: 300 }, () => ({ topic: 'short', value: new Uint8Array(1000) })));
    await producer.flush();
    await admin.clusterConfig.alter({ remove: ['max.message.bytes'] });
  });

  test('cluster settings can be changed conditionally, and a stale version is refused without retries', async () => {
    const { clusterConfig } = fleet.client.admin;
    const seen = await clusterConfig.describe();
    const alter = (value: string, expectedVersion: bigint) =>
      clusterConfig.alter({ config: { 'segment.ms': value }, expectedVersion });
    const { config, metadataVersion } = await alter('70000', seen.metadataVersion);
    assert.equal(config.find(({ name }) => name === 'segment.ms')?.value, '70000');
    await assert.rejects(alter('80000', seen.metadataVersion), { code: 'STALE_EPOCH', retriable: false });
    await alter('90000', metadataVersion);
    await clusterConfig.alter({ remove: ['segment.ms'] });
  });

  for (const [what, target] of [
    ['a topic', { topic: 'reread' }],
    ['explicit partitions', { assignment: [{ topic: 'reread', partition: 0 }] }],
  ] as const) {
    test(`a consumer of ${what} does not continue into a new topic with the same name`, async () => {
      const { admin } = fleet.client;
      await using producer = fleet.client.producer();
      const make = async (values: readonly string[]): Promise<void> => {
        await admin.topics.create('reread', { partitions: 1 });
        for (const value of values) await producer.send('reread', value);
      };
      await make(['old']);
      const seen: (string | null)[] = [];
      const reading = (async () => {
        for await (const { value } of fleet.client.consumer({ ...target, from: 'earliest', value: codec.string })) {
          seen.push(value);
          await admin.topics.delete('reread');
          await make(['new', 'newer']);
        }
      })();
      await assert.rejects(reading, { code: 'TOPIC_NOT_FOUND' });
      assert.deepEqual(seen, ['old']);
      await admin.topics.delete('reread');
    });
  }
});
