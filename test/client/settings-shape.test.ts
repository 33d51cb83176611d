/** Topics, queues and the cluster's defaults take their settings in the same shape, and refuse any other. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { startFleet } from '@fleetmq/testkit';

const fleet = await startFleet({ controllers: 1, brokers: 1, topics: { orders: {} } });
after(() => fleet[Symbol.asyncDispose]());
const { topics, queues, clusterConfig } = fleet.client.admin;
await queues.create('emails');

const setting = 'max.message.bytes';
const config = { [setting]: '4096' };
const misplaced = { code: 'INVALID_REQUEST', message: /put settings in \{ config \}/ };

function valueIn(entries, wanted = setting) {
  return entries.find(({ name }) => name === wanted).value;
}

for (const [kind, configure, describe] of [
  ['a topic', (...args) => topics.configure('orders', ...args), () => topics.describe('orders')],
  ['a queue', (...args) => queues.configure('emails', ...args), () => topics.describe('emails')],
  ['the cluster', async (...args) => (await clusterConfig.alter(...args)).config, () => clusterConfig.describe()],
]) {
  const stored = async () => valueIn((await describe()).config);

  test(`a setting of ${kind} is validated, set and removed`, async () => {
    const inherited = await stored();
    assert.equal(valueIn(await configure({ config, validateOnly: true })), '4096');
    assert.equal(await stored(), inherited);
    assert.equal(valueIn(await configure({ config })), '4096');
    assert.equal(await stored(), '4096');
    assert.equal(valueIn(await configure({ remove: [setting] })), inherited);
    assert.equal(await stored(), inherited);
  });

  test(`a wrong shape changes nothing in ${kind}`, async () => {
    const before = await stored();
    await assert.rejects(configure({ set: config }), misplaced);
    await assert.rejects(configure(config), misplaced);
    await assert.rejects(configure({ config }, { validateOnly: true }), { message: /all other options in one object/ });
    assert.equal(await stored(), before);
  });
}

test('create refuses settings outside config', async () => {
  for (const section of [topics, queues])
    for (const options of [config, { set: config }]) await assert.rejects(section.create('new', options), misplaced);
});

test("a queue's option is removed by the name of its setting, and a queue stays a queue", async () => {
  assert.equal(valueIn(await queues.configure('emails', { attempts: 77 }), 'queue.attempts'), '77');
  await assert.rejects(queues.configure('emails', { remove: ['attempts'] }), { code: 'INVALID_CONFIG' });
  await assert.rejects(queues.configure('emails', { remove: ['cleanup.policy'] }), { code: 'INVALID_CONFIG' });
  assert.notEqual(valueIn(await queues.configure('emails', { remove: ['queue.attempts'] }), 'queue.attempts'), '77');
});
