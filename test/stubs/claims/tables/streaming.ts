/** The claims of streaming/stream.proto, which only gateways serve. */
import assert from 'node:assert/strict';
import { committedValues, recordsWith } from '../../testing/stubs.ts';
import {
  atGateway,
  bytes,
  codeOf,
  duration,
  first,
  gives,
  limits,
  mib,
  patiently,
  text,
  times,
  unique,
} from '../testing/rows.ts';

const scanBytes = 8 * mib;

async function query(rpc, fields) {
  const responses = await rpc.OpenQuery({ query: { topics: ['log'], ...fields } }).toArray();
  return responses.map(({ part }) => part);
}

const validate = (rpc, fields) => query(rpc, { validateOnly: true, ...fields });
const offsetsOf = async (rpc, fields) => (await query(rpc, fields)).flatMap(({ match }) => match?.record.offset ?? []);
const cellsOf = async (rpc, fields) => (await query(rpc, fields)).flatMap(({ row }) => row?.cells ?? []);
const countOf = async (rpc, fields) => Number((await cellsOf(rpc, { select: ['count()'], ...fields }))[0]);
const subscribe = (rpc, fields) => rpc['StreamingService.Subscribe']({ topics: ['log'], ...fields });
const earliest = { boundary: 'OFFSET_BOUNDARY_EARLIEST' };
const write = (rpc, topic, values, fields) =>
  rpc.Produce({ topicPartition: { topic }, records: recordsWith(values), acks: 'ACK_ALL', ...fields });

function loadChunk(rpc, header, data) {
  return rpc.LoadChunk({
    header: { topic: 'loaded', format: 'csv', loadId: unique(), ...header },
    chunk: { data: Buffer.from(data) },
    last: true,
  });
}

async function lastRowOf(rpc, csv, data) {
  assert.equal(await codeOf(loadChunk(rpc, { csv }, data)), 'OK');
  return JSON.parse((await committedValues(rpc, { topic: 'loaded' })).at(-1));
}

/** Returns the first `count` records of a subscription. */
async function recordEvents(stream, count) {
  const events = [];
  await first(stream, ({ record }) => record !== undefined && events.push(record) === count);
  return events;
}

/** Returns why a query stops if its caller reads nothing for `ms`, which keeps it running without a pause. */
async function reasonAfter(rpc, { clock }, ms) {
  const stream = rpc.OpenQuery({ query: { topics: ['large'] } }, patiently());
  for await (const { part } of stream.iterator({ destroyOnReturn: false })) if (part?.match) break;
  clock.advance(ms);
  return (await stream.toArray()).find(({ part }) => part?.done).part.done.reason;
}

export const options = {
  topics: {
    log: { partitions: 1 },
    pair: { partitions: 2 },
    aborted: { partitions: 1 },
    loaded: { partitions: 1 },
    live: { partitions: 1 },
    large: { partitions: 1 },
  },
  settings: { gateway: { 'query.scan-bytes': scanBytes } },
};

export async function prepare(rpc) {
  await write(rpc, 'log', times(10_001, String));
  for (const partition of [0, 1]) await write(rpc, 'pair', ['1'], { topicPartition: { topic: 'pair', partition } });
  const transactionalId = 'aborted';
  const { producerId, producerEpoch } = await rpc.InitTransaction({ transactionalId });
  await write(rpc, 'aborted', ['1'], { transactionalId, producerId, producerEpoch, transactional: true });
  await rpc.AbortTransaction({ transactionalId, producerId, producerEpoch });
  await write(rpc, 'aborted', ['2']);
  await Promise.all(times(24, () => write(rpc, 'large', [text(mib / 4)])));
}

export const rows = [
  atGateway(
    'QuerySpec.topics',
    '1 to 100 topic names',
    limits({ min: 1, max: 100 }, (rpc, n) => query(rpc, { topics: times(n, unique) })),
  ),
  atGateway(
    'QuerySpec.filter',
    'at most 4,096 characters',
    limits({ max: 4_096 }, (rpc, n) => validate(rpc, { filter: `text == "${text(n - 10)}"` })),
  ),
  atGateway(
    'QuerySpec.start',
    'Default: earliest.',
    gives([0], (rpc) => offsetsOf(rpc, { limit: 1 })),
  ),
  atGateway(
    'QuerySpec.start',
    'An offset outside the log is clamped to it.',
    gives('OK', (rpc) => codeOf(query(rpc, { start: { offset: 1e9 } }))),
  ),
  atGateway(
    'QuerySpec.until',
    'Default: the end of the log when the query starts.',
    gives([10_000], (rpc) => offsetsOf(rpc, { start: { offset: 10_000 } })),
  ),
  atGateway('QuerySpec.limit', 'Default: 1,000, or no limit with follow.', async (rpc) => {
    assert.equal((await offsetsOf(rpc)).length, 1_000);
    await first(
      rpc.OpenQuery({ query: { topics: ['log'], follow: true, start: { offset: 9_000 } } }),
      ({ part }) => part.match?.record.offset === 10_000,
    );
  }),
  atGateway(
    'QuerySpec.limit',
    'Maximum: 1,000,000; more fails with INVALID_REQUEST.',
    limits({ max: 1_000_000 }, (rpc, limit) => validate(rpc, { limit })),
  ),
  atGateway(
    'QuerySpec.scan_bytes_max',
    "Default and maximum: the gateway's query.scan-bytes; more fails with INVALID_REQUEST.",
    async (rpc) => {
      await limits({ max: scanBytes }, (_, scanBytesMax) => validate(rpc, { scanBytesMax }))();
      await Promise.all(times(14, () => write(rpc, 'live', [text(mib - 100)])));
      assert.equal((await query(rpc, { topics: ['live'], filter: 'offset < 0' })).at(-1).done.reason, 'scan_bytes_max');
      assert.equal(await codeOf(query(rpc, { topics: ['live'], select: ['count()'] })), 'LIMIT_EXCEEDED');
    },
  ),
  atGateway(
    'QuerySpec.time_max',
    'maximum: 10 min, or no limit with follow; more fails with INVALID_REQUEST.',
    async (rpc) => {
      await limits({ max: 600_000 }, (_, ms) => validate(rpc, { timeMax: duration(ms) }))();
      assert.equal(await codeOf(validate(rpc, { follow: true, timeMax: duration(86_400_000) })), 'OK');
    },
  ),
  atGateway(
    'QuerySpec.select',
    'Up to 64 columns.',
    limits({ max: 64 }, (rpc, n) => validate(rpc, { select: times(n, (index) => `offset as c${index}`) })),
  ),
  atGateway(
    'QuerySpec.select',
    'the default is count()',
    gives(['0', '1', '1', '1'], (rpc) => cellsOf(rpc, { topics: ['pair'], groupBy: ['partition'] })),
  ),
  atGateway(
    'QuerySpec.group_by',
    'Up to 16 CEL expressions',
    limits({ max: 16 }, (rpc, n) => validate(rpc, { groupBy: times(n, (index) => `offset + ${index}`) })),
  ),
  atGateway(
    'QuerySpec.group_by',
    'more than 10,000 groups fails with LIMIT_EXCEEDED',
    limits({ max: 10_000, refusal: 'LIMIT_EXCEEDED' }, (rpc, offset) =>
      first(
        rpc.OpenQuery({ query: { topics: ['log'], groupBy: ['offset'], until: { offset } } }),
        ({ part }) => part.row ?? part.error,
      ),
    ),
  ),
  atGateway(
    'QuerySpec.window',
    'from 1 ms to 10 years',
    limits({ min: 1, max: 3_660 * 86_400_000 }, (rpc, ms) => validate(rpc, { window: duration(ms) })),
  ),
  atGateway(
    'QuerySpec.isolation_level',
    'Default: READ_COMMITTED.',
    gives([1, 2], (rpc) =>
      Promise.all(
        [undefined, 'READ_UNCOMMITTED'].map((isolationLevel) => countOf(rpc, { topics: ['aborted'], isolationLevel })),
      ),
    ),
  ),
  atGateway(
    'QuerySpec.partitions',
    'Default: all',
    gives([2, 1], (rpc) => Promise.all([[], [1]].map((partitions) => countOf(rpc, { topics: ['pair'], partitions })))),
  ),
  atGateway('QueryRow.cells', 'At most 1 MiB in total.', async (rpc) => {
    const rowOf = (select) => cellsOf(rpc, { topics: ['live'], select, until: { offset: 1 } });
    assert.equal((await rowOf(['text'])).join('').length, mib - 98);
    assert.ok((await rowOf(['text as a', 'text as b'])).join('').length <= mib);
  }),
  atGateway(
    'QueryProgress.fraction',
    'from 0 to 1',
    gives(1, async (rpc) => (await query(rpc, { topics: ['pair'] })).at(-1).done.progress.fraction),
  ),
  atGateway(
    'OpenQueryRequest.keep_open',
    'By default, the stream ends after the first done.',
    gives('limit', async (rpc) => (await query(rpc, { limit: 1 })).at(-1).done.reason),
  ),
  atGateway(
    'SubscriptionRequest.topics',
    'Up to 100 topics',
    limits({ max: 100 }, (rpc, n) => first(subscribe(rpc, { topics: times(n, unique) }))),
  ),
  atGateway('SubscriptionRequest.start', 'Default: latest.', async (rpc) => {
    const { cursor } = await first(subscribe(rpc, { topics: ['live'] }));
    const { offset } = await write(rpc, 'live', ['1']);
    const [event] = await recordEvents(subscribe(rpc, { topics: ['live'], cursor }), 1);
    assert.equal(event.offset, offset);
  }),
  atGateway(
    'SubscriptionRequest.partitions',
    'Default: all.',
    gives([0, 1], async (rpc) => {
      const events = await recordEvents(subscribe(rpc, { topics: ['pair'], start: earliest }), 2);
      return events.map(({ topicPartition }) => topicPartition.partition).sort();
    }),
  ),
  atGateway('SubscriptionRequest.records_per_second_max', 'Default: 1,000.', async (rpc, { fleet }) => {
    const startMs = fleet.clock.monotonicMs();
    let count = 0;
    await first(subscribe(rpc, { start: earliest }), ({ record, skipped }) => {
      if (record !== undefined) count++;
      return skipped > 0 || count === 10_001;
    });
    assert.ok(count >= 1_000 && count <= 1_000 + fleet.clock.monotonicMs() - startMs, `${count} records were sent`);
  }),
  atGateway(
    'BulkLoadHeader.load_id',
    '1 to 128 characters',
    limits({ min: 1, max: 128 }, (rpc, n) => loadChunk(rpc, { loadId: text(n) }, 'a\n1\n')),
  ),
  atGateway(
    'CsvOptions.delimiter',
    'Default: the one that a first line such as "sep=;" declares, or else whichever of comma, semicolon, tab and "|" fits the first rows.',
    async (rpc) => {
      for (const data of ['sep=:\na:b\n1:2\n', ...[',', ';', '\t', '|'].map((mark) => `a${mark}b\n1${mark}2\n`)])
        assert.deepEqual(await lastRowOf(rpc, {}, data), { a: 1, b: 2 });
    },
  ),
  atGateway(
    'CsvOptions.header_line',
    'Default: the first row that is not a title.',
    gives({ a: 1, b: 2, c: 3 }, (rpc) => lastRowOf(rpc, {}, 'Report\n\na,b,c\n1,2,3\n')),
  ),
  atGateway(
    'CsvOptions.decimal_mark',
    'By default it is ".", and a file with semicolons may also use ","',
    gives({ a: 1.5, b: 2.5 }, (rpc) => lastRowOf(rpc, {}, 'a;b\n1.5;2,5\n')),
  ),
  atGateway('CsvOptions.pad_rows', 'Default: such a row is an error.', async (rpc) => {
    const data = 'a,b\n1,2\n3\n';
    assert.equal(await codeOf(loadChunk(rpc, {}, data)), 'INVALID_REQUEST');
    assert.deepEqual(await lastRowOf(rpc, { padRows: true }, data), { a: 3, b: null });
  }),
  atGateway(
    'BulkLoadChunk.data',
    'At most 1 MiB.',
    limits({ max: mib, refusal: 'REQUEST_TOO_LARGE' }, (rpc, n) =>
      loadChunk(rpc, { format: 'ndjson' }, Buffer.alloc(n, `"${bytes(1_021)}"\n`)),
    ),
  ),
  atGateway('QuerySpec.time_max', 'Default and', async (rpc, { fleet }) => {
    assert.equal(await reasonAfter(rpc, fleet, 540_000), 'end');
    assert.equal(await reasonAfter(rpc, fleet, 600_000), 'time_max');
  }),
  atGateway(
    'SubscriptionRequest.filter',
    'See QuerySpec.filter.',
    limits({ max: 4_096 }, (rpc, n) => first(subscribe(rpc, { filter: `text == "${text(n - 10)}"` }))),
  ),
  atGateway('SubscriptionRequest.isolation_level', 'See QuerySpec.isolation_level.', async (rpc) => {
    const firstValue = async (isolationLevel) => {
      const [event] = await recordEvents(subscribe(rpc, { topics: ['aborted'], start: earliest, isolationLevel }), 1);
      return String(event.record.value);
    };
    assert.equal(await firstValue(undefined), '2');
    assert.equal(await firstValue('READ_UNCOMMITTED'), '1');
  }),
  atGateway('LoadChunkResponse.error_code', 'DUPLICATE_REQUEST: see BulkLoadHeader.load_id.', async (rpc) => {
    const header = { loadId: unique() };
    assert.equal(await codeOf(loadChunk(rpc, header, 'a\n1\n')), 'OK');
    assert.equal(await codeOf(loadChunk(rpc, header, 'a\n2\n')), 'DUPLICATE_REQUEST');
  }),
];
