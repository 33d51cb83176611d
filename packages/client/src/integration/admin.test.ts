import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MetadataService } from '@fleetmq/gen/client/metadata';
import { AdminService, type DeleteTopicRequest, type DescribeTopicRequest } from '@fleetmq/gen/controller/admin';
import { startRpcServer } from '@fleetmq/rpc';
import { DomainError } from '@fleetmq/shared';
import { connect } from '../node.ts';
import { mount } from '../testing/fake-metadata.ts';

test('a deletion retried after a lost response does not delete a recreated topic', async (t) => {
  const [first, second] = ['a'.repeat(32), 'b'.repeat(32)];
  let topicId = first;
  const typed = {
    describeTopic: ({ name }: DescribeTopicRequest) => ({ topic: { name, topicId } }),
    deleteTopic: ({ topicId: wanted }: DeleteTopicRequest) => {
      if (wanted !== '' && wanted !== topicId) throw new DomainError('TOPIC_NOT_FOUND', 'it has another id');
      const isFirst = topicId === first;
      topicId = isFirst ? second : 'none';
      if (isFirst) throw new DomainError('TIMEOUT', 'the answer is lost');
      return {};
    },
  };
  const listen = { host: '127.0.0.1', port: 0 };
  const gateway = await startRpcServer({ listen, services: [mount(AdminService, typed, [])], limits: {} });
  t.after(() => gateway.close({ drainMs: 0 }));
  await using client = await connect({ url: gateway.address.url, ping: false });
  await client.admin.topics.delete('orders');
  assert.equal(topicId, second);
});

/** A gateway whose first response to `method` is lost, and which refuses the retry with INVALID_REQUEST. */
async function afterLostResponse(t, method, reads) {
  let attempts = 0;
  const change = () => {
    throw attempts++ === 0 ? new DomainError('TIMEOUT', 'lost') : new DomainError('INVALID_REQUEST', 'refused');
  };
  const metadata = { getTopicMetadata: () => ({ topics: [{ name: 'orders', topic: { name: 'orders' } }] }) };
  const services = [mount(AdminService, { ...reads, [method]: change }, []), mount(MetadataService, metadata, [])];
  const gateway = await startRpcServer({ listen: { host: '127.0.0.1', port: 0 }, services, limits: {} });
  const client = await connect({ url: gateway.address.url, ping: false });
  t.after(() => client.close().then(() => gateway.close({ drainMs: 0 })));
  return client.admin;
}

test('addPartitions succeeds after a lost response only if the topic has the requested count', async (t) => {
  const reads = { describeTopic: () => ({ topic: { name: 'orders', partitions: [{}, {}, {}] } }) };
  const add = async (total, options) =>
    (await afterLostResponse(t, 'addPartitions', reads)).topics.addPartitions('orders', total, options);
  assert.equal((await add(3)).partitions.length, 3);
  for (const call of [[2], [20_000], [3, { validateOnly: true }]]) {
    await assert.rejects(add(...call), { code: 'INVALID_REQUEST', message: /refused/ });
  }
});

test('removeController succeeds after a lost response only if the controller is gone', async (t) => {
  const reads = { listControllers: () => ({ controllers: [{ controllerId: 1 }] }) };
  const remove = async (id) => (await afterLostResponse(t, 'removeController', reads)).removeController(id);
  await remove(2);
  await assert.rejects(remove(1), { code: 'INVALID_REQUEST', message: /refused/ });
});
