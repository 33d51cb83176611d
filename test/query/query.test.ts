/** Searches and aggregates over stored records, through a gateway. */
import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { codec } from '@fleetmq/client/node';
import { IsolationLevel } from '@fleetmq/gen/client/consumer';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { atOffset, atSecond, dial, QueryResults, range, startSecondGateway } from './testing/query-calls.ts';

const settings = { broker: { 'broker.compaction-check-ms': 100, 'transactions.partitions': 1 } };
const fleet = await startFleet({ controllers: 1, brokers: 1, settings });
const { admin } = fleet.client;
const gateway = dial(fleet.url);
const other = await startSecondGateway(fleet, { concurrent: 2, 'buffer-bytes': '1 MiB', 'scan-bytes': '1 GiB' });
after(async () => {
  for (const resource of [gateway, other, fleet]) await resource[Symbol.asyncDispose]();
});

async function fill(topic: string, partitions: number, records, options = {}) {
  await admin.topics.create(topic, { partitions, config: { 'retention.ms': '-1' }, ifNotExists: true });
  await using producer = fleet.client.producer({ batchRecords: 50, ...options });
  await producer.sendBatch(records.map((record) => ({ topic, ...record })));
  await producer.flush();
}

/** Order N was placed at second N. The partitions are uneven, and the seventh is empty. */
const orderCount = 3_000;
const order = (n: number) => JSON.stringify({ n, city: ['Oslo', 'Rome', 'Lima'][n % 3], note: 'x'.repeat(n % 400) });
const partitionOf = (n: number) => (n % 2 === 0 ? 0 : (n % 5) + 1);
await fill(
  'orders',
  7,
  range(0, orderCount).map((n) => ({ key: `k${n}`, value: order(n), timestamp: 1_000 * n, partition: partitionOf(n) })),
);
const topics = ['orders'];
const numbersIn = ({ texts }) => texts.map((text) => JSON.parse(text).n);

describe('a search', () => {
  test('returns matching records with their positions', async () => {
    const { records, done } = await gateway.query({ topics, filter: 'value.n == 1234 || key == "k7"' });
    assert.deepEqual(records, [
      { topic: 'orders', partition: 3, offset: 0, key: 'k7', text: order(7), timestampMs: 7_000 },
      { topic: 'orders', partition: 0, offset: 617, key: 'k1234', text: order(1234), timestampMs: 1_234_000 },
    ]);
    const { scannedRecords, matchedRecords, fraction } = done.progress;
    assert.deepEqual(
      [done.reason, done.pageToken.length, scannedRecords, matchedRecords, fraction],
      ['end', 0, 3_000n, 2n, 1],
    );
  });

  test('merges partitions and topics by time, oldest or newest first', async () => {
    assert.deepEqual(numbersIn(await gateway.query({ topics })), range(0, 1_000));
    const newest = await gateway.query({ topics, newestFirst: true, limit: 5_000 });
    assert.deepEqual(numbersIn(newest), range(0, orderCount).reverse());
    await fill('returns', 1, [{ value: '{"n":0.5}', timestamp: 500 }]);
    assert.deepEqual(numbersIn(await gateway.query({ topics: ['orders', 'returns'], limit: 3 })), [0, 0.5, 1]);
  });

  test('reads between two times or offsets, in the selected partitions', async () => {
    const byTime = { topics, start: atSecond(100), until: atSecond(110) };
    assert.deepEqual(numbersIn(await gateway.query(byTime)), range(100, 110));
    assert.deepEqual(numbersIn(await gateway.query({ ...byTime, newestFirst: true })), range(100, 110).reverse());
    const byOffset = { topics, partitions: [0, 6], start: atOffset(1_498), until: atOffset(1e9) };
    assert.deepEqual(numbersIn(await gateway.query(byOffset)), [2_996, 2_998]);
    assert.deepEqual((await gateway.query({ topics, start: atSecond(9), until: atSecond(3) })).records, []);
  });

  test('a time range has exactly its records when timestamps are out of order, on every page', async () => {
    const seconds = [15, 5, 20, 12, 61, 50, 9, 10, 60, 55];
    await fill(
      'late',
      1,
      seconds.map((n) => ({ value: JSON.stringify({ n: n === 12 ? 'NA' : n }), timestamp: 1_000 * n })),
    );
    const hour = { topics: ['late'], start: atSecond(10), until: atSecond(60) };
    const { rows, progress } = await gateway.query({ ...hour, select: ['count()', 'max(value.n)', 'median(offset)'] });
    assert.deepEqual([rows[0].cells, progress.failedRecords], [['6', '55', '4'], 1n]);
    assert.match(progress.firstFailure, /^offset 3 of late-0: min\(\) and max\(\) cannot compare a string/);
    assert.deepEqual(
      progress.aggregateFailures.map(({ column, records }) => [column, records]),
      [['max(value.n)', 1n]],
    );
    for (const newestFirst of [false, true]) {
      const first = await gateway.query({ ...hour, newestFirst, limit: 1 });
      const rest = await other.query({ topics: ['late'], newestFirst, pageToken: first.done.pageToken });
      const expected = [15, 20, 'NA', 50, 10, 55];
      assert.deepEqual([first, rest].flatMap(numbersIn), newestFirst ? expected.reverse() : expected);
    }
  });

  test('the search for late records after an end time does not use up the scan budget', async () => {
    const seconds = [1, ...range(100, 140), 2];
    const value = 'x'.repeat(100_000);
    await fill(
      'long',
      1,
      seconds.map((n) => ({ value, timestamp: 1_000 * n })),
    );
    const query = { topics: ['long'], until: atSecond(10), select: ['count()'], scanBytesMax: 3_000_000n };
    const { rows, done } = await gateway.query(query);
    assert.deepEqual([rows[0].cells, done.reason], [['2'], 'end']);
    assert.equal(
      (await gateway.query({ ...query, until: atSecond(200), scanBytesMax: 1n })).done.reason,
      'scan_bytes_max',
    );
  });

  for (const newestFirst of [false, true]) {
    for (const [reason, budget] of [
      ['limit', { limit: 170 }],
      ['scan_bytes_max', { scanBytesMax: 1n }],
    ]) {
      test(`pages that end at ${reason} continue at any gateway${newestFirst ? ', newest first' : ''}`, async () => {
        const query = { topics, filter: 'value.city == "Rome"', newestFirst, ...budget };
        const pages = [await gateway.query(query)];
        while (pages.at(-1).done.reason === reason) {
          const { pageToken } = pages.at(-1).done;
          pages.push(await [gateway, other][pages.length % 2].query({ ...query, pageToken }));
        }
        const expected = range(0, orderCount).filter((n) => n % 3 === 1);
        assert.deepEqual(pages.flatMap(numbersIn), newestFirst ? expected.reverse() : expected);
        assert.ok(pages.length > 2, `${pages.length} pages`);
      });
    }
  }

  test('later pages leave out what was written after the first', async () => {
    await fill('growing', 1, [{ value: 'a' }, { value: 'b' }]);
    const { pageToken } = (await gateway.query({ topics: ['growing'], limit: 1 })).done;
    await fill('growing', 1, [{ value: 'c' }]);
    assert.deepEqual((await gateway.query({ topics: ['growing'], pageToken })).texts, ['b']);
  });

  test('reads backward across records of very different sizes', async () => {
    const sizes = range(0, 600).map((n) => (n % 200 < 8 ? 300_000 : 10));
    await fill(
      'uneven',
      1,
      sizes.map((size) => ({ value: 'x'.repeat(size) })),
    );
    const { rows } = await gateway.query({ topics: ['uneven'], select: ['size(text)'], newestFirst: true });
    assert.deepEqual(
      rows.map(({ cells }) => Number(cells[0])),
      sizes.reverse(),
    );
  });

  test('counts the records that a filter fails on, and those deleted before it reached them', async () => {
    await fill(
      'trimmed',
      1,
      range(0, 9).map((n) => ({ value: `{"n":${n}}` })),
    );
    const { progress } = await gateway.query({ topics: ['trimmed'], filter: 'value.m > 1' });
    assert.deepEqual([progress.failedRecords, progress.firstFailure], [9n, 'offset 0 of trimmed-0: no such key: m']);
    const queries = [false, true].map((newestFirst) => ({ topics: ['trimmed'], newestFirst }));
    const firstPages = await Promise.all(queries.map((query) => gateway.query({ ...query, limit: 2 })));
    await admin.deleteRecords([{ topic: 'trimmed', partition: 0, beforeOffset: 5 }]);
    const rests = queries.map((query, index) =>
      gateway.query({ ...query, pageToken: firstPages[index].done.pageToken }),
    );
    assert.deepEqual(
      (await Promise.all(rests)).map((rest) => [numbersIn(rest), rest.progress.deletedOffsets]),
      [
        [[5, 6, 7, 8], 3n],
        [[6, 5], 5n],
      ],
    );
  });

  test('stops at time_max', async () => {
    const { done } = await gateway.query({ topics, follow: true, filter: 'false', timeMax: { nanos: 1e8 } });
    assert.equal(done.reason, 'time_max');
  });
});

describe('a query sees what a consumer sees', () => {
  async function assertSameAsConsumer(topic: string, isolation = 'committed') {
    const expected = [];
    const options = { topic, from: 'earliest', until: 'end', isolation, key: codec.string, value: codec.string };
    for await (const { offset, key, value } of fleet.client.consumer(options)) {
      expected.push([offset, key ?? undefined, value ?? undefined]);
    }
    const level = isolation === 'committed' ? {} : { isolationLevel: IsolationLevel.READ_UNCOMMITTED };
    for (const newestFirst of [false, true]) {
      const { records } = await gateway.query({ topics: [topic], newestFirst, ...level });
      const actual = records.map(({ offset, key, text }) => [offset, key, text]);
      assert.deepEqual(newestFirst ? actual.reverse() : actual, expected);
    }
    return expected.length;
  }

  test('in a topic with every codec', async () => {
    for (const compression of ['lz4', 'zstd', 'snappy', 'none']) {
      await fill(
        'codecs',
        1,
        range(0, 120).map((n) => ({ value: order(n) })),
        { compression },
      );
    }
    assert.equal(await assertSameAsConsumer('codecs'), 480);
  });

  test('in a compacted topic with tombstones', async () => {
    await admin.topics.create('compacted', {
      partitions: 1,
      config: { 'cleanup.policy': 'compact', 'segment.bytes': '4096' },
    });
    const records = range(0, 900).map((n) => ({
      key: n % 70 === 0 ? `once${n}` : `k${n % 9}`,
      value: n % 140 ? order(n) : null,
    }));
    await fill('compacted', 1, records, { compression: 'lz4', batchRecords: 20 });
    const count = async () => Number((await gateway.query({ topics: ['compacted'], select: ['count()'] })).table[0]);
    await waitFor('compaction', async () => (await count()) < 450, { intervalMs: 100 });
    await admin.topics.configure('compacted', { config: { 'cleanup.policy': 'delete' } });
    await waitFor('the last compaction pass', () => assertSameAsConsumer('compacted'), { retryErrors: true });
  });

  test('with committed, aborted and open transactions', async () => {
    await admin.topics.create('payments', { partitions: 1 });
    await using producer = fleet.client.transactionalProducer({ transactionalId: 'payments' });
    const send = (transaction, name) =>
      transaction.send(range(0, 90).map((n) => ({ topic: 'payments', value: name + n })));
    for (const name of ['first', 'aborted', 'second']) {
      const outcome = producer.transaction(async (transaction) => {
        await send(transaction, name);
        if (name === 'aborted') throw new Error('abort');
      });
      await (name === 'aborted' ? assert.rejects(outcome, /abort/) : outcome);
    }
    await producer.transaction(async (transaction) => {
      await send(transaction, 'open');
      assert.equal(await assertSameAsConsumer('payments'), 180);
      assert.equal(await assertSameAsConsumer('payments', 'uncommitted'), 360);
      assert.equal((await gateway.query({ topics: ['payments'], until: atOffset(1e9) })).done.reason, 'end');
    });
  });
});

describe('columns', () => {
  test('a projection has one row per record, with its position', async () => {
    const { started, rows } = await gateway.query({
      topics,
      select: ['value.city as city', 'value.n * 2'],
      start: atSecond(4),
      limit: 1,
    });
    assert.deepEqual(
      started.columns.map(({ name }) => name),
      ['city', 'value.n * 2'],
    );
    assert.deepEqual([rows[0].cells, rows[0].topicPartition.partition, rows[0].offset], [['"Rome"', '8'], 0, 2n]);
  });

  test('groups and windows are sorted, and cover all partitions', async () => {
    const select = ['count()', 'min(value.n)', 'max(value.n)', 'sum(value.n)', 'avg(value.n)'];
    const query = {
      topics,
      filter: 'value.city != "Lima"',
      select,
      groupBy: ['value.city'],
      window: { seconds: 1_800n },
    };
    const { table, progress } = await gateway.query(query);
    assert.deepEqual(table, [
      '"1970-01-01T00:00:00.000Z" "Oslo" 600 0 1797 539100 898.5',
      '"1970-01-01T00:00:00.000Z" "Rome" 600 1 1798 539700 899.5',
      '"1970-01-01T00:30:00.000Z" "Oslo" 400 1800 2997 959400 2398.5',
      '"1970-01-01T00:30:00.000Z" "Rome" 400 1801 2998 959800 2399.5',
    ]);
    assert.equal(progress.matchedRecords, 2_000n);
  });

  test('integers above 2^53 keep their digits in filters, rows and sums', async () => {
    const ids = ['9007199254740992', '9007199254740993', '9223372036854775807'];
    await fill(
      'ids',
      3,
      ids.map((id, partition) => ({ value: `{"id":${id}}`, partition })),
    );
    const { rows } = await gateway.query({ topics: ['ids'], filter: `value.id == ${ids[1]}`, select: ['value.id'] });
    assert.deepEqual(
      rows.map(({ cells }) => cells),
      [[ids[1]]],
    );
    assert.deepEqual((await gateway.query({ topics: ['ids'], select: ['sum(value.id)'] })).table, [
      '9241386435364257792',
    ]);
  });
});

describe('an open query', () => {
  test('is extended, paused and closed by its ID, at its own gateway only', async () => {
    using results = gateway.open({ topics, limit: 2 }, { keepOpen: true });
    const { id: queryId } = await results.next('done');
    await assert.rejects(other.client.updateQuery({ queryId }), {
      code: 'INVALID_REQUEST',
      message: /another gateway/,
    });
    await gateway.client.updateQuery({ queryId, more: 3, pause: true });
    assert.deepEqual(numbersIn(await results.next('progress')), [0, 1]);
    await gateway.client.updateQuery({ queryId, pause: false });
    assert.deepEqual(numbersIn(await results.next('done')), range(0, 5));
    await gateway.client.closeQuery({ queryId });
    const { reason, pageToken } = (await results.until()).done;
    assert.equal(reason, 'closed');
    assert.deepEqual(numbersIn(await other.query({ topics, pageToken, limit: 2 })), [5, 6]);
    await assert.rejects(gateway.client.closeQuery({ queryId }), /is not open at this gateway/);
  });

  test('keeps its groups when it is continued with `more`', async () => {
    using results = gateway.open({ topics, select: ['count()'], scanBytesMax: 1n }, { keepOpen: true });
    assert.equal((await results.next('done')).done.reason, 'scan_bytes_max');
    while (results.done.reason !== 'end') {
      await gateway.client.updateQuery({ queryId: results.id, more: 1 });
      await results.next('done');
    }
    assert.deepEqual(results.table, [String(orderCount)]);
  });

  test('sends heartbeats, and is closed when its caller stays idle', async () => {
    using results = gateway.open({ topics, limit: 1 }, { keepOpen: true });
    await results.next('done');
    await gateway.client.updateQuery({ queryId: results.id });
    // A proxy would close a silent stream.
    fleet.clock.advance(20_000);
    await results.next('progress');
    fleet.clock.advance(5 * 60_000);
    assert.equal((await results.until()).done.reason, 'closed');
  });

  test('InteractiveQuery survives a mistake, replaces a running query, and ends with its input', async () => {
    const { readable, writable } = new TransformStream();
    const writer = writable.getWriter();
    const send = (name, value) => void writer.write({ action: { case: name, value } });
    send('start', { topics, filter: 'value.n >' });
    const results = new QueryResults(gateway.client.interactiveQuery(readable));
    await results.next('error');
    send('start', { topics, filter: 'false', follow: true });
    const { id } = await results.until(({ progress }) => progress?.live);
    send('start', { topics, limit: 1 });
    assert.notEqual((await results.next('done')).id, id);
    send('more', 2);
    void writer.close();
    assert.deepEqual([numbersIn(await results.until()), results.done.reason], [[0, 1, 2], 'limit']);

    const withoutStart = gateway.client.interactiveQuery(ReadableStream.from([{ action: { case: 'more', value: 1 } }]));
    await assert.rejects(new QueryResults(withoutStart).until(), /the first needs start/);
  });
});

describe('bad input', () => {
  test('a mistake in an expression has a position, and nothing is read', async () => {
    const { error, expressionError, started } = await gateway.query({ topics, select: ['key', 'sum(vaule.n)'] });
    assert.match(error, /^INVALID_REQUEST: invalid select .*"vaule".*\n {2}sum\(vaule\.n\)\n {6}\^{5}$/);
    const { field, index, start, end } = expressionError;
    assert.deepEqual([field, index, start, end, started], ['select', 1, 4, 9, undefined]);
  });

  test('validate_only returns the columns, with or without topics', async () => {
    const { started, done, rows } = await gateway.query({ groupBy: ['key'], validateOnly: true });
    assert.deepEqual([started.aggregate, started.columns.length, done.reason, rows], [true, 2, 'validated', []]);
    assert.match((await gateway.query({ topics: ['absent'], validateOnly: true })).error, /^TOPIC_NOT_FOUND/);
  });

  test('each invalid option is named', async () => {
    const { pageToken } = (await gateway.query({ topics, limit: 1 })).done;
    for (const [fields, expected] of [
      [{ topics: [] }, /at least one topic/],
      [{ topics: ['absent'] }, /^TOPIC_NOT_FOUND: topic absent/],
      [{ topics: ['orders', 'orders'] }, /topics lists orders twice/],
      [{ topics: range(0, 101).map(String) }, /topics has 101 entries/],
      [{ partitions: [7] }, /^PARTITION_NOT_FOUND: .* 0 to 6, not 7/],
      [{ limit: 1_000_001 }, /maximum is 1000000/],
      [{ scanBytesMax: 2n ** 31n }, /see query.scan-bytes/],
      [{ timeMax: { seconds: 601n } }, /maximum is 10 min/],
      [{ window: {} }, /window must be/],
      [{ isolationLevel: 7 }, /isolation_level must be/],
      [{ follow: true, newestFirst: true }, /follow cannot be combined with newest_first/],
      [{ follow: true, until: atOffset(1) }, /follow cannot be combined with until/],
      [{ select: ['count()'], limit: 1 }, /cannot have limit/],
      [{ pageToken: pageToken.slice(0, -1) }, /page_token is corrupt/],
      [{ pageToken, newestFirst: true }, /page_token belongs to another request/],
      [{ pageToken, partitions: [0] }, /page_token belongs to another request/],
    ]) {
      assert.match((await other.query({ topics, ...fields })).error ?? 'no error', expected);
    }
  });

  test('groups, rows, buffered results and concurrent queries have limits', async () => {
    await fill('wide', 1, [...range(0, 10_001).map(() => ({ value: 'x' })), { value: 'x'.repeat(600_000) }], {
      batchRecords: 5_000,
    });
    const errorOf = async (calls, fields) => (await calls.query({ topics: ['wide'], ...fields })).error;
    assert.match(await errorOf(gateway, { groupBy: ['offset'] }), /^LIMIT_EXCEEDED: .* more than 10000 groups/);
    const twice = { select: ['text', 'text as again'], newestFirst: true };
    assert.match(await errorOf(gateway, twice), /^LIMIT_EXCEEDED: the row for offset 10001 of wide-0/);
    assert.match(await errorOf(other, { groupBy: ['offset % 9000'] }), /^LIMIT_EXCEEDED: .*query.buffer-bytes/);
    {
      using first = other.open({ topics, limit: 1 }, { keepOpen: true });
      await first.next('done');
      using _second = await other.subscribe({ topics });
      assert.match(await errorOf(other, {}), /^LIMIT_EXCEEDED: .*query.concurrent/);
    }
    await waitFor('canceled calls to free their places', async () => (await errorOf(other, {})) === undefined);
  });

  test("an aggregate fails at the gateway's limit on scanned bytes, unless the caller set that budget", async () => {
    await fill('heavy', 1, Array(40).fill({ value: 'x'.repeat(100_000) }));
    await using strict = await startSecondGateway(fleet, { 'scan-bytes': '1 MiB' });
    const count = { topics: ['heavy'], select: ['count()'] };
    const { error, rows, done } = await strict.query({ ...count, timeMax: { seconds: 60n } });
    assert.match(error, /^LIMIT_EXCEEDED: .*query.scan-bytes\) after \d\d% of its records/);
    assert.deepEqual([rows, done], [[], undefined]);
    const partial = await strict.query({ ...count, scanBytesMax: 2n ** 20n });
    assert.deepEqual([partial.done.reason, partial.rows.length], ['scan_bytes_max', 1]);
    assert.equal((await strict.query({ topics: ['heavy'] })).done.reason, 'scan_bytes_max');
  });

  test('a broker points to the gateway', async () => {
    await using broker = dial(`http://${fleet.brokers[0]}`);
    await assert.rejects(broker.query({ topics }), { code: 'UNIMPLEMENTED', message: /connect to a gateway/ });
  });
});
