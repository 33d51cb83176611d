/** What idle queues and workers cost on a cluster, counted in ticks, reads and calls, and that they wake up for everything. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { codec, connect } from '@fleetmq/client/node';
import { connect as connectWeb } from '@fleetmq/client/web';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { QueuePeers } from '../../services/broker/src/shell/queues/queue-peers.ts';
import { QueueRunner } from '../../services/broker/src/shell/queues/queue-runner.ts';
import { SharedWaits } from '../../services/broker/src/shell/queues/shared-waits.ts';
import { WaitingPolls } from '../../services/broker/src/shell/queues/waiting-polls.ts';

const fleet = await startFleet({ controllers: 1, brokers: 3 });
after(() => fleet[Symbol.asyncDispose]());
const { client } = fleet;
const { queues } = client.admin;
const dayMs = 86_400_000;
const names = Array.from({ length: 70 }, (_, index) => `tenant-${index}`);
for (const name of names) await queues.create(name, { keepResultsMs: dayMs, deduplicationMs: dayMs });

const queueOf = (name, from = client) => from.queue(name, { value: codec.string });
const describeAll = (some) => Promise.all(some.map((name) => queues.describe(name)));
const attended = (some, count = 1) =>
  waitFor('the workers', async () => (await describeAll(some)).every(({ workers }) => workers === count));
const work = (from, some) => some.map((name) => queueOf(name, from).work(() => name, { onError() {} }));

async function assertServed(some) {
  const receipts = await Promise.all(some.map((name) => queueOf(name).add('x')));
  const results = some.map((name, index) => queueOf(name).result(receipts[index], { timeoutMs: 120_000 }));
  assert.deepEqual(await Promise.all(results), some);
}

/** Resolves once the sessions have been renewed a dozen times with no tick, read or commit, and no poll but the unshared ones. */
async function asleep(t) {
  const { prototype } = QueueRunner;
  const spies = [
    t.mock.method(prototype, 'tick'),
    t.mock.method(prototype, 'commit'),
    t.mock.method(QueuePeers.prototype, 'readLocal'),
  ];
  const polls = t.mock.method(prototype, 'poll');
  const renewals = t.mock.method(SharedWaits.prototype, 'serve');
  await waitFor('the queues to sleep', () => {
    const polling = new Set(polls.mock.calls.map((call) => call.this));
    if (polling.size > 4 || spies.some(({ mock }) => mock.callCount() > 0))
      for (const { mock } of [...spies, polls, renewals]) mock.resetCalls();
    return renewals.mock.callCount() >= 12;
  });
  t.mock.restoreAll();
}

test('idle queues with workers, parked jobs, results and schedules do nothing until something is due', async (t) => {
  await using own = await connect({ url: fleet.url });
  // The partitions forget this producer when the clock advances, so it could not safely retry a slow write afterward.
  const [delayed, scheduled, finished] = names.slice(-3).map((name) => queueOf(name, own));
  work(own, names);
  await queues.create('unattended');
  await queueOf('unattended').addMany(Array.from({ length: 6_000 }, () => ({ value: 'x'.repeat(100) })));
  await delayed.add('x', { delayMs: dayMs });
  await scheduled.schedule('nightly', { everyMs: dayMs }, 'x');
  await finished.result(await finished.add('x', { jobId: 'once' }));
  await attended(names);
  const moments = t.mock.method(QueueRunner.prototype, 'moment');
  await describeAll([...names.slice(-3), 'unattended']);
  const runners = new Map(moments.mock.calls.map((call) => [call.this.topic.name, call.this]));
  await asleep(t);

  // A call would wake the queue, so the test looks at the runners.
  const [ofDelayed, ofScheduled, ofFinished] = names.slice(-3).map((name) => runners.get(name));
  const [reader] = runners.get('unattended').readers;
  await queueOf('unattended').add('x');
  await waitFor('the new end of the backlog', () => reader.highWatermark === 6_001);
  await client.admin.deleteRecords([{ topic: 'unattended', partition: 0, beforeOffset: 6_001 }]);
  await waitFor('the deletion', () => reader.logStartOffset === 6_001);
  assert.equal(ofFinished.queue.index.rememberedCount, 1);
  fleet.clock.advance(dayMs + 1_000);
  await waitFor('the due jobs', () => ofDelayed.events.completed === 1 && ofScheduled.events.completed === 1);
  await waitFor('the ID to expire', () => ofFinished.queue.index.rememberedCount === 0);
  await assertServed(names);
});

test('the results of many queues are awaited in shared calls', async (t) => {
  await using own = await connect({ url: fleet.url });
  const calls = t.mock.method(SharedWaits.prototype, 'serve');
  const receipts = await Promise.all(names.map((name) => queueOf(name).add('x')));
  const results = names.map((name, index) => queueOf(name, own).result(receipts[index], { timeoutMs: 120_000 }));
  const shared = () => calls.mock.calls.flatMap((call) => call.arguments[0].waits).filter((w) => w.request.isAllowed);
  await waitFor('the shared waits', () => shared().length >= 50);
  work(own, names);
  assert.deepEqual(await Promise.all(results), names);
});

test('over HTTP/1.1, a deleted queue or a closed worker does not disturb the others', async () => {
  await using own = await connectWeb({ url: fleet.url });
  const some = names.slice(0, 12);
  await queues.create('deleted');
  const [deleted, closed] = work(own, [...some, 'deleted']).reverse();
  await attended([...some, 'deleted']);
  await Promise.all([assert.rejects(deleted.done, { code: 'TOPIC_NOT_FOUND' }), queues.delete('deleted')]);
  await closed.close();
  await attended([some.pop()], 0);
  await assertServed(some);
});

test('a job wakes one of several idle workers for a prefix', async (t) => {
  await using stack = new AsyncDisposableStack();
  for (let count = 0; count < 4; count++)
    stack.use(await connect({ url: fleet.url })).work({ queuePrefix: 'tenant-' }, (job) => job.queue);
  await attended(names, 4);
  const polls = t.mock.method(QueueRunner.prototype, 'poll');
  // The offer never times out, which would wake the other workers too.
  const { offer } = WaitingPolls.prototype;
  const offers = t.mock.method(WaitingPolls.prototype, 'offer', function (readyCount) {
    offer.call(this, readyCount, 0);
    return Number.POSITIVE_INFINITY;
  });
  await assertServed([names[20]]);
  await attended([names[20]], 4);
  const ofQueue = polls.mock.calls.filter((call) => call.this.topic.name === names[20]);
  assert.equal(new Set(ofQueue.map((call) => call.arguments[0].workerId)).size, 1);
  offers.mock.restore();
  await assertServed(names);
});

test('shared waits follow their queues to other brokers, with and without a gateway', async () => {
  await using direct = await connect({ brokers: fleet.brokers });
  await using routed = await connect({ url: fleet.url });
  const some = names.slice(0, 30);
  work(direct, some.slice(0, 15));
  work(routed, some.slice(15));
  await attended(some);
  await fleet.broker(2).kill();
  await assertServed(some);
  await attended(some);
});
