/**
 * franz-go's transaction test on three brokers, while a broker and a gateway are killed and restarted. The test fails if
 * a connection is refused, so a spare gateway takes over behind a load balancer.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { ListGroups } from '@fleetmq/kafka/messages';
import { ServiceProcess } from '@fleetmq/shared/runtime/fleet';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { mainOf } from '@fleetmq/testkit';
import { connectWire } from '../../kafka/testing/wire-client.ts';
import { startBalancer } from '../balancer.ts';
import { buildTests, runTest, version } from '../franz-go.ts';
import type { Suite } from '../suite.ts';

const timeoutMs = 90_000;
const polling = { timeoutMs, intervalMs: 500, retryErrors: true };

export const suite: Suite = {
  client: `franz-go ${version}`,
  covers: '`TestTxnEtl` on three brokers, while a broker and a gateway are killed and restarted',
  async run(context) {
    await buildTests();
    const ports: number[] = [];
    using balancer = await startBalancer(ports);
    const advertise = ['--kafka.advertise.client.host=127.0.0.1', `--kafka.advertise.client.port=${balancer.port}`];
    const { fleet } = await context.startCluster({ brokers: 3, flags: { gateway: advertise } });
    const { processes, client } = fleet;
    const listen = ['client', 'ops'].flatMap((name) => [`--listen.${name}.host=127.0.0.1`, `--listen.${name}.port=0`]);
    const spare = new ServiceProcess({
      role: 'gateway',
      id: 2,
      entryPoint: mainOf('gateway'),
      flags: ['--security.mode=open', `--controllers=${processes.controllerAddresses}`, ...listen, ...advertise],
      logFile: join(context.directory, 'spare-gateway.log'),
    });
    await using stack = new AsyncDisposableStack();
    stack.defer(async () => void (await spare.stop(5_000)));
    await spare.ready(timeoutMs);
    ports.push(processes.ports.gateway.client, spare.listeners['client'].port);

    const address = `127.0.0.1:${balancer.port}`;
    const env = { KGO_SEEDS: address, KGO_TEST_RF: '3', KGO_TEST_RECORDS: '200000', KGO_TEST_MAX_TOPIC_PARTS: '3' };
    let isRunning = true;
    const test = runTest(context, 'TestTxnEtl', { env }).finally(() => {
      isRunning = false;
    });

    // A kill proves nothing unless it interrupts work: a group has committed a transaction and has more to read.
    const isBusy = async (protocol: string) => {
      using wire = await connectWire(fleet.url);
      const { groups } = await wire.call(ListGroups, { typesFilter: [protocol] });
      const ids = new Set(groups.map(({ groupId }) => groupId));
      return (await client.admin.groups.list({ lag: true })).some(
        ({ groupId, lag = 0 }) => ids.has(groupId) && lag > 1_000,
      );
    };
    // The test starts with classic groups, and ends with the others.
    for (const [index, protocol] of ['classic', 'consumer'].entries()) {
      await context.check(`the kills interrupt groups with group.protocol=${protocol}`, async () => {
        await waitFor('transactions in flight', () => isBusy(protocol), polling);
        await processes.kill('broker', index + 1);
        await fleet.waitForActiveBrokers(2, timeoutMs);
        await waitFor('transactions in flight', () => isBusy(protocol), polling);
        await processes.kill('gateway', 1);
        assert.ok(isRunning, 'the test ended before the kills');
        await Promise.all([processes.restart('gateway', 1), processes.restart('broker', index + 1)]);
        await fleet.waitForActiveBrokers(3, timeoutMs);
      });
    }
    await test;
  },
};
