/**
 * An ordinary action of a caller is never logged or reported as the server's error. Each action is applied to every
 * streaming RPC and every unary one that waits, in each protocol, at the gateway and at a broker.
 */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { errorCatalogue } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { startOtlpReceiver } from '../../tracing/testing/otlp-receiver.ts';
import { definitions, recordsWith, stubsOf } from '../testing/stubs.ts';
import { complaintLog } from './testing/complaints.ts';
import { grpcCaller, http1Caller, startRelay } from './testing/raw-calls.ts';

const receiver = await startOtlpReceiver();
Object.assign(process.env, {
  OTEL_EXPORTER_OTLP_ENDPOINT: receiver.url,
  OTEL_TRACES_SAMPLER: 'parentbased_always_off',
  OTEL_BSP_SCHEDULE_DELAY: '200',
  OTEL_METRIC_EXPORT_INTERVAL: '1500',
});
const log = complaintLog();
const tracing = { 'tracing.spans-per-second': 10_000 };
const fleet = await startFleet({
  controllers: 1,
  brokers: 1,
  topics: { quiet: { partitions: 1 }, written: { partitions: 1 } },
  settings: { gateway: tracing, broker: { ...tracing, 'groups.partitions': 1 } },
  logger: log.logger,
});
const rpc = stubsOf(fleet.url);
after(async () => {
  rpc[Symbol.dispose]();
  await fleet[Symbol.asyncDispose]();
  receiver.close();
});

await fleet.client.admin.queues.create('empty', { partitions: 1 });
await fleet.client.admin.queues.create('unworked', { partitions: 1 });
await rpc.Publish({ topic: 'unworked', messages: [{ text: 'job', delay: { seconds: 86_400 } }] });
await rpc.Work({ queue: 'empty', leave: true });
await rpc.DescribeQueue({ queue: 'unworked' });
await rpc.DescribeQueue({ queue: 'empty' });
await rpc.JoinGroup({ groupId: 'first', topics: ['quiet'] });
await rpc.LoadChunk({
  header: { topic: 'written', format: 'ndjson', loadId: 'first' },
  chunk: chunkOf('1\n'),
  last: true,
});

const wait = { seconds: 20 };
/** It waits for a version that never comes, and after 5 s the server rightly reports that it is behind. */
const mayTimeOut = 'GetTopicMetadata';
let counter = 0;

function chunkOf(text) {
  return { data: Buffer.from(text) };
}

/** Returns `[RPC, ...requests]` for each call. `named` maps the name of each topic and queue. */
async function callsFor(listener, named) {
  const id = `id-${counter++}`;
  const topic = named('quiet');
  const topicPartition = { topic, partition: 0 };
  const partitions = [{ topicPartition }];
  const write = { topicPartition: { topic: named('written') }, records: recordsWith(['1']), acks: 'ACK_ALL' };
  const poll = { queue: named('empty'), workerId: id, requestId: 1, maxJobs: 1, maxWait: wait };
  const shared = {
    id: 1,
    method: definitions.PollJobs.path,
    message: encode('PollJobs', { ...poll, workerId: `${id}s` }),
  };
  const everywhere = [
    ['Fetch', { partitions, maxWait: wait }],
    ['FetchBatch', { topics: [topic], maxWait: wait }],
    ['Subscribe', { partitions }],
    ['ProduceStream', write, write],
    ['GetTopicMetadata', { topics: [topic], minMetadataVersion: 1e9 }],
    ['PollJobs', poll],
    ['AwaitJobs', { queue: named('unworked'), jobs: [{}], maxWait: wait }],
    ['StreamCalls', shared],
  ];
  if (listener === 'broker') return everywhere;
  const { memberId, memberEpoch } = await rpc.JoinGroup({ groupId: id, topics: [topic.replace('/?', '')] });
  const query = { topics: [topic], follow: true };
  const header = { topic: named('written'), format: 'ndjson', loadId: id };
  return [
    ...everywhere,
    ['Subscribe', { groupId: id, memberId, memberEpoch }],
    ['SubscribeKeys', { topic, selection: { keys: [Buffer.from('k')] }, partitions: [{}] }],
    ['OpenFeeds', { calls: [{ subscribe: encode('Subscribe', { partitions }) }] }],
    ['StreamingService.Subscribe', { topics: [topic], clusterEvents: ['topic', 'group'] }],
    ['InteractiveQuery', { start: query }],
    ['OpenQuery', { query }],
    ['BulkLoad', { header }, { chunk: chunkOf('1\n2') }],
    ['VerifyBackup', {}],
    ['Pull', { topic, wait }],
    ['Pull', { topic, wait, group: `${id}-pull` }],
    ['Work', { queue: named('empty'), wait }],
  ];
}

function encode(name, request) {
  return definitions[name].requestSerialize(request);
}

/** Gives the calls that have been started the turns to reach their wait. No result depends on whether they have. */
async function roundTrips() {
  for (let round = 0; round < 5; round++)
    await rpc.ListOffsets({ partitions: [{ topicPartition: { topic: 'quiet' } }] });
}

const each = (method) => (calls) => calls.map((call) => call[method]());
const actions = {
  'cancelling at once': { isEarly: true, act: each('cancel') },
  'cancelling while waiting': { act: each('cancel') },
  'cancelling before the request is complete': { isUnfinished: true, act: each('cancel') },
  'resetting the connection': { act: (_, relay) => relay.cut('resetAndDestroy') },
  'closing the connection before the request is complete': {
    isUnfinished: true,
    act: (_, relay) => relay.cut('destroy'),
  },
  'half-closing': { act: each('halfClose') },
  'an unknown topic': { named: (name) => `no-${name}` },
  'an invalid name': { named: (name) => `${name}/?` },
};
/** A server that is slower than the deadline may report that as its own failure, so these are judged less strictly. */
const deadlines = {
  'a deadline that expires at once': { timeoutMs: 1 },
  'a deadline that expires while waiting': { timeoutMs: 3_000, act: () => fleet.clock.advance(3_000) },
};
const callers = {
  gRPC: grpcCaller,
  'gRPC-Web': (url) => http1Caller(url, 'grpc-web'),
  Connect: (url) => http1Caller(url, 'connect'),
};
const places = [
  ['gateway', fleet.url, 'gRPC'],
  ['gateway', fleet.url, 'gRPC-Web'],
  ['gateway', fleet.url, 'Connect'],
  ['broker', `http://${fleet.brokers[0]}`, 'gRPC'],
];

const traces = new Map();

function tracedAs(title) {
  const traceId = String(traces.size + 1).padStart(32, '0');
  traces.set(traceId, title);
  return { traceparent: `00-${traceId}-${'1'.repeat(16)}-01` };
}

/** Returns the series of the metrics that count calls and writes by their code, once each node has exported them again. */
async function countsByCode() {
  const counts = new Map();
  receiver.metrics.length = 0;
  for (const service of ['fleetmq-gateway', 'fleetmq-broker']) {
    const isCalls = (metric) => metric.service === service && metric.name.startsWith('fleetmq_request_duration');
    // The first export may have been collected before this function was called.
    await waitFor(`${service} exports no metrics`, () => receiver.metrics.filter(isCalls).length > 1 || undefined);
  }
  for (const { service, name, points } of receiver.metrics) {
    for (const { labels, count, value } of points) {
      const isServers = ['internal', 'unavailable', 'data_loss'].includes(errorCatalogue[labels.code]?.status);
      if (isServers && labels.method !== mayTimeOut)
        counts.set(`${service} ${name} ${labels.method} ${labels.code}`, count ?? value);
    }
  }
  return counts;
}

const conditionCodes = async () => (await rpc.ListConditions({})).conditions.map(({ code }) => code);
const countsBefore = await countsByCode();
const conditionsBefore = await conditionCodes();
log.take();

async function check(action, { act, isEarly, named = (name) => name, ...options }) {
  const faults = [];
  for (const [listener, url, protocol] of places) {
    const title = `${action}, over ${protocol} at the ${listener}`;
    using relay = await startRelay(url);
    using caller = callers[protocol](relay.url);
    const headers = tracedAs(title);
    const calls = (await callsFor(listener, named))
      // HTTP/1.1 cannot stream in both directions.
      .filter(([name]) => protocol === 'gRPC' || !(definitions[name].requestStream && definitions[name].responseStream))
      .map(([name, ...requests]) => {
        const messages = requests.map((request) => encode(name, request));
        return { name, ...caller.start(definitions[name], messages, { ...options, headers }) };
      });
    if (!isEarly) await roundTrips();
    act?.(calls, relay);
    await roundTrips();
    for (const { name, cancel, ended } of calls) {
      cancel();
      const status = await ended;
      if (status === 'INTERNAL' || status === 'UNKNOWN') faults.push(`${title}: ${name} ended with ${status}`);
    }
    faults.push(...log.take().map((line) => `${title}: ${line}`));
  }
  assert.deepEqual(faults, []);
}

for (const [action, options] of Object.entries(actions)) test(action, () => check(action, options));

const departures = {
  leaves: (member) => rpc.LeaveGroup(member),
  'is removed': (member) => rpc.RemoveMember(member),
  'is replaced by its next instance': ({ groupId }) => rpc.JoinGroup({ groupId, topics: ['quiet'], instanceId: 'one' }),
};
for (const [departure, depart] of Object.entries(departures)) {
  test(`a subscribed member ${departure}`, async () => {
    for (const [, url, protocol] of places.filter(([listener]) => listener === 'gateway')) {
      const groupId = `id-${counter++}`;
      const { memberId, memberEpoch } = await rpc.JoinGroup({ groupId, topics: ['quiet'], instanceId: 'one' });
      const member = { groupId, memberId, memberEpoch };
      using caller = callers[protocol](url);
      const headers = tracedAs(`a member ${departure}, over ${protocol}`);
      const { ended } = caller.start(definitions.Subscribe, [encode('Subscribe', member)], { headers });
      await roundTrips();
      await depart(member);
      fleet.clock.advance(1_000);
      assert.match(await ended, /^(NOT_FOUND|FAILED_PRECONDITION)$/);
    }
    assert.deepEqual(log.take(), []);
  });
}

test("a refusal's message reaches grpc-js without escapes", async () => {
  await assert.rejects(rpc.DescribeTopic({ name: 'a, b: 100%' }), { details: /a, b: 100%/ });
});

test("no metric counts a failure of the server's", async () => {
  assert.deepEqual(await countsByCode(), countsBefore);
});

for (const [action, options] of Object.entries(deadlines)) test(action, () => check(action, options));

test('no span has the status ERROR', async () => {
  using caller = grpcCaller(fleet.url);
  const headers = tracedAs('the last call');
  const request = encode('ListOffsets', { partitions: [{ topicPartition: { topic: 'quiet' } }] });
  await caller.start(definitions.ListOffsets, [request], { headers }).ended;
  await receiver.trace([...traces.keys()].at(-1), 2);
  const failed = receiver.spans
    .filter(({ isError, name }) => isError && !name.endsWith(mayTimeOut))
    .map(
      (span) =>
        `${traces.get(span.traceId)}: ${span.service} ${span.name}: ${span.attributes['fleetmq.error.message']}`,
    )
    .filter((line) => !line.startsWith('a deadline') || /: the deadline of (1|3000) ms/.test(line));
  assert.deepEqual(failed, []);
});

test('the cluster has no new condition', async () => {
  const added = (await conditionCodes()).filter((code) => !conditionsBefore.includes(code));
  assert.deepEqual(added, []);
  assert.deepEqual(log.take(), []);
});
