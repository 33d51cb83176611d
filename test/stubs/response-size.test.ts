/** No RPC that returns records may exceed the 4 MiB that a stock stub accepts, however much its caller requests. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, test } from 'node:test';
import { zstdCompressSync } from 'node:zlib';
import { create, toBinary } from '@bufbuild/protobuf';
import { RecordBatchSchema } from '@fleetmq/gen/common/types';
import { startFleet } from '@fleetmq/testkit';
import { bytes, duration, first, kib, mib, times, unique } from './claims/testing/rows.ts';
import { definitions, stubsOf } from './testing/stubs.ts';

const key = Buffer.from('k');
const maxBytes = 50 * mib;
const maxWait = duration(30_000);
const earliest = { boundary: 'OFFSET_BOUNDARY_EARLIEST' };
/** Almost the most that a batch may decompress to. Its random part keeps the compression ratio within the limit. */
const largest = Buffer.concat([randomBytes(32 * kib), bytes(4 * mib - 97 * kib)]);

/** Each topic's number of partitions, and the batches of each partition as lists of values. */
const backlogs = {
  plain: { partitions: 1, batches: times(40, () => [bytes(250 * kib)]) },
  wide: { partitions: 40, batches: [[bytes(250 * kib)]] },
  zipped: { partitions: 4, isCompressed: true, batches: times(2, () => times(10, () => bytes(250 * kib))) },
  uneven: { partitions: 2, isCompressed: true, batches: [[bytes(900 * kib)], [largest], [bytes(900 * kib)]] },
};

const settings = { broker: { 'groups.partitions': 1 } };
const fleet = await startFleet({ controllers: 1, brokers: 1, settings });
const gateway = stubsOf(fleet.url);
const broker = stubsOf(`http://${fleet.brokers[0]}`);
after(async () => {
  gateway[Symbol.dispose]();
  broker[Symbol.dispose]();
  await fleet[Symbol.asyncDispose]();
});

async function fill(topic, { partitions, batches, isCompressed }, fields) {
  for (const values of batches) {
    const records = values.map((value) => ({ value, ...fields }));
    const content = isCompressed ? { batch: compressed(records) } : { records };
    for (const target of partitionsOf(topic, partitions))
      await gateway.Produce({ ...target, ...content, acks: 'ACK_ALL' });
  }
}

function compressed(records) {
  const compressedRecords = zstdCompressSync(toBinary(RecordBatchSchema, create(RecordBatchSchema, { records })));
  return { compressionType: 2, compressedRecords, recordCount: records.length };
}

function partitionsOf(topic, count) {
  return times(count, (partition) => ({ topicPartition: { topic, partition } }));
}

/** Counts the records of a FetchResponse, and asserts that only a single batch exceeds 3 MiB. */
function countFetched({ partitions }) {
  const batches = partitions.flatMap((partition) => partition.batches);
  const size = batches.flatMap(({ records }) => records).reduce((sum, { value }) => sum + value.length, 0);
  assert.ok(batches.length <= 1 || size <= 3 * mib, `a response has ${size} bytes in ${batches.length} batches`);
  return batches.reduce((sum, { recordCount }) => sum + recordCount, 0);
}

/** Reads a stream until `countOf` its responses adds up to `total`, and returns that sum. */
async function drain(stream, total, countOf) {
  let count = 0;
  await first(stream, (response) => {
    count += countOf(response);
    return count >= total;
  });
  return count;
}

/** Passes each response to the next `call` until `countOf` the responses adds up to `total`, and returns that sum. */
async function repeat(call, total, countOf) {
  let count = 0;
  for (let response = {}; count < total; count += countOf(response)) response = await call(response);
  return count;
}

/** A member that commits every response. */
async function subscribeAsMember({ topic, total }, fields) {
  const groupId = unique();
  const { memberId, memberEpoch } = await gateway.JoinGroup({ groupId, topics: [topic] });
  const member = { groupId, memberId, memberEpoch };
  let count = 0;
  const stream = gateway.Subscribe({ ...member, maxBytes, ...fields });
  for await (const response of stream.iterator({ destroyOnReturn: false })) {
    count += countFetched(response);
    if (count >= total) break;
    member.memberEpoch = response.memberEpoch || member.memberEpoch;
    const offsets = response.partitions.map(({ topicPartition, nextOffset }) => ({
      topicPartition,
      offset: nextOffset,
    }));
    if (offsets.length > 0) await gateway.CommitOffsets({ ...member, offsets });
  }
  stream.on('error', () => undefined).cancel();
  return count;
}

const countMessages = ({ messages }) => messages.length;
const countJobs = ({ jobs }) => jobs.length;

const atBothListeners = {
  Fetch(rpc, { partitions, total }) {
    const next = ({ partitions: results }) =>
      partitions.map((each, index) => ({ ...each, fetchOffset: results?.[index].nextOffset }));
    return repeat((last) => rpc.Fetch({ partitions: next(last), maxBytes, maxWait }), total, countFetched);
  },
  FetchBatch: (rpc, { topic, total }) =>
    repeat(({ cursor }) => rpc.FetchBatch({ topics: [topic], cursor, maxBytes, maxWait }), total, countFetched),
  Subscribe: (rpc, { partitions, total }) => drain(rpc.Subscribe({ partitions, maxBytes }), total, countFetched),
};

const atGatewayOnly = {
  "a member's Subscribe": (backlog) => subscribeAsMember(backlog, { maxUncommitted: 1_000 }),
  "a member's Subscribe that gets parts of compressed batches": (backlog) =>
    subscribeAsMember(backlog, { acceptedCodecs: ['COMPRESSION_ZSTD'], maxUncommitted: 19 }),
  OpenFeeds({ partitions, total }) {
    const { requestSerialize, responseDeserialize } = definitions.Subscribe;
    const stream = gateway.OpenFeeds({ calls: [{ subscribe: requestSerialize({ partitions, maxBytes }) }] });
    return drain(stream, total, ({ message, error }) => {
      assert.equal(error, null);
      return countFetched(responseDeserialize(message));
    });
  },
};

/** The RPCs without `max_bytes`, which limit their responses themselves. */
const selfLimited = {
  SubscribeKeys({ topic, partitions, total }) {
    const request = {
      topic,
      selection: { keys: [key] },
      partitions: partitions.map((_, partition) => ({ partition })),
    };
    return drain(gateway.SubscribeKeys(request), total, countFetched);
  },
  History({ topic, total }) {
    const request = { topic, selection: { keys: [key] }, limit: 10_000 };
    return repeat(({ startOffsets }) => gateway.History({ ...request, endOffsets: startOffsets }), total, countFetched);
  },
  'MessageService.History'({ topic, total }) {
    const call = ({ older }) => gateway['MessageService.History']({ topic, keys: ['k'], limit: 10_000, before: older });
    return repeat(call, total, countMessages);
  },
  Pull({ topic, total }) {
    const request = { topic, start: 'START_EARLIEST', maxMessages: 10_000 };
    return repeat(({ cursor }) => gateway.Pull({ ...request, cursor }), total, countMessages);
  },
  Watch({ topic, total }) {
    const stream = gateway.Watch({ feeds: times(2, () => ({ topic, allKeys: true, last: 10_000 })) });
    const countOf = ({ updates }) =>
      updates.filter(({ feed }) => feed === 1).flatMap(({ messages }) => messages).length;
    return drain(stream, total, countOf);
  },
  OpenQuery: ({ topic, total }) =>
    drain(gateway.OpenQuery({ query: { topics: [topic] } }), total, ({ part }) => (part?.match ? 1 : 0)),
  'StreamingService.Subscribe'({ topic, total }) {
    const stream = gateway['StreamingService.Subscribe']({ topics: [topic], start: earliest });
    return drain(stream, total, ({ record }) => (record ? 1 : 0));
  },
};

const ofQueues = {
  ListJobs({ topic: queue, total }) {
    const request = { queue, state: 'JOB_STATE_WAITING', limit: 1_000 };
    return repeat(({ next }) => gateway.ListJobs({ ...request, start: next }), total, countJobs);
  },
  PollJobs({ topic: queue, total }) {
    let requestId = 0;
    const call = () => gateway.PollJobs({ queue, workerId: 'w', requestId: ++requestId, maxJobs: 1_000, maxWait });
    return repeat(call, total, countJobs);
  },
  Work: ({ topic: queue, total }) =>
    repeat(({ cursor }) => gateway.Work({ queue, cursor, maxJobs: 1_000 }), total, countJobs),
};

for (const [topic, backlog] of Object.entries(backlogs)) {
  await gateway.CreateTopic({ name: topic, partitionCount: backlog.partitions });
  await fill(topic, backlog, { key });
}

for (const [topic, backlog] of Object.entries(backlogs)) {
  const total = backlog.partitions * backlog.batches.flat().length;
  const partitions = partitionsOf(topic, backlog.partitions);
  for (const [name, read] of Object.entries(atBothListeners)) {
    for (const [listener, rpc] of Object.entries({ gateway, broker })) {
      test(`${name} at the ${listener} reads the ${topic} topic`, async () => {
        assert.equal(await read(rpc, { topic, partitions, total }), total);
      });
    }
  }
  for (const [name, read] of Object.entries({ ...atGatewayOnly, ...(topic === 'uneven' && selfLimited) })) {
    test(`${name} reads the ${topic} topic`, async () => {
      assert.equal(await read({ topic, partitions, total }), total);
    });
  }
}

for (const [name, read] of Object.entries(ofQueues)) {
  test(`${name} reads a queue whose largest job follows a smaller one`, async () => {
    const topic = unique();
    await fleet.client.admin.queues.create(topic, { partitions: 1, leaseMs: 3_600_000 });
    await fill(topic, { ...backlogs.uneven, partitions: 1 });
    assert.equal(await read({ topic, total: 3 }), 3);
  });
}
