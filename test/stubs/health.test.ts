/** What grpc.health.v1 reports at a gateway while the nodes behind it die. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createClient } from '@connectrpc/connect';
import { Health, HealthCheckResponse_ServingStatus } from '@fleetmq/gen/grpc/health/v1/health';
import { createLaneTransport } from '@fleetmq/rpc';
import { startFleet } from '@fleetmq/testkit';

const { SERVING, NOT_SERVING } = HealthCheckResponse_ServingStatus;
const service = 'rustmq.client.ProducerService';

test('a data service is serving for as long as a broker responds, and the empty name stays serving', async () => {
  await using fleet = await startFleet({ controllers: 1, brokers: 3 });
  await using transport = createLaneTransport({ baseUrl: fleet.url });
  const health = createClient(Health, transport);
  const watch = health.watch({ service })[Symbol.asyncIterator]();
  const nextChange = async () => (await watch.next()).value.status;
  const freshCheck = async () => {
    await fleet.clock.advance(500);
    return (await health.check({ service })).status;
  };
  assert.equal(await nextChange(), SERVING);

  await fleet.broker(1).kill();
  assert.equal(await freshCheck(), SERVING);
  await fleet.controller(1).kill();
  assert.equal(await freshCheck(), SERVING);

  await Promise.all([fleet.broker(2).kill(), fleet.broker(3).kill()]);
  assert.equal(await nextChange(), NOT_SERVING);
  assert.equal(await freshCheck(), NOT_SERVING);
  assert.equal((await health.check({})).status, SERVING);
  const { statuses } = await health.list({});
  assert.deepEqual(
    Object.keys(statuses)
      .filter((name) => statuses[name].status === NOT_SERVING)
      .map((name) => name.split('.').at(-1).replace('Service', ''))
      .sort(),
    ['Consumer', 'Feed', 'Key', 'Message', 'Producer', 'Queue', 'Streaming'],
  );

  await fleet.controller(1).start();
  await fleet.broker(2).start();
  assert.equal(await nextChange(), SERVING);
});
