/** Writes the twelfth cluster of a release fixture, which `large.test.ts` reads. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { join } from 'node:path';
import { storeDirectory, write } from '../../backup/cluster.ts';
import { connectWire } from '../../kafka/testing/wire-client.ts';
import { stubsOf } from '../../stubs/testing/stubs.ts';
import {
  chunkOwners,
  largeRecords,
  longGroupId,
  longTransactionalId,
  orders,
  payments,
  storeSettings,
} from './contents.ts';
import { pack } from './release.ts';
import { produceNamed } from './transaction-calls.ts';

const keep = { 'retention.ms': '-1' };
const topics = {
  large: { config: { ...keep, 'max.message.bytes': '8 MiB' } },
  orders: { config: keep },
  payments: { config: keep },
  'answers-output': { config: { ...keep, erasable: true } },
};

export async function writeLarge(startFleet) {
  using directory = storeDirectory();
  const storage = { folder: join(directory.path, 'data') };
  const settings = storeSettings(directory.path);
  const fleet = await startFleet({ controllers: 1, brokers: 1, storage, topics, settings });
  using rpc = stubsOf(fleet.url);
  using wire = await connectWire(fleet.url);
  for (const record of largeRecords) assert.equal(typeof (await wire.produce('large', [record])), 'number');
  await writeChunks(fleet.client);
  await fleet.client.admin.backup.sync();
  await write(fleet.client, 'orders', orders);
  const member = await subscribe(rpc);
  const producer = await writeTransactions(rpc);
  // The broker stops first, so that the gateway cannot take the member out of its group.
  await fleet.broker(1).stop();
  await fleet[Symbol.asyncDispose]();
  return { files: pack(directory.path), writtenAtMs: Date.now(), member, producer };
}

async function writeChunks(client) {
  await client.admin.queues.create('answers', { streamTopic: 'answers-output', keepResultsMs: 60_000 });
  const queue = client.queue('answers');
  await using _worker = queue.work((job) => job.write(job.value));
  for (const key of chunkOwners) await queue.result(await queue.add(`for ${key}`, { key }));
  await client.admin.queues.configure('answers', { keepResultsMs: 0 });
}

/** Returns the member, whose stream is still open. */
async function subscribe(rpc) {
  const groupId = longGroupId;
  const { memberId, memberEpoch } = await rpc.JoinGroup({
    groupId,
    topics: ['orders'],
    sessionTimeout: { seconds: 900 },
  });
  const member = { groupId, memberId, memberEpoch };
  const offsets = [{ topicPartition: { topic: 'orders' }, offset: 1 }];
  const committed = await rpc.CommitOffsets({ ...member, offsets });
  assert.partialDeepStrictEqual(committed, { offsets: [{ errorCode: 'OK' }] });
  const stream = rpc.Subscribe(member);
  // The stream fails when the cluster stops.
  stream.on('error', () => undefined);
  for (let received = []; received.length === 0;) [{ partitions: received }] = await once(stream, 'data');
  return member;
}

/** Returns the producer with its first epoch. */
async function writeTransactions(rpc) {
  const transactionalId = longTransactionalId;
  const request = { transactionalId, clientId: 'cashier', timeout: { seconds: 900 } };
  const { producerId, producerEpoch } = await rpc.InitTransaction(request);
  const producer = { transactionalId, producerId, producerEpoch };
  const pay = async (value) =>
    assert.equal((await produceNamed(rpc, transactionalId, 'cashier', value, 'payments')).errorCode, 'OK');
  await pay(payments[0]);
  await rpc.CommitTransaction(producer);
  await pay(payments[1]);
  return producer;
}
