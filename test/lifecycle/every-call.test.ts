/**
 * P45: every RPC and Kafka API succeeds or is retriable on a node that is starting or stopping. The running cluster is
 * walked first, to show that each request is valid, and what its response must mention.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { methods } from '../contract/testing/contract.ts';
import { type HeldCluster, planHeldCluster } from './testing/held-cluster.ts';
import { prepareWalk, untilListening, type Walk } from './testing/walk.ts';

const brokerListeners = ['broker', 'broker-internal'];

for (const mode of ['open', 'secured'] as const) {
  describe(`in ${mode} mode`, () => {
    const stack = new AsyncDisposableStack();
    let cluster: HeldCluster;
    let walk: Walk;

    async function metricsOf(role: string): Promise<string> {
      const response = await fetch(`http://127.0.0.1:${cluster.opsPorts[role]}/metrics`);
      assert.equal(response.status, 200);
      return response.text();
    }

    async function startBroker(): Promise<void> {
      await cluster.broker.start();
      const { partitions } = cluster.broker.member;
      await waitFor('its leaderships', () => partitions.all().every(({ state }) => state.leader?.servable));
    }

    before(async () => {
      cluster = stack.use(await planHeldCluster(mode));
      walk = await prepareWalk(cluster, stack);
    });
    after(() => stack.disposeAsync());

    test('a running cluster serves every request', async () => {
      assert.deepEqual(await walk.learn(), []);
      assert.deepEqual(methods.filter((method) => !walk.covers(method)).map(String), []);
    });

    test('the controller is replaying its log, and the broker has no metadata', async () => {
      await cluster.broker.kill();
      await cluster.controller.kill();
      await Promise.all([cluster.steps.applying.hold(), cluster.controller.start()]);
      cluster.broker.start().catch(() => undefined);
      await untilListening(cluster.urls['broker-internal'], true);
      assert.deepEqual(await walk.run(['controller', ...brokerListeners], { isUnloaded: true }), []);
      assert.deepEqual(await walk.run(['gateway']), []);
      assert.match(await metricsOf('broker'), /^fleetmq_metadata_version 0$/m);
      assert.doesNotMatch(await metricsOf('controller'), /^fleetmq_cluster_/m);
    });

    test('the gateway has no metadata', async () => {
      await cluster.gateway.stop();
      await cluster.gateway.start();
      assert.deepEqual(await walk.run(['gateway'], { isUnloaded: true }), []);
      assert.match(await metricsOf('gateway'), /^fleetmq_metadata_version 0$/m);
      if (mode === 'open')
        await assert.rejects(connect({ url: cluster.urls.gateway, timeoutMs: 9_000 }), /the controllers/);
    });

    test('a broker that is stopped before it has metadata keeps its high watermarks', async () => {
      const saved = await cluster.disks.broker.readFile('watermarks');
      await cluster.broker.stop();
      cluster.broker.start().catch(() => undefined);
      assert.deepEqual(await cluster.disks.broker.readFile('watermarks'), saved);
    });

    test('the broker has metadata, but has not opened its logs', async () => {
      const held = cluster.steps.listingLogs.hold();
      cluster.steps.applying.release();
      await held;
      await cluster.gateway.member.whenReady(new AbortController().signal);
      assert.deepEqual(await walk.run(['gateway', ...brokerListeners]), []);
    });

    test('the broker is transferring its leaderships, and then closes its listeners', async () => {
      cluster.steps.listingLogs.release();
      await startBroker();
      void cluster.steps.applying.hold();
      const stopped = cluster.broker.stop();
      await waitFor('the drain', async () => /^fleetmq_broker_fenced 1$/m.test(await metricsOf('broker')));
      const draining = await walk.run(['gateway', ...brokerListeners]);
      const closing = await walk.run(brokerListeners, {
        async onOpened() {
          cluster.steps.applying.release();
          await untilListening(cluster.urls['broker-internal'], false);
        },
      });
      await stopped;
      assert.deepEqual({ draining, closing }, { draining: [], closing: [] });
    });

    test('the broker has stopped, and is not back yet', async () => {
      const { image } = cluster.controller.member.node.loaded;
      await waitFor('the fencing', () => image.broker(1).state === 'fenced');
      assert.deepEqual(await walk.run(['gateway', 'controller']), []);
    });

    for (const [title, node, listener] of [
      ['the gateway', 'gateway', 'gateway'],
      ['the gateway of a single-node server', 'localGateway', 'gateway'],
      ['the controller', 'controller', 'controller'],
    ]) {
      test(`${title} is closing its listener`, async () => {
        await startBroker();
        await cluster[node].start();
        if (node === 'localGateway') await cluster[node].member.whenReady(new AbortController().signal);
        const faults = await walk.run([listener], {
          async onOpened() {
            void cluster[node].stop();
            await untilListening(cluster.urls[listener], false);
          },
        });
        await cluster[node].stop();
        assert.deepEqual(faults, []);
      });
    }
  });
}
