/** With default settings, a killed member and worker are replaced before their timeouts, and a worker that is cut off is not. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { silentLogger } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { startPair } from './testing/pair.ts';
import { startProxy } from './testing/proxy.ts';

test("a killed process's partition and job are taken over early, through a gateway and directly", async () => {
  await using stack = new AsyncDisposableStack();
  const early = [];
  const warn = ({ groupId, queue, reason }) => /connection was dropped/.test(reason) && early.push(groupId ?? queue);
  const logger = { ...silentLogger, warn, child: () => logger };
  const { client, url, brokers, security } = stack.use(
    await startFleet({ controllers: 1, brokers: 1, secure: true, logger }),
  );
  const login = { tls: { ca: security.ca }, auth: { username: security.user, password: security.password } };
  await Promise.all(
    Object.entries({ gateway: { url }, direct: { brokers } }).map(async ([name, entrance]) => {
      const pair = await startPair(stack, {
        name,
        admin: client.admin,
        peer: client,
        subject: { ...entrance, ...login },
      });
      await pair.killAndAwaitTakeover();
    }),
  );
  assert.deepEqual(early.sort(), ['direct', 'direct-jobs', 'gateway', 'gateway-jobs']);
});

test('a worker that a proxy cuts off keeps its jobs and their keys, while a killed one is replaced', async () => {
  await using stack = new AsyncDisposableStack();
  const { client, url } = stack.use(await startFleet({ controllers: 1, brokers: 1 }));
  const { admin } = client;
  // No lease runs out during the test. A queue that set its own would never expire early.
  await admin.clusterConfig.alter({ set: { 'queue.lease.ms': '10min' } });
  const [first, second] = await Promise.all(
    ['first', 'second'].map((name) => startPair(stack, { name, admin, peer: client, subject: { url } })),
  );
  const proxy = stack.use(await startProxy(url));
  const far = stack.use(await connect({ url: proxy.url }));
  const names = ['plain', 'prefixed.a'];
  for (const name of names) {
    await admin.queues.create(name);
    await client.queue(name).addMany(['one', 'two'].map((value) => ({ value, key: 'ann' })));
  }
  const finishing = Promise.withResolvers<void>();
  stack.defer(() => finishing.resolve());
  const signals = [];
  async function hold(job) {
    // Each report is a poll, and a connection is watched from its second one.
    for (const progress of [1, 2, 3]) await job.updateProgress(progress);
    signals.push(job.signal);
    await finishing.promise;
  }
  far.queue('plain').work(hold, { onError() {} });
  far.work({ queuePrefix: 'prefixed.' }, hold, { onError() {} });
  await waitFor('both jobs to run', () => signals.length === 2);
  const overlaps = [];
  const others = names.map((name) => client.queue(name).work(() => void overlaps.push(name)));

  proxy.isDown = true;
  proxy.cut();
  // Two takeovers in a row show that more than a grace period has passed.
  await first.killAndAwaitTakeover();
  await second.killAndAwaitTakeover();
  await Promise.all(others.map((worker) => worker.close()));
  proxy.isDown = false;
  assert.deepEqual([overlaps, signals.map(({ aborted }) => aborted)], [[], [false, false]]);
});
