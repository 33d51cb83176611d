/** The conditions of handlers that hang, and of groups that retention overtakes. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { execute } from '../../apps/cli/src/testing/terminal.ts';
import { cleared, raised } from './conditions.ts';

const broker = { 'groups.partitions': 1, 'broker.stall-warning-ms': '1s' };
const fleet = await startFleet({ controllers: 1, brokers: 1, settings: { broker } });
after(() => fleet[Symbol.asyncDispose]());
const { client, clock, url } = fleet;
const { admin } = client;

test('a job and a member whose handlers hang are named, and are left to finish', async () => {
  await admin.queues.create('emails');
  await admin.topics.create('orders');
  await client.queue('emails').add('hangs');
  await client.producer().send('orders', 'hangs');
  const released = Promise.withResolvers();
  await using _worker = client.queue('emails').work(() => released.promise);
  const consumer = client.consumer({ group: 'billing', topic: 'orders', until: { count: 1 } });
  const running = consumer.run({ eachRecord: () => released.promise });
  try {
    assert.match((await raised(client, 'JOB_STALLED')).message, /^job 0:0 of queue emails has run on worker \S+/);
    const [{ memberId }] = await waitFor('the member', async () => {
      const { members } = await admin.groups.describe('billing').catch(() => ({ members: [] }));
      return members.length > 0 && members;
    });
    assert.match((await raised(client, 'MEMBER_STALLED')).message, new RegExp(`${memberId}.*orders-0`));
  } finally {
    released.resolve();
  }
  await running;
  await waitFor('the job', async () => (await admin.queues.describe('emails')).throughput?.completed === 1);
  await cleared(client, clock);
});

test('a group is warned before retention deletes its records, and their loss is reported', async () => {
  await admin.topics.create('clicks', { config: { 'retention.ms': '3600000' } });
  await client.producer().send(['a', 'b', 'c'].map((value) => ({ topic: 'clicks', value })));
  const fleetmq = async (command) => (await execute(command.split(' '), { url })).out;
  await fleetmq('group seek slow --to earliest -t clicks');
  clock.advance(40 * 60_000);
  assert.match((await raised(client, 'GROUP_NEAR_RETENTION', clock)).message, /group slow.*clicks-0 from offset 0/);
  assert.equal((await admin.groups.describe('slow')).lags[0].deletedUnread, 0n);

  clock.advance(60 * 60_000);
  assert.match((await raised(client, 'RECORDS_DELETED_UNREAD', clock)).message, /offsets 0 to 2 of clicks-0/);
  assert.match(await fleetmq('group describe slow'), /lag 3.*LAG includes 3 records, deleted/s);
  assert.match(await fleetmq('group seek slow --to earliest'), /clicks/);
  await cleared(client, clock);
});
