/**
 * Without a majority of the controllers nothing can be decided, and everything that needs no decision goes on: brokers and
 * gateway serve on the metadata that they have, and say how old these are. The majority comes back, and so do decisions.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet, type TestFleet } from '@fleetmq/testkit';
import { audit, History, Load } from '../replication/testing/load.ts';

const topic = 'on-what-is-known';
const partitions = 3;

describe('the controllers have no majority', () => {
  let fleet: TestFleet;

  before(async () => {
    fleet = await startTestFleet({ controllers: 3, brokers: 2 });
    await fleet.client.admin.topics.create(topic, { partitions, replicationFactor: 2 });
  });

  after(() => fleet[Symbol.asyncDispose]());

  test("produce and fetch work through the gateway and directly, and the metadata's age is reported", async () => {
    await using direct = await connect({ brokers: fleet.brokers });
    const history = new History();
    await using throughGateway = new Load(fleet.client, { history, topic, partitions, name: 'gateway', rate: 25 });
    await using straight = new Load(direct, { history, topic, partitions, name: 'direct', rate: 25 });
    const loads = [throughGateway, straight];
    const areWritableSince = (sinceMs: number): boolean => loads.every((load) => load.isWritableSince(sinceMs));
    await waitFor('the first acknowledgments', () => areWritableSince(0));
    await Promise.all([1, 2].map((id) => fleet.processes.kill('controller', id)));

    const ageOf = async (client: typeof direct): Promise<number> => {
      const { metadataAge } = await client.admin.clusterMetadata();
      return Number(metadataAge?.seconds ?? 0n);
    };
    await waitFor(
      'both to say that they have not heard of the controllers for 6 s',
      async () => (await ageOf(fleet.client)) >= 6 && (await ageOf(direct)) >= 6,
      { intervalMs: 100, retryErrors: true },
    );
    for (const [role, port] of [
      ['gateway', fleet.processes.ports.gateway.ops],
      ['broker', fleet.processes.ports.brokers[0]?.ops],
    ] as const) {
      const metrics = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
      const age = Number(/^fleetmq_metadata_age_seconds (\S+)$/m.exec(metrics)?.[1]);
      assert.ok(age >= 5, `${role}: ${age}`);
      const ready = await fetch(`http://127.0.0.1:${port}/readyz`);
      assert.equal(ready.status, 200, `${role} is not ready: ${await ready.text()}`);
    }
    await assert.rejects(fleet.client.admin.topics.create('later', { timeoutMs: 2_000 }), {
      code: /^(NOT_AVAILABLE|TIMEOUT)$/,
    });
    const lostMs = performance.now();
    await waitFor('writes without the controllers', () => areWritableSince(lostMs));

    await fleet.processes.restart('controller', 1);
    await fleet.client.admin.topics.create('later', { timeoutMs: 30_000 });
    await waitFor('fresh metadata', async () => (await ageOf(fleet.client)) <= 2 && (await ageOf(direct)) <= 2, {
      retryErrors: true,
    });
    await Promise.all(loads.map((load) => load.stop()));
    assert.deepEqual(
      loads.flatMap(({ failures }) => failures),
      [],
    );
    assert.deepEqual((await audit(fleet.client, topic, history)).findings, []);
  });
});
