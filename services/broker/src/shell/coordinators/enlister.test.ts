import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Enlister } from './enlister.ts';

test('a broker that does not know the transactions topic refuses a producer only if its metadata is current', async () => {
  const enlist = (isCurrent, newTopic) => {
    const known = {};
    const brokers = { image: { topicByName: () => known.topic }, leaderOf: () => 1 };
    const reach = async () => {
      known.topic = newTopic;
      return isCurrent;
    };
    const enlister = new Enlister(brokers, { enlist: async () => undefined }, { reach });
    return enlister.enlist({ transactionalId: 'orders', producerId: 1n, producerEpoch: 0 }, {});
  };
  await assert.rejects(enlist(true, undefined), { code: 'UNKNOWN_PRODUCER' });
  await assert.rejects(enlist(false, undefined), { code: 'NOT_AVAILABLE' });
  await enlist(true, { topicId: 'new', partitionCount: 1 });
});
