/** Visitors stop at each limit, and a backend has a reserve above it. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import * as http2 from 'node:http2';
import { after, test } from 'node:test';
import { createClient } from '@connectrpc/connect';
import { createConnectTransport, Http2SessionManager } from '@connectrpc/connect-node';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { KeyService } from '@fleetmq/gen/client/keys';
import { createLogger } from '@fleetmq/shared/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';

const warnings = [];
const logger = createLogger({ level: 'warn', destination: { write: (line) => void warnings.push(line) } });
const gateway = {
  'limits.calls-per-broker': 8,
  'limits.calls-per-subject': 3,
  'limits.connections': 21,
  'limits.end-user-connections': 6,
  'limits.answer-bytes': '4 MiB',
  'limits.answer-patience-ms': '1min',
};
const fleet = await startFleet({
  secure: true,
  brokers: 1,
  settings: { gateway, broker: { 'limits.parked-readers': 6 } },
  logger,
});
after(() => fleet[Symbol.asyncDispose]());
const { ca } = fleet.security;
const topic = 'public';
await fleet.client.admin.topics.create(topic, { partitions: 12 });
const producer = fleet.client.producer({ compression: 'none' });

async function tokenOf(subject) {
  const scope = [{ operation: 'READ', resourceType: 'topic', resourceName: topic }];
  return `Bearer ${(await fleet.client.createToken({ scope, ...(subject && { subject }) })).token}`;
}

/** Each call resolves once it has its first response, and stays open until the test ends. */
async function pageOf(t, subject) {
  const sessionManager = new Http2SessionManager(fleet.url, {}, { ca });
  t.after(() => sessionManager.abort());
  const transport = createConnectTransport({ baseUrl: fleet.url, httpVersion: '2', sessionManager });
  const [consumer, keys] = [createClient(ConsumerService, transport), createClient(KeyService, transport)];
  const options = { headers: { authorization: await tokenOf(subject) } };
  const opened = async (stream) => {
    const responses = stream[Symbol.asyncIterator]();
    await responses.next();
    return responses;
  };
  const at = (partition) => [{ topicPartition: { topic, partition } }];
  const selection = { keys: [Buffer.from('all')] };
  return {
    close: () => sessionManager.abort(),
    poll: (partition) => consumer.fetch({ partitions: at(partition), maxWait: { seconds: 25n } }, options),
    subscribe: (partition) =>
      opened(consumer.subscribe({ partitions: at(partition), heartbeatInterval: { seconds: 1n } }, options)),
    follow: (partition) => opened(keys.subscribeKeys({ topic, selection, partitions: [{ partition }] }, options)),
    followKeys: (count) => {
      const many = { keys: times(count, (index) => Buffer.from(String(index))) };
      return opened(keys.subscribeKeys({ topic, selection: many, partitions: [{ partition: 0 }] }, options));
    },
  };
}

const times = (length, each) => Array.from({ length }, (_, index) => each(index));
const eventually = (call) => waitFor('room for the call', () => call().catch(() => false));

async function assertRefusedWhileBackendWorks(call, text: RegExp): Promise<void> {
  await assert.rejects(call, text);
  assert.match(warnings.join(), text);
  await producer.send(topic, 'x', { partition: 11, key: 'backend' });
  const read = fleet.client.consumer({ topic, from: 'earliest', until: { count: 1 } });
  assert.equal((await Array.fromAsync(read)).length, 1);
}

test('distinct subscriptions, long polls and feeds of scoped tokens are limited, and their end frees the room', async (t) => {
  const page = await pageOf(t);
  await Promise.all(times(8, page.subscribe));
  await assertRefusedWhileBackendWorks(page.subscribe(8), /8 distinct subscriptions.*limits.calls-per-broker/);
  await assertRefusedWhileBackendWorks(Promise.all(times(9, page.poll)), /8 open calls.*limits.calls-per-broker/);
  await Promise.all(times(2, page.follow));
  await assertRefusedWhileBackendWorks(page.follow(2), /2 partitions for scoped tokens/);
  page.close();
  await eventually(() => page.subscribe(8));
  await eventually(() => page.poll(11));
});

test('a broker keeps waiting fetches for backends', async (t) => {
  const page = await pageOf(t);
  const isRefused = () => warnings.some((line) => line.includes('limits.parked-readers'));
  // Fetches that arrive together all pass the check.
  await waitFor('the limit', () => page.poll(3).catch(() => undefined) && isRefused());
  await using consumer = fleet.client.consumer({ topic, from: 'latest', until: { count: 1 } });
  await consumer.start();
  await producer.send(topic, 'x', { partition: 3 });
  assert.equal((await Array.fromAsync(consumer)).length, 1);
});

test('a subject has a few calls, whichever tokens and connections it uses', async (t) => {
  const [first, second, other] = await Promise.all(['ann', 'ann', 'bob'].map((subject) => pageOf(t, subject)));
  await Promise.all(times(3, () => first.follow(0)));
  await assertRefusedWhileBackendWorks(second.follow(0), /3 open streams of one subject.*limits.calls-per-subject/);
  await other.follow(0);
  await second.poll(11);
  first.close();
  await eventually(() => second.follow(0));
});

test('a subject can follow only so many keys in all its feeds', async (t) => {
  const page = await pageOf(t, 'cat');
  await page.followKeys(2_000);
  await assertRefusedWhileBackendWorks(page.followKeys(1_001), /3000 followed keys of one subject/);
  await page.followKeys(1_000);
});

test('a record for more subscribers than the response memory holds reaches them all', async (t) => {
  const page = await pageOf(t);
  const streams = await Promise.all(times(70, () => page.follow(1)));
  for (const _ of times(2, String)) streams.push(...(await Promise.all(times(3, () => page.subscribe(1)))));
  const value = times(20_000, String).join();
  await producer.send(topic, value, { key: 'all', partition: 1 });
  const firstValue = async (responses) => {
    const record = (await responses.next()).value.partitions[0]?.batches[0]?.records[0];
    return record === undefined ? firstValue(responses) : Buffer.from(record.value).toString();
  };
  for (const each of await Promise.all(streams.map(firstValue))) assert.ok(each === value);
});

test('connections beyond the share of end users or of scoped tokens are refused and closed', async (t) => {
  const visit = async (subject) => (await pageOf(t, subject)).follow(0);
  await Promise.all(times(6, (index) => visit(`user ${index}`)));
  await assertRefusedWhileBackendWorks(visit('late'), /6 connections.*limits.end-user-connections/);
  await Promise.all(times(15, () => visit()));
  await assertRefusedWhileBackendWorks(visit(), /21 connections.*limits.connections/);

  const authorization = await tokenOf();
  const session = http2.connect(fleet.url, { ca });
  const headers = { authorization, 'content-type': 'application/json', 'connect-protocol-version': '1' };
  const request = session.request({ ':method': 'POST', ':path': '/rustmq.client.ConsumerService/Fetch', ...headers });
  const [[response]] = await Promise.all([once(request.end('{}').resume(), 'response'), once(session, 'close')]);
  assert.equal(response[':status'], 429);
});
