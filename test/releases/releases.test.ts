/**
 * Every release's data opens intact in this code: after its migration and a switch to secured mode, and after two years of
 * maintenance in open mode with an upgrade between them.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { prepareLocalSecurity } from '@fleetmq/certificates';
import { codec, connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Fleet, startFleet } from '@fleetmq/testkit';
import { age } from './testing/age.ts';
import {
  acl,
  codecs,
  committedOffset,
  firstSurvivor,
  journaled,
  jsonSchemas,
  load,
  quota,
  records,
  settings,
  updates,
  user,
} from './testing/contents.ts';
import { releases, unpack } from './testing/release.ts';

const text = (bytes) => (bytes === null ? null : new TextDecoder().decode(bytes));

const frozen = releases();

test('every release is frozen', () => {
  assert.deepEqual(
    frozen.map(({ version }) => version),
    ['0.1.0', '0.2.0', '0.3.0', '0.4.0', '0.5.0', '0.6.0', '0.7.0', '0.8.0', '0.9.0'],
  );
});

const size = { controllers: 1, brokers: 1 };

/** Follows "Switching to secured mode" in docs/operating/upgrades.md, for the administrator that the test kit logs in as. */
async function prepareSwitch(folder) {
  const { user, password } = await prepareLocalSecurity(folder, size);
  await using open = await startFleet({ ...size, storage: { folder }, settings });
  const { users, acls } = open.client.admin;
  await users.set(user, password);
  const everything = { principal: `User:${user}`, operation: 'ALL', resourceName: '*' };
  const types = ['cluster', 'topic', 'group', 'transactional_id'];
  await acls.create(types.map((resourceType) => ({ ...everything, resourceType })));
}

for (const release of frozen) {
  for (const mode of ['secured', 'aged']) describeData(release, mode);
}

function describeData(release, mode) {
  const secure = mode === 'secured';
  describe(`release ${release.version}, ${mode}`, () => {
    const folder = mkdtempSync(join(tmpdir(), 'fleetmq-release-'));
    let fleet: Fleet;
    const read = (topic, options) =>
      Array.fromAsync(fleet.client.consumer({ topic, from: 'earliest', until: 'end', ...options }));

    before(async () => {
      unpack(release, folder);
      if (secure) await prepareSwitch(folder);
      fleet = await startFleet({ ...size, storage: { folder }, settings, secure });
      if (mode !== 'aged') return;
      await age(fleet, 365);
      await fleet.client.admin.features.update();
      await age(fleet, 365);
    });

    after(async () => {
      await fleet?.[Symbol.asyncDispose]();
      rmSync(folder, { recursive: true });
    });

    if (secure) {
      test('a client that does not log in is refused', async () => {
        await assert.rejects(connect({ url: fleet.url, tls: { ca: fleet.security.ca } }), { code: 'UNAUTHENTICATED' });
      });
    }

    for (const codec of codecs) {
      test(`records with codec ${codec} are intact`, async () => {
        const stored = (await read(`codec-${codec}`)).map((record) => ({
          offset: record.offset,
          key: text(record.key),
          value: text(record.value),
          headers: Object.fromEntries(record.headers.map(({ key, value }) => [key, text(value)])),
          timestamp: record.timestampMs,
        }));
        assert.deepEqual(
          stored,
          records.map((record, offset) => ({ offset, ...record })),
        );
      });
    }

    test('a compacted topic keeps the newest value of each key at its offset, and its tombstone', async () => {
      const stored = (await read('compacted')).map(({ offset, key, value }) => [offset, text(key), text(value)]);
      const newest = updates
        .map(({ key, value }, offset) => [offset, key, value])
        .filter(([offset, key]) => updates.findLastIndex((update) => update.key === key) === offset);
      assert.equal(newest[0][0], firstSurvivor);
      assert.deepEqual(stored, newest);
    });

    test('a group resumes at its committed offset', async () => {
      for await (const record of fleet.client.consumer({ group: 'readers', topic: 'codec-none', from: 'earliest' })) {
        assert.equal(record.offset, committedOffset);
        return;
      }
      assert.fail('the group read nothing');
    });

    test('aborted and open transactions stay invisible, and their producer can continue', async () => {
      const values = async (isolation) => (await read('transactions', { isolation })).map(({ value }) => text(value));
      assert.deepEqual(await values('uncommitted'), ['committed', 'aborted', 'open']);
      assert.deepEqual(await values('committed'), ['committed']);
      await using writer = fleet.client.transactionalProducer({ transactionalId: 'writer' });
      await writer.transaction((tx) => tx.send('transactions', 'after the upgrade'));
      assert.deepEqual(await values('committed'), ['committed', 'after the upgrade']);
    });

    if (release.version === '0.1.0') return;

    test('a finished load is not stored again', async () => {
      const result = await fleet.client.load('loaded', Buffer.from(load.text), load.options);
      assert.deepEqual([result.records, result.earlierRecords], [2, 2]);
      assert.deepEqual(
        (await read('loaded')).map(({ value }) => text(value)),
        ['{"name":"Kiosk","rent":12.50}', '{"name":"Bakery","rent":7.25}'],
      );
    });

    test('quotas are intact', async () => {
      assert.deepEqual(await fleet.client.admin.quotas.list(), [quota]);
    });

    if (secure) {
      test('a user logs in with the same password and has the same rights', async () => {
        const auth = { username: user.name, password: user.password };
        await using client = await connect({ url: fleet.url, tls: { ca: fleet.security.ca }, auth });
        const readAll = (topic) => Array.fromAsync(client.consumer({ topic, from: 'earliest', until: 'end' }));
        assert.equal((await readAll(acl.resourceName)).length, records.length);
        await assert.rejects(readAll('compacted'), { code: 'UNAUTHORIZED' });
      });
    }

    if (release.version === '0.2.0') return;

    test('records that were only in the journal are replayed', async () => {
      assert.deepEqual(
        (await read('journaled')).map(({ value }) => text(value)),
        journaled,
      );
    });

    test('a queue keeps its pause, its job IDs and the state of each job', async () => {
      const { queues } = fleet.client.admin;
      assert.equal((await queues.describe('jobs')).paused, true);
      const dead = await Array.fromAsync(queues.jobs('jobs', { state: 'dead' }), (job) => [job.offset, job.error]);
      assert.deepEqual(dead, [[0, 'NonRetriableError: no such address']]);

      const queue = fleet.client.queue('jobs', { value: codec.string });
      await queue.addMany([{ value: 'duplicate', jobId: 'dead' }, { value: 'new' }]);
      await queues.resume('jobs');
      const runs = [];
      await using _ = queue.work(({ value, attempt, lastError }) => void runs.push([value, attempt, lastError]));
      await waitFor('three jobs', () => runs.length >= 3);
      assert.deepEqual(runs.sort(), [
        ['failed once', 2, 'Error: busy'],
        ['new', 1, undefined],
        ['waiting', 1, undefined],
      ]);
    });

    test('schemas keep their versions, are enforced and decode stored records', async () => {
      const { client } = fleet;
      for (const [index, expected] of jsonSchemas.entries()) {
        const { content } = await client.admin.schemas.get('json', { version: index + 1 });
        assert.deepEqual(JSON.parse(text(content)), expected);
      }
      await using producer = client.producer();
      await producer.send('json', '{"n":1}');
      await assert.rejects(producer.send('json', '{}'), { code: 'SCHEMA_VIOLATION', message: /version 2/ });
      const rows = await Array.fromAsync(client.query({ topic: 'protobuf', select: ['sum(value.n)'] }));
      assert.deepEqual(
        rows.map(({ values }) => values),
        [{ 'sum(value.n)': 7 }],
      );
    });

    test('a table keeps its entries and can be updated', async () => {
      await using stock = await fleet.client.table('stock', { key: codec.string, value: codec.json() });
      assert.deepEqual(Object.fromEntries(stock), { coffee: 9, tea: 10 });
      assert.equal(await stock.update('coffee', (count) => count - 1), 8);
    });
  });
}
