/** PollQueues as a generated stub calls it. joint-polls.test.ts has the prefix worker's use of it. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { toBinary } from '@bufbuild/protobuf';
import { createClient } from '@connectrpc/connect';
import { JobOutcome, PollQueuesResponseSchema, QueueService } from '@fleetmq/gen/client/queue';
import { ErrorCode, ErrorCodeSchema } from '@fleetmq/gen/common/errors';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { QueueRunner } from '../../services/broker/src/shell/queues/queue-runner.ts';
import { WaitingPolls } from '../../services/broker/src/shell/queues/waiting-polls.ts';
import { clientListeners, startAccessCluster } from '../security/testing/access-cluster.ts';

const cluster = await startAccessCluster();
after(() => cluster[Symbol.asyncDispose]());
const { client } = cluster.fleet;
const { queues } = client.admin;
const stubOf = ({ transport }) => createClient(QueueService, transport);
const root = stubOf(cluster.root);

const pollOf = (queue, fields) => ({ queue, workerId: 'worker', requestId: 1, maxJobs: 1, ...fields });
const pollAll = async (rpc, polls) => (await rpc.pollQueues({ coordinatorId: 1, polls })).responses;
/** Returns the offsets of the response's jobs, or its error. */
const outcomeOf = ({ errorCode, jobs }) =>
  errorCode ? ErrorCodeSchema.value[errorCode].localName : jobs.map(({ offset }) => Number(offset));

/** Resolves once the jobs can be leased without waiting. */
async function createWithJobs(names, values = ['x']) {
  for (const name of names) {
    await queues.create(name, { leaseMs: 3_600_000 });
    await client.queue(name).addMany(values.map((value) => ({ value })));
    const watch = pollOf(name, { workerId: 'watcher', maxJobs: 0, watch: true, maxWait: { seconds: 1n } });
    await waitFor(`the jobs of ${name}`, async () => (await root.pollJobs(watch)).readyJobs === values.length);
  }
}

for (const listener of clientListeners) {
  test(`at the ${listener}, a forbidden, deleted or invalid queue fails only its own poll`, async () => {
    const [first, last, deleted, topic] = ['first', 'last', 'deleted', 'topic'].map((name) => `${listener}.${name}`);
    const forbidden = `forbidden.${listener}`;
    await createWithJobs([first, last, deleted, forbidden]);
    await queues.delete(deleted);
    await cluster.createTopics(topic);
    const rpc = stubOf((await cluster.user(`at-${listener}`, `READ topic ${listener}.*`))[listener]);
    const cases = [
      [pollOf(first), [0]],
      [pollOf(forbidden), 'UNAUTHORIZED'],
      [pollOf('forbidden.absent'), 'UNAUTHORIZED'],
      [pollOf(deleted), 'NOT_AVAILABLE'],
      [pollOf(topic), 'NOT_AVAILABLE'],
      [pollOf(`${listener}.no spaces`), 'NOT_AVAILABLE'],
      [pollOf(last, { workerId: '' }), 'INVALID_REQUEST'],
      [pollOf(last, { maxJobs: 1_001 }), 'INVALID_REQUEST'],
      [pollOf(last), [0]],
    ];
    const responses = await pollAll(
      rpc,
      cases.map(([poll]) => poll),
    );
    assert.deepEqual(
      responses.map(outcomeOf),
      cases.map(([, outcome]) => outcome),
    );
    assert.partialDeepStrictEqual(await queues.describe(forbidden), { waiting: 1, running: 0 });
  });
}

test('a queue whose records cannot be read holds up no other, and PollJobs collects its job', async (t) => {
  const names = ['stall.before', 'stall.stalled', 'stall.after'];
  await createWithJobs(names, ['x', 'y']);
  const readable = Promise.withResolvers();
  const { withRecords } = QueueRunner.prototype;
  t.mock.method(QueueRunner.prototype, 'lacksRecords', () => true);
  t.mock.method(QueueRunner.prototype, 'withRecords', async function (...args) {
    if (this.topic.name === 'stall.stalled') await readable.promise;
    return await withRecords.apply(this, args);
  });
  const polls = names.map((name) => pollOf(name));
  assert.deepEqual((await pollAll(root, polls)).map(outcomeOf), [[0], 'NOT_AVAILABLE', [0]]);
  readable.resolve();
  assert.deepEqual(outcomeOf(await root.pollJobs(polls[1])), [0]);
  assert.partialDeepStrictEqual(await queues.describe('stall.stalled'), { waiting: 1, running: 1 });
});

for (const isRetry of [false, true]) {
  test(`large jobs keep the response ${isRetry ? 'to a retry ' : ''}under 4 MiB, and PollJobs gets the others`, async () => {
    const names = Array.from({ length: 6 }, (_, index) => `large-${isRetry}.${index}`);
    await createWithJobs(names, ['x'.repeat(900_000)]);
    const polls = names.map((name) => pollOf(name));
    // The records of jobs that are already leased are no longer cached, so their size is known only once they are read.
    if (isRetry) for (const poll of polls) await root.pollJobs(poll);
    const response = await root.pollQueues({ coordinatorId: 1, polls });
    assert.ok(toBinary(PollQueuesResponseSchema, response).length < 4 * 1_048_576);
    assert.deepEqual(new Set(response.responses.flatMap(outcomeOf)), new Set([0, 'NOT_AVAILABLE']));
    for (const [index, { errorCode }] of response.responses.entries())
      if (errorCode !== ErrorCode.OK) assert.deepEqual(outcomeOf(await root.pollJobs(polls[index])), [0]);
  });
}

for (const listener of clientListeners) {
  test(`at the ${listener}, a caller over its consume quota leases nothing, but its reports apply`, async () => {
    const user = `greedy-${listener}`;
    const [reported, other] = [`${user}.reported`, `${user}.other`];
    await createWithJobs([reported, other], ['x'.repeat(100_000), 'y']);
    await cluster.root.admin.setQuotas({ quotas: [{ user, consumeBytesPerSecond: 100n }] });
    const rpc = stubOf((await cluster.user(user, `READ topic ${user}.*`))[listener]);
    assert.deepEqual((await pollAll(rpc, [pollOf(reported)])).map(outcomeOf), [[0]]);
    const reports = [{ offset: 0n, leaseRequestId: 1, outcome: JobOutcome.COMPLETED }];
    const responses = await pollAll(rpc, [pollOf(reported, { requestId: 2, reports }), pollOf(other)]);
    assert.deepEqual(responses.map(outcomeOf), [[], 'LIMIT_EXCEEDED']);
    assert.partialDeepStrictEqual(await queues.describe(reported), { waiting: 1, running: 0 });
    assert.partialDeepStrictEqual(await queues.describe(other), { waiting: 2, running: 0 });
  });
}

test('a poll does not wait for a job, whatever its max_wait', async (t) => {
  await queues.create('empty');
  await queues.describe('empty');
  const waits = t.mock.method(WaitingPolls.prototype, 'wait');
  const polls = [pollOf('empty', { maxWait: { seconds: 30n }, lingerMs: 1_000 })];
  assert.deepEqual([(await pollAll(root, polls)).map(outcomeOf), waits.mock.callCount()], [[[]], 0]);
});
