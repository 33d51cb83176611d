import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { DomainError, errorNumber } from '@fleetmq/shared';
import * as fc from 'fast-check';
import { compareValues } from './compare-values.ts';
import { inOrder, lost, recordEvent, scriptedGateway } from './testing/scripted-gateway.ts';

const started = { case: 'started', value: {} };
const progress = (value = {}) => ({ case: 'progress', value });
const done = (reason, value = {}) => ({ case: 'done', value: { reason, progress: {}, ...value } });
const match = (partition, offset) => ({ case: 'match', value: recordEvent(partition, offset) });
const nameOf = ({ partition, offset }) => `${partition}/${offset}`;

const columns = [{ name: 'window', isKey: true }, { name: 'n' }];
const aggregate = { case: 'started', value: { columns, aggregate: true } };
const live = progress({ live: true });
const row = (minute, n, closed = false) => ({
  case: 'row',
  value: { key: `${minute}`, cells: [`"2026-01-01T00:0${minute}:00Z"`, `${n}`], closed },
});
const textOf = ({ id, values, isClosed }) => `${id}=${values.n}${isClosed ? '!' : ''}`;

/**
 * Serves `log`, a list of [partition, offset]. Each stream sends a page token at its own interval, and fails at its own
 * point.
 */
function flakyGateway(log, faults) {
  const tokenAt = (index) => Uint8Array.of(index);
  return scriptedGateway(function* ({ pageToken, limit }) {
    const { after, interval, ending } = faults.shift() ?? { interval: 7 };
    const first = pageToken[0] ?? 0;
    yield started;
    for (let index = first; index < log.length; index++) {
      if (index - first === limit) return yield done('limit', { pageToken: tokenAt(index) });
      if (index > first && (index - first) % interval === 0) yield progress({ pageToken: tokenAt(index) });
      if (index - first === after) return yield ending === 'cut' ? lost : done(ending, { pageToken: tokenAt(index) });
      yield match(...log[index]);
    }
    yield after === log.length - first ? lost : done('end');
  });
}

const scenario = fc.record({
  partitions: fc.array(fc.nat(2), { maxLength: 60, size: 'max' }),
  faults: fc.array(
    fc.record({
      after: fc.nat(15),
      interval: fc.integer({ min: 1, max: 20 }),
      ending: fc.constantFrom('cut', 'cut', 'closed', 'time_max', 'scan_bytes_max'),
    }),
    { maxLength: 5 },
  ),
  newestFirst: fc.boolean(),
  pageSize: fc.integer({ min: 1, max: 25 }),
});

for (const paging of ['limit', 'break']) {
  test(`pages that end by ${paging} hold every record once, wherever the streams fail`, async () => {
    const property = fc.property(scenario, async ({ partitions, faults, newestFirst, pageSize }) => {
      const log = partitions.map((partition, index) => [partition, newestFirst ? 100 - index : index]);
      const gateway = flakyGateway(log, [...faults]);
      const pages = [];
      const readPage = async (query) => {
        pages.push([]);
        for await (const record of query)
          if (pages.at(-1).push(nameOf(record)) === pageSize && paging === 'break') break;
      };
      let query = gateway.query({ newestFirst, limit: paging === 'limit' ? pageSize : undefined });
      for (; query !== undefined; query = query.more()) await gateway.settle(readPage(query));
      assert.deepEqual(
        pages.flat(),
        log.map((each) => each.join('/')),
      );
      assert.ok(
        pages.every(({ length }, index) => length === pageSize || (length < pageSize && index === pages.length - 1)),
      );
    });
    await fc.assert(property, { seed: 1, numRuns: 150 });
  });
}

test('totals and budgets carry over a reconnect', async () => {
  const pageToken = Uint8Array.of(1);
  const totals = { scannedRecords: 10n, scannedBytes: 400n, failedRecords: 1n, fraction: 0.5 };
  const gateway = scriptedGateway(
    inOrder(
      [started, match(0, 1), progress({ ...totals, firstFailure: 'first', pageToken }), match(0, 2), lost],
      [started, match(0, 2), done('scan_bytes_max', { progress: { ...totals, firstFailure: 'second' }, pageToken })],
    ),
  );
  const query = gateway.query({ scanBytesMax: 1000 });
  assert.equal((await gateway.settle(query.toArray())).length, 2);
  assert.equal(gateway.requests[1].scanBytesMax, 600n);
  assert.equal(query.stopReason, 'scanBytesMax');
  const expected = { scannedRecords: 20, matchedRecords: 2, failedRecords: 2, firstFailure: 'first', fraction: 0.75 };
  assert.partialDeepStrictEqual(query.progress, expected);
});

test('a recomputed live aggregate reports only real changes', async () => {
  const streams = () =>
    inOrder(
      [aggregate, row(0, 5, true), row(2, 1), row(1, 3), live, row(1, 4), live, row(2, 99), lost],
      [aggregate, row(0, 5, true), row(1, 2), progress(), lost],
      [aggregate, row(0, 5, true), row(1, 4), row(2, 2), live, live, row(1, 4, true), live, done('time_max')],
    );
  const options = { windowMs: 60_000, follow: true, timeMaxMs: 1e6 };
  const first = scriptedGateway(streams());
  const rows = await first.settle(first.query(options).toArray());
  assert.deepEqual(rows.map(textOf), ['0=5!', '2=1', '1=3', '1=4', '2=2', '1=4!']);
  const second = scriptedGateway(streams());
  const tables = await second.settle(Array.fromAsync(second.query(options).tables(), (all) => all.map(textOf).join()));
  assert.deepEqual(tables, ['1=3,2=1', '1=4,2=1', '1=4,2=2', '2=2']);
});

test('an aggregate fails rather than pass a partial result off as complete', async () => {
  const cases = [
    [{}, () => [aggregate, row(0, 1), done('closed')], /lost 6 times/],
    [{ follow: true, from: 'latest' }, inOrder([aggregate, live, lost]), /use a Date instead/],
    [{}, () => [aggregate, row(0, 1), lost], /lost 6 times/],
  ];
  for (const [options, script, message] of cases) {
    const gateway = scriptedGateway(script);
    const first = gateway
      .query({ windowMs: 1, ...options })
      [Symbol.asyncIterator]()
      .next();
    await assert.rejects(gateway.settle(first), { message });
  }
});

test('a silent stream is replaced, and a gateway that stays down fails the query', async () => {
  const retries = [];
  const gateway = scriptedGateway(async function* (_request, signal) {
    if (gateway.requests.length === 1) {
      yield* [started, progress({ pageToken: Uint8Array.of(1) })];
      await once(signal, 'abort');
    }
    yield lost;
  });
  const query = gateway.query({ unavailableTimeoutMs: 5000, onRetry: ({ message }) => retries.push(message) });
  await assert.rejects(gateway.settle(query.toArray()), lost);
  assert.match(retries[0], /has gone silent/);
  assert.ok(retries.length > 3 && retries.length < 30, `${retries.length} retries`);
});

test('a refused or failed query is not retried', async () => {
  const failure = { case: 'error', value: { code: errorNumber('TIMEOUT'), message: 'too slow', retriable: true } };
  for (const [stream, code] of [
    [[new DomainError('LIMIT_EXCEEDED', 'too many queries')], 'LIMIT_EXCEEDED'],
    [[started, failure], 'TIMEOUT'],
  ]) {
    const gateway = scriptedGateway(inOrder(stream));
    await assert.rejects(gateway.settle(gateway.query({}).toArray()), { code });
  }
});

test('closing ends a live query quietly, and fails any other', async () => {
  const gateway = scriptedGateway(() => [started, match(0, 0), match(0, 1), done('end')]);
  const closeAtFirst = (query) => Array.fromAsync(query, (record) => query.close().then(() => nameOf(record)));
  assert.deepEqual(await closeAtFirst(gateway.query({ follow: true })), ['0/0']);
  await assert.rejects(closeAtFirst(gateway.query({})), { code: 'CANCELLED' });
  await assert.rejects(gateway.query({ signal: AbortSignal.abort() }).toArray(), { code: 'CANCELLED' });
  const query = gateway.query({});
  await query.toArray();
  await assert.rejects(query.toArray(), /only once/);
});

test('values keep every digit, and any column name is safe', async () => {
  const cells = [
    '9007199254740993',
    '{"a":[-18446744073709551615,0.12345678901234568,1e+300,"\\"1234567890123456789"]}',
  ];
  const shape = { case: 'started', value: { columns: [{ name: '__proto__' }, { name: 'b' }], aggregate: true } };
  const gateway = scriptedGateway(inOrder([shape, { case: 'row', value: { key: 'k', cells } }, done('end')]));
  const [{ values }] = await gateway.query({ groupBy: ['key'] }).toArray();
  assert.deepEqual(Object.entries(values), [
    ['__proto__', 9007199254740993n],
    ['b', { a: [-18446744073709551615n, 0.12345678901234568, 1e300, '"1234567890123456789'] }],
  ]);
  const sorted = [null, false, true, -1, 9007199254740992, 9007199254740993n, '10', '9', []];
  assert.deepEqual(sorted.toReversed().sort(compareValues), sorted);
});

test('invalid options are refused by name', () => {
  const { query, events } = scriptedGateway(inOrder());
  const cases = [
    [query, { filter: 'true' }, /"filter": use where/],
    [query, { groupby: ['key'] }, /did you mean groupBy/],
    [query, { select: 'key' }, /select is "key", expected a non-empty list/],
    [query, { partitions: [] }, /partitions is \[\]/],
    [query, { limit: 0 }, /limit is 0/],
    [query, { where: () => true }, /expected a CEL expression/],
    [query, { topics: ['u'] }, /either topic or topics/],
    [query, { topic: undefined }, /needs topic/],
    [query, { from: 'yesterday' }, /from: the position/],
    [query, { from: 5, until: 4 }, /from is after until/],
    [query, { follow: true, until: 'end' }, /until cannot be used with follow/],
    [query, { pageToken: 'AQ.AQ' }, /pageToken is malformed/],
    [events, { cluster: ['topics'] }, /cluster is \["topics"\]/],
    [events, { topic: undefined }, /needs topic, topics or cluster/],
    [events, { topic: undefined, cluster: ['topic'], where: 'true' }, /where applies only to records/],
  ];
  for (const [create, options, message] of cases)
    assert.throws(() => create(options), { code: 'INVALID_REQUEST', message });
});

test('an event feed resumes in the middle of a burst without repeating it', async () => {
  const heartbeat = { kind: { case: 'heartbeat', value: {} }, cursor: Uint8Array.of(1) };
  const burst = [heartbeat, recordEvent(0, 0), recordEvent(1, 0), recordEvent(0, 1)];
  const last = { ...recordEvent(1, 9), cursor: Uint8Array.of(2), skipped: 8n };
  const gateway = scriptedGateway(inOrder([...burst.slice(0, 3), lost], burst, [...burst, last]));
  const take = async (feed, count) => {
    const seen = [];
    for await (const { type, record } of feed) if (seen.push(record ? nameOf(record) : type) === count) return seen;
  };
  const feed = gateway.events({});
  assert.deepEqual(await gateway.settle(take(feed, 5)), ['connected', '0/0', '1/0', 'connected', '0/1']);
  assert.deepEqual(await take(gateway.events({ cursor: feed.cursor }), 3), ['connected', 'skipped', '1/9']);
  assert.deepEqual([...gateway.requests[2].cursor], [1]);
});
