/** With default settings, a killed member and worker are replaced before their timeouts, and a worker that is cut off is not. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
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

test("while a worker is cut off by a proxy, no other runs its job or the key's next one before its signal aborts", async () => {
  await using stack = new AsyncDisposableStack();
  const { client, url } = stack.use(await startFleet({ controllers: 1, brokers: 1 }));
  const proxy = stack.use(await startProxy(url));
  const far = stack.use(await connect({ url: proxy.url }));
  const names = ['plain', 'prefixed.a'];
  for (const name of names) {
    await client.admin.queues.create(name);
    await client.queue(name).addMany(['one', 'two'].map((value) => ({ value, key: 'ann' })));
  }
  const signals = new Map<string, AbortSignal>();
  const holdIn = (name: string) => async (job) => {
    // Each report is a poll, and a connection is watched from its second one.
    for (const progress of [1, 2, 3]) await job.updateProgress(progress);
    signals.set(name, job.signal);
    await once(job.signal, 'abort');
  };
  far.queue('plain').work(holdIn('plain'), { onError() {} });
  far.work({ queuePrefix: 'prefixed.' }, holdIn('prefixed.a'), { onError() {} });
  await waitFor('both jobs to run', () => signals.size === 2);
  const wasAborted: boolean[] = [];
  for (const name of names) client.queue(name).work(() => void wasAborted.push(signals.get(name).aborted));

  proxy.isDown = true;
  proxy.cut();
  await waitFor('the other workers to run all jobs', () => wasAborted.length === 4);
  proxy.isDown = false;
  assert.deepEqual(wasAborted, [true, true, true, true]);
});
