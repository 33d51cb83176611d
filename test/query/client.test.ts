/** `client.query()` and `client.events()` against a real gateway, including one that is killed and tokens that expire. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { codec, connect, InvalidExpressionError } from '@fleetmq/client/node';
import { connect as connectWeb } from '@fleetmq/client/web';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet, startTestFleet, type TestFleet } from '@fleetmq/testkit';

const range = (from, to) => Array.from({ length: to - from }, (_, index) => from + index);
const ascending = (numbers) => numbers.toSorted((a, b) => a - b);
const startMs = Date.now() - 3_600_000;

async function write(client, topic, from, to) {
  await client.admin.topics.create(topic, { partitions: 3, ifNotExists: true });
  await using producer = client.producer({ value: codec.json() });
  await producer.send(range(from, to).map((n) => ({ topic, partition: n % 3, value: { n }, timestamp: startMs + n })));
}

/** Follows a topic in three ways at once. `reach(count)` waits until each has seen the numbers below `count` exactly once. */
function follow(client, topic) {
  const seen = { tail: [], feed: [], counts: [], retries: [] };
  const common = { topic, value: codec.json(), onRetry: ({ code }) => seen.retries.push(code) };
  const tail = client.query({ ...common, follow: true });
  const feed = client.events({ ...common, from: 'earliest', recordsPerSecondMax: 1_000_000 });
  const total = client.query({ ...common, follow: true, select: ['count() as n'] });
  const loops = Promise.all([
    Array.fromAsync(tail, ({ value }) => seen.tail.push(value.n)),
    Array.fromAsync(feed, ({ record }) => record && seen.feed.push(record.value.n)),
    Array.fromAsync(total.tables(), ([{ values }]) => seen.counts.push(values.n)),
  ]);
  return {
    seen,
    async reach(count) {
      const isThere = () => Math.min(seen.tail.length, seen.feed.length, seen.counts.at(-1)) >= count;
      await Promise.race([loops, waitFor(`${count} records have arrived`, isThere)]);
      assert.deepEqual(ascending(seen.tail), range(0, count));
      assert.deepEqual(ascending(seen.feed), range(0, count));
      assert.deepEqual(seen.counts, ascending([...new Set(seen.counts)]));
      assert.equal(seen.counts.at(-1), count);
    },
    async [Symbol.asyncDispose]() {
      await Promise.all([tail.close(), feed.close(), total.close(), loops]);
    },
  };
}

describe('a gateway process', () => {
  let fleet: TestFleet;
  before(async () => {
    fleet = await startTestFleet({ controllers: 1, brokers: 1, inMemory: true });
    await write(fleet.client, 'numbers', 0, 3000);
  });
  after(() => fleet[Symbol.asyncDispose]());

  test('pages backward through the matches', async () => {
    const pages = [];
    const options = { where: 'int(value.n) % 100 == 0', newestFirst: true, limit: 12, value: codec.json() };
    for (let query = fleet.client.query({ topic: 'numbers', ...options }); query; query = query.more()) {
      pages.push([(await query.toArray()).map(({ value }) => value.n / 100), query.stopReason]);
    }
    const descending = (from, to) => range(from, to).reverse();
    assert.deepEqual(pages, [
      [descending(18, 30), 'limit'],
      [descending(6, 18), 'limit'],
      [descending(0, 6), 'end'],
    ]);
  });

  test('returns every result unless there is a limit, and counts each failure once', async () => {
    const select = ['value.n as n', 'value.missing'];
    const query = fleet.client.query({ topic: 'numbers', select, from: new Date(startMs + 500) });
    assert.deepEqual(await Array.fromAsync(query, ({ values }) => values.n), range(500, 3000));
    assert.partialDeepStrictEqual(query.progress, {
      fraction: 1,
      scannedRecords: 2500,
      matchedRecords: 2500,
      failedRecords: 2500,
    });
    assert.match(query.progress.firstFailure, /missing/);
  });

  test('validates a query, and locates its mistake', async () => {
    assert.deepEqual(await fleet.client.validateQuery({ groupBy: ['key as k'] }), {
      isValid: true,
      isAggregate: true,
      columns: [
        { name: 'k', isKey: true },
        { name: 'count()', isKey: false },
      ],
    });
    const options = { topic: 'numbers', select: ['key', '1 + vaule.n'] };
    const mistake = { option: 'select', index: 1, start: 4, end: 9 };
    assert.partialDeepStrictEqual({ ...(await fleet.client.validateQuery(options)).error }, mistake);
    await assert.rejects(fleet.client.query(options).toArray(), InvalidExpressionError);
    await assert.rejects(fleet.client.query({ topic: 'absent' }).toArray(), { code: 'TOPIC_NOT_FOUND' });
    await assert.rejects(Array.fromAsync(fleet.client.events({ topic: 'numbers', where: '1 +' })), {
      code: 'INVALID_REQUEST',
    });
  });

  test('is killed, and queries and feeds resume without a gap or a duplicate', async () => {
    await using direct = await connect({ brokers: fleet.brokers });
    await using web = await connectWeb({ url: fleet.url });
    await write(fleet.client, 'killed', 0, 300);
    await using inNode = follow(fleet.client, 'killed');
    await using overFetch = follow(web, 'killed');
    await Promise.all([inNode.reach(300), overFetch.reach(300)]);
    // This tail has delivered nothing, so only its first page token can tell where it started.
    const latest = fleet.client.query({
      topic: 'killed',
      from: 'latest',
      follow: true,
      limit: 300,
      value: codec.json(),
    });
    const missed = latest.toArray();
    await waitFor('the tail is live', () => latest.progress.isLive);

    await fleet.processes.kill('gateway', 1);
    await direct
      .producer({ value: codec.json() })
      .send(range(300, 600).map((n) => ({ topic: 'killed', value: { n } })));
    await fleet.processes.restart('gateway', 1);
    await Promise.all([inNode.reach(600), overFetch.reach(600)]);
    assert.deepEqual(ascending((await missed).map(({ value }) => value.n)), range(300, 600));
  });
});

test("a search continues past the gateway's byte limit, and an aggregate fails at it", async () => {
  const settings = { gateway: { 'query.scan-bytes': 1024 * 1024 } };
  await using fleet = await startFleet({ controllers: 1, brokers: 1, settings, topics: { t: {} } });
  await fleet.client.producer().send(range(0, 60).map((n) => ({ topic: 't', value: `${n}`.padEnd(100_000) })));
  const search = fleet.client.query({ topic: 't', select: ['value as n'] });
  assert.deepEqual(await Array.fromAsync(search, ({ values }) => values.n), range(0, 60));
  const total = fleet.client.query({ topic: 't', select: ['count()'] });
  await assert.rejects(total.toArray(), { code: 'LIMIT_EXCEEDED', message: /after \d+% of its records/ });
});

test('queries and feeds outlive their tokens', async () => {
  const settings = { gateway: { 'security.session-ms': 2000 } };
  await using fleet = await startFleet({ controllers: 1, brokers: 1, secure: true, settings });
  let count = 10;
  await write(fleet.client, 't', 0, count);
  await using readers = follow(fleet.client, 't');
  while (readers.seen.retries.length < 6) {
    await readers.reach(count);
    await write(fleet.client, 't', count, count + 10);
    count += 10;
  }
  await readers.reach(count);
  assert.deepEqual(new Set(readers.seen.retries), new Set(['UNAUTHENTICATED']));
});
