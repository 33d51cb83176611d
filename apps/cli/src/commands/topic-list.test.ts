/** The details of `topic list`, on a secured cluster with two brokers. The tests build on each other. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { execute } from '../testing/terminal.ts';

const fleet = await startFleet({ controllers: 1, brokers: 2, secure: true });
after(() => fleet[Symbol.asyncDispose]());
const { admin } = fleet.client;
const { caFile, user, password } = fleet.security;

function list(flags, { isTty = false, login = [user, password] } = {}) {
  const env = { FLEETMQ_TLS_CA: caFile, FLEETMQ_USER: login[0], FLEETMQ_PASSWORD: login[1] };
  return execute(['topic', 'list', '--timeout', '2m', ...flags], { url: fleet.url, env, isTty });
}

/** The cells of each line, without the partitions, replicas and ID. */
const detailsIn = ({ out }) =>
  out
    .trimEnd()
    .replaceAll(/^(\S+)( +\S+){3}/gm, '$1')
    .replaceAll(/ +/g, ' ')
    .split('\n');

test('a terminal shows the kind, records and size, and scripts get them only on request', async () => {
  await admin.queues.create('jobs');
  await admin.topics.create('log', { partitions: 2, replicationFactor: 1 });
  await admin.topics.create('rows', { config: { 'cleanup.policy': 'compact,delete' } });
  const producer = fleet.client.producer();
  for (const partition of [0, 1, 1]) await producer.send('log', 'text', { partition });
  await admin.deleteRecords([{ topic: 'log', partition: 1, beforeOffset: 1 }]);

  const shown = await list([], { isTty: true });
  assert.match(
    detailsIn(shown).join('\n'),
    /^TOPIC KIND RECORDS SIZE\njobs queue 0 0 B\nlog topic 2 [1-9]\d+ B\nrows table 0 0 B$/,
  );
  assert.equal((await list(['--details'])).out, shown.out);
  const piped = await list([]);
  assert.match(piped.out, /^TOPIC +PARTITIONS +REPLICAS +ID\n/);
  assert.equal((await list(['--no-details'], { isTty: true })).out, piped.out);

  const [plain] = JSON.parse((await list(['-o', 'json'], { isTty: true })).out);
  const [detailed] = JSON.parse((await list(['-o', 'json', '--details'])).out);
  assert.equal(plain.kind, undefined);
  assert.deepEqual(detailed, { ...plain, kind: 'queue', records: 0, sizeBytes: 0 });
});

test('a user who may only write to a topic sees its details, and no other topic', async () => {
  const login = ['writer', 'a password for the test'];
  await admin.users.set(...login);
  await admin.acls.create([
    { principal: 'User:writer', operation: 'WRITE', resourceType: 'topic', resourceName: 'rows' },
  ]);
  assert.deepEqual(detailsIn(await list(['--details'], { login })).slice(1), ['rows table 0 0 B']);
});

test('a topic that has a partition without a leader is listed without totals', async () => {
  await fleet.broker(2).stop();
  await waitFor('a partition to lose its leader', async () => {
    const { topic } = await admin.topics.describe('log');
    return topic.partitions.some(({ leaderId }) => leaderId === 0);
  });
  const shown = await list(['--details']);
  assert.deepEqual(detailsIn(shown).slice(2), ['log topic ? ?', 'rows table 0 0 B']);
  assert.deepEqual([shown.code, shown.err], [0, 'some details are missing: a partition of log has no leader\n']);
});
