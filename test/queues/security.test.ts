/** A queue has the ACLs and quotas of its topic. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { create, toBinary } from '@bufbuild/protobuf';
import { createClient } from '@connectrpc/connect';
import { connect } from '@fleetmq/client/node';
import { PollJobsRequestSchema, QueueService } from '@fleetmq/gen/client/queue';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startAccessCluster } from '../security/testing/access-cluster.ts';
import { plainWorkerTest } from './testing/worker-kinds.ts';

const cluster = await startAccessCluster();
after(() => cluster[Symbol.asyncDispose]());
const { fleet } = cluster;
const { queues } = fleet.client.admin;

async function connectAs(name, ...grants) {
  const { token } = await cluster.user(name, ...grants);
  return await connect({ url: fleet.url, tls: { ca: fleet.security.ca }, auth: { token } });
}

plainWorkerTest('adding needs WRITE, and a worker stops when it loses READ', async () => {
  await queues.create('guarded');
  await using writer = await connectAs('writer', 'WRITE topic guarded');
  await using reader = await connectAs('reader', 'READ topic guarded');
  const quiet = { onError: () => undefined };
  await assert.rejects(reader.queue('guarded').add('x'), { code: 'UNAUTHORIZED' });
  await assert.rejects(writer.queue('guarded').work(assert.fail, quiet).done, { code: 'UNAUTHORIZED' });

  let runs = 0;
  const stopped = assert.rejects(reader.queue('guarded').work(() => runs++, quiet).done, { code: 'UNAUTHORIZED' });
  await writer.queue('guarded').add('x');
  await waitFor('the worker to wait again', async () => {
    const { waiting, running, workers } = await queues.describe('guarded');
    return waiting + running === 0 && workers === 1;
  });
  await cluster.revoke('reader', 'READ topic guarded');
  await writer.queue('guarded').add('y');
  await stopped;
  assert.equal(runs, 1);
});

test('a worker over its consume quota gets no more jobs, but settles those that it has', async () => {
  await queues.create('metered');
  await fleet.client.queue('metered').addMany([1, 2].map(() => ({ value: 'x'.repeat(100_000) })));
  await using client = await connectAs('greedy', 'READ topic metered');
  const setQuota = (consumeBytesPerSecond) =>
    cluster.root.admin.setQuotas({ quotas: [{ user: 'greedy', consumeBytesPerSecond }] });
  await setQuota(100n);
  const attempts = [];
  await using _worker = client.queue('metered').work(({ attempt }) => attempts.push(attempt), {
    onError: () => undefined,
  });
  const hasWaiting = (count) => async () => {
    const { waiting, running } = await queues.describe('metered');
    return waiting === count && running === 0;
  };
  await waitFor('the first job to complete', hasWaiting(1));
  assert.deepEqual(attempts, [1]);
  await setQuota(100_000_000n);
  await waitFor('the second job to complete', hasWaiting(0));
  assert.deepEqual(attempts, [1, 1]);
});

plainWorkerTest('workers that share a call have their own ACLs, and are held to the consume quota', async () => {
  for (const name of ['kept', 'revoked', 'filler']) await queues.create(name);
  await using client = await connectAs('tenant', 'READ topic kept', 'READ topic revoked', 'READ topic filler');
  const quiet = { onError: () => undefined };
  const until = (name, isWanted) => waitFor(name, async () => isWanted(await queues.describe(name)));
  for (let count = 0; count < 4; count++) client.queue('filler').work(assert.fail, quiet);
  await until('filler', ({ workers }) => workers === 4);
  const attempts = [];
  client.queue('kept').work(({ attempt }) => attempts.push(attempt), quiet);
  const stopped = assert.rejects(client.queue('revoked').work(assert.fail, quiet).done, { code: 'UNAUTHORIZED' });
  await until('revoked', ({ workers }) => workers === 1);
  await cluster.revoke('tenant', 'READ topic revoked');
  await stopped;

  const setQuota = (consumeBytesPerSecond) =>
    cluster.root.admin.setQuotas({ quotas: [{ user: 'tenant', consumeBytesPerSecond }] });
  await setQuota(100n);
  // The call that was already waiting is not charged.
  await fleet.client.queue('kept').addMany([1, 2, 3].map(() => ({ value: 'x'.repeat(100_000) })));
  await until('kept', ({ waiting, running, workers }) => waiting < 3 && running + workers === 0);
  assert.ok(attempts.length < 3);
  await setQuota(100_000_000n);
  await until('kept', ({ waiting, running }) => waiting + running === 0);
  assert.deepEqual(attempts, [1, 1, 1]);
});

test('a session reveals nothing of a forbidden queue, or to another user', async () => {
  await queues.create('private');
  await fleet.client.queue('private').add('secret');
  const { coordinatorId } = await queues.describe('private');
  const poll = { queue: 'private', workerId: 'w', requestId: 1, maxJobs: 1 };
  const value = toBinary(PollJobsRequestSchema, create(PollJobsRequestSchema, poll));
  const call = { sessionId: 'same', sequence: 1, waits: [{ id: 1, request: { case: 'pollJobs', value } }] };
  const responseTo = async (...user) => {
    const { transport } = (await cluster.user(...user)).gateway;
    const request = { coordinatorId, call, maxWait: { seconds: 30n } };
    return (await createClient(QueueService, transport).shareWaits(request)).ended[0].response;
  };
  assert.equal(await responseTo('outsider', 'READ topic other'), undefined);
  assert.match(Buffer.from(await responseTo('insider', 'READ topic private')).toString(), /secret/);
});

test('a worker without WRITE on the stream topic fails its job with advice', async () => {
  await fleet.client.admin.topics.create('tokens');
  await queues.create('streamed', { streamTopic: 'tokens', attempts: 1, keepResultsMs: 600_000 });
  await using client = await connectAs('mute', 'READ topic streamed');
  await using _worker = client.queue('streamed').work((job) => void job.write('x'), { onError() {} });
  const queue = fleet.client.queue('streamed');
  await assert.rejects(queue.result(await queue.add('x')), /cannot write to tokens, .*needs WRITE on that topic/);
});

test("DELETE on a queue erases its jobs' chunks, and nothing else in the stream topic", async () => {
  const { client } = fleet;
  await client.admin.topics.create('mixed', { config: { erasable: 'true' } });
  await client.producer().send('mixed', 'no chunk', { key: 'ann', headers: { 'fleetmq-subject': 'ann' } });
  await queues.create('asked', { streamTopic: 'mixed', keepResultsMs: 600_000 });
  const queue = client.queue('asked');
  await using _worker = queue.work((job) => job.write('answer'));
  await queue.result(await queue.add('question', { key: 'ann' }));
  await using eraser = await connectAs('eraser', 'DELETE topic asked');
  const { chunkCount } = await eraser.admin.erase('asked', { anyOf: [{ subject: 'ann' }, { key: 'ann' }] });
  const left = await Array.fromAsync(client.consumer({ topic: 'mixed', from: 'earliest', until: 'end' }));
  assert.deepEqual([chunkCount, left.map(({ offset }) => offset)], [2, [0]]);
});

test('choosing a stream topic needs WRITE, CREATE or ALTER on it, but keeping one does not', async () => {
  await queues.create('b.jobs');
  await queues.create('a.old', { streamTopic: 'b.orders' });
  await using tenant = await connectAs('tenant', 'ALL topic a.*', 'READ topic b.orders');
  const { admin } = tenant;
  const refusal = { code: 'UNAUTHORIZED', message: /needs WRITE, CREATE or ALTER on that topic/ };
  await assert.rejects(admin.queues.create('a.new', { streamTopic: 'b.orders' }), refusal);
  await admin.queues.create('a.new', { streamTopic: 'a.chunks' });
  for (const name of ['b.orders', ' b.orders ', 'b.jobs'])
    await assert.rejects(admin.topics.configure('a.new', { config: { 'queue.stream.topic': name } }), refusal);

  await admin.queues.create('a.old', { streamTopic: 'b.orders', ifNotExists: true });
  await admin.queues.configure('a.old', { attempts: 5 });
  await admin.queues.configure('a.old', { streamTopic: 'b.orders' });
  await admin.queues.configure('a.old', { streamTopic: false });
  await assert.rejects(admin.queues.configure('a.old', { streamTopic: 'b.orders' }), refusal);
  for (const operation of ['WRITE', 'CREATE', 'ALTER']) {
    await cluster.grant('tenant', `${operation} topic b.${operation}`);
    await admin.queues.configure('a.new', { streamTopic: `b.${operation}` });
  }
});

test('a worker for a prefix skips the queues that it may not read, until it may', async () => {
  const names = ['acl.open.a', 'acl.visible', 'acl.hidden'];
  for (const name of names) {
    await queues.create(name);
    await fleet.client.queue(name).add('x');
  }
  await using client = await connectAs('pool', 'READ topic acl.open.*', 'DESCRIBE topic acl.visible');
  const [runs, errors] = [[], []];
  client.work({ queuePrefix: 'acl.' }, (job) => runs.push(job.queue), { onError: (error) => errors.push(error) });
  await waitFor('a job and a refusal', () => runs.length > 0 && errors.length > 0);
  assert.deepEqual(runs, ['acl.open.a']);
  await cluster.grant('pool', 'READ topic acl.*');
  await waitFor('the other jobs', () => runs.length === names.length);
  assert.deepEqual([errors.length, errors[0].code], [1, 'UNAUTHORIZED']);
  assert.match(errors[0].message, /skips queue acl\.visible/);
});
