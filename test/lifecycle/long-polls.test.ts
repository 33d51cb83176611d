/** A stopping gateway accepts no calls, so every second that it waits for a long poll is an outage of a single node. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createClient } from '@connectrpc/connect';
import { connect } from '@fleetmq/client/node';
import { QueueService } from '@fleetmq/gen/client/queue';
import { createLaneTransport } from '@fleetmq/rpc';
import { planHeldCluster } from './testing/held-cluster.ts';

test('a gateway that stops ends the waits for jobs and results with a retriable error', async () => {
  await using cluster = await planHeldCluster('open');
  for (const node of [cluster.controller, cluster.broker, cluster.gateway]) await node.start();
  await using client = await connect({ url: cluster.urls.gateway });
  await client.admin.queues.create('q', { keepResultsMs: 60_000 });
  await client.queue('q').add('later', { delayMs: 3_600_000 });
  await client.admin.queues.describe('q');
  await using transport = createLaneTransport({ baseUrl: cluster.urls.gateway });
  const queues = createClient(QueueService, transport);
  const waiting = { queue: 'q', maxWait: { seconds: 30n } };
  const polls = [
    queues.pollJobs({ ...waiting, workerId: 'worker', requestId: 1, maxJobs: 1 }),
    queues.awaitJobs({ ...waiting, jobs: [{ partition: 0, offset: 0n }] }),
  ].map((poll) => poll.catch((error) => error));
  // This call follows them on the same connection.
  await queues.describeQueue({ queue: 'q' });

  await cluster.gateway.stop();
  for (const { code, retriable } of await Promise.all(polls))
    assert.deepEqual([code, retriable], ['SHUTTING_DOWN', true]);
});
