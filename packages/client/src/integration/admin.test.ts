import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AdminService, type DeleteTopicRequest, type DescribeTopicRequest } from '@fleetmq/gen/controller/admin';
import { DomainError } from '@fleetmq/shared';
import { startRpcServer } from '@fleetmq/shared/runtime';
import { connect } from '../node.ts';
import { mount } from '../testing/fake-metadata.ts';

test('a deletion whose answer was lost leaves a topic alone that was made anew under the name', async (t) => {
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
  await client.admin.deleteTopic('orders');
  assert.equal(topicId, second);
});
