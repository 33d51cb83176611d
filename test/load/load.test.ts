/** `client.load()` against a cluster in this process. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { create, toBinary } from '@bufbuild/protobuf';
import { createClient } from '@connectrpc/connect';
import { createConnectTransport } from '@connectrpc/connect-web';
import { connect as connectWeb } from '@fleetmq/client/web';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { RecordBatchSchema } from '@fleetmq/gen/common/types';
import { StreamingService } from '@fleetmq/gen/streaming/stream';
import { partitionOfKey, WireWriter } from '@fleetmq/shared';
import { type Fleet, startFleet } from '@fleetmq/testkit';
import { assertLoaded, bytesOf, jsonLines, recordsOf } from './testing/load.ts';

const hour = 3_600_000;
let fleet: Fleet;
let topics = 0;

before(async () => {
  fleet = await startFleet({ controllers: 1, brokers: 1, settings: { broker: { 'groups.partitions': 2 } } });
});
after(() => fleet[Symbol.asyncDispose]());

async function newTopic(options = {}) {
  const name = `topic-${++topics}`;
  await fleet.client.admin.topics.create(name, { partitions: 3, ...options });
  return name;
}

const load = (topic, source, options = {}) =>
  fleet.client.load(topic, source, { format: 'ndjson', loadId: 'file', ...options });

test('a load reports its progress, and a second run stores only what was appended', async () => {
  const [topic, lines] = [await newTopic(), jsonLines(50_000)];
  const file = new File([bytesOf(lines)], 'file');
  const positions = [];
  const result = await load(topic, file, { onProgress: ({ bytes }) => positions.push(bytes) });
  const expected = { loadId: 'file', bytes: file.size, totalBytes: file.size, records: 50_000, csv: undefined };
  assert.deepEqual(result, { ...expected, earlierRecords: 0 });
  assert.ok(positions.length > 2 && positions[0] === 0 && positions.at(-1) === file.size);
  assert.deepEqual(await load(topic, file), { ...expected, earlierRecords: 50_000 });
  lines.push(...jsonLines(10, 50_000));
  assert.equal((await load(topic, bytesOf(lines))).records, 50_010);
  await assertLoaded(fleet.client, topic, lines);
  assert.equal(new Set((await recordsOf(fleet.client, topic)).map(({ partition }) => partition)).size, 3);
  assert.deepEqual(await fleet.client.admin.groups.list(), []);
});

test('a different input or format under the same ID is refused', async () => {
  const topic = await newTopic();
  await load(topic, ['1\n2\n', '3']);
  for (const [text, message] of [
    ['1\n7\n3\n4\n', /first 5 bytes differ/],
    ['1\n', /it has 2 bytes, but 5 are already stored/],
    ['1\n2\n34\n', /continues line 3/],
  ]) {
    await assert.rejects(load(topic, [text]), { code: 'DUPLICATE_REQUEST', message });
  }
  await assert.rejects(load(topic, ['n\n1\n2\n3'], { format: 'csv' }), {
    code: 'DUPLICATE_REQUEST',
    message: /format/,
  });
  await load(topic, ['1\n2\n3\n4']);
  await assertLoaded(fleet.client, topic, ['1', '2', '3', '4']);

  await fleet.client.admin.topics.delete(topic);
  await fleet.client.admin.topics.create(topic);
  assert.equal((await load(topic, ['7'])).records, 1);
});

test('a bad row stops the load after the rows before it, and the corrected input resumes there', async () => {
  const [topic, lines] = [await newTopic(), jsonLines(20_000)];
  const error = await load(topic, bytesOf(lines.with(15_000, '{oops'))).catch((thrown) => thrown);
  assert.deepEqual([error.code, error.line, error.progress.records], ['INVALID_REQUEST', 15_001, 15_000]);
  await assertLoaded(fleet.client, topic, lines.slice(0, 15_000));
  await load(topic, bytesOf(lines));
  await assertLoaded(fleet.client, topic, lines);
});

test('a source that fails, or a signal, never completes a row that was cut off', async () => {
  const topic = await newTopic();
  async function* failing() {
    yield '1\n2';
    throw new Error('the disk is gone');
  }
  await assert.rejects(load(topic, failing()), /the disk is gone/);
  const stop = new AbortController();
  const silent = new ReadableStream({ start: (stream) => stream.enqueue('1\n23\n4') });
  const onProgress = ({ records }) => records === 2 && stop.abort();
  await assert.rejects(load(topic, silent, { signal: stop.signal, onProgress }), { code: 'CANCELLED' });
  await assertLoaded(fleet.client, topic, ['1', '23']);
});

test('loaders that race under one ID store each record once', async () => {
  const [topic, lines] = [await newTopic(), jsonLines(60_000)];
  const results = await Promise.all([1, 2, 3].map(() => load(topic, bytesOf(lines))));
  assert.deepEqual(new Set(results.map(({ records }) => records)), new Set([60_000]));
  await assertLoaded(fleet.client, topic, lines);

  const [other, inputs] = [await newTopic(), [jsonLines(20_000), jsonLines(20_000, 1)]];
  const outcomes = await Promise.allSettled(inputs.map((each) => load(other, bytesOf(each))));
  assert.deepEqual(outcomes.map(({ reason }) => reason?.code).sort(), ['DUPLICATE_REQUEST', undefined]);
  await assertLoaded(fleet.client, other, inputs[outcomes.findIndex(({ value }) => value)]);
});

test('lost responses and rows longer than a chunk cause no duplicates, over gRPC-Web', async () => {
  const topic = await newTopic({ config: { 'max.message.bytes': '2097152' } });
  const lines = [...jsonLines(10_000), `"${'x'.repeat(1_500_000)}"`, ...jsonLines(10_000, 10_000)];
  let calls = 0;
  const lossy = async (url, init) => {
    const response = await fetch(url, init);
    if (++calls % 2 === 0) throw new TypeError('connection reset');
    return response;
  };
  await using web = await connectWeb({ url: fleet.url, protocol: 'grpc-web', fetch: lossy });
  await web.load(topic, new Blob([bytesOf(lines)]), { format: 'ndjson' });
  await assertLoaded(fleet.client, topic, lines);
});

/** Loads CSV as the client of release 0.2.0 did, which left the reading to the gateway. */
async function loadRawCsv(topic, text, csv = {}) {
  const streaming = createClient(StreamingService, createConnectTransport({ baseUrl: fleet.url }));
  const header = { topic, loadId: 'file', format: 'csv', csv };
  const { errorMessage } = await streaming.loadChunk({ header, chunk: { data: Buffer.from(text) }, last: true });
  assert.equal(errorMessage, '');
}

test('a CSV load that the gateway parsed resumes only with the same parsing options', async () => {
  const topic = await newTopic();
  const text = 'zip;ok\n01067;True\n10115;False\n';
  await loadRawCsv(topic, text.slice(0, 18), { delimiter: ';' });
  for (const csv of [{}, { delimiter: ';', skipFooter: 1 }]) {
    await assert.rejects(load(topic, [text], { format: 'csv', csv }), { code: 'DUPLICATE_REQUEST' });
  }
  const { earlierRecords, bytes } = await load(topic, [text], { format: 'csv', csv: { delimiter: ';' } });
  assert.deepEqual([earlierRecords, bytes], [1, text.length]);
  await assertLoaded(fleet.client, topic, ['{"zip":"01067","ok":"True"}', '{"zip":10115,"ok":"False"}']);
});

test('a CSV file is checked before anything is stored, and resumes after a failure with its own line numbers', async () => {
  const topic = await newTopic();
  const rows = Array.from({ length: 30_000 }, (_, n) => `${n},"Zürich\n${'x'.repeat(30)}"`);
  const file = (lines) => new Blob([bytesOf(['Towns', '', 'n,town', ...lines])]);
  const options = { format: 'csv', key: 'value.n + 1' };
  await assert.rejects(load(topic, file([...rows, '1,2,3']), options), { line: 60_004 });
  await assertLoaded(fleet.client, topic, []);
  const error = await load(topic, file(rows.with(20_000, ',x')), options).catch((thrown) => thrown);
  assert.deepEqual([error.line, error.progress.records], [40_004, 20_000]);
  const { bytes, totalBytes, columns } = await load(topic, file(rows), options);
  assert.deepEqual([bytes, columns.map(({ type }) => type)], [totalBytes, ['number', 'text']]);
  await assertLoaded(
    fleet.client,
    topic,
    rows.map((_, n) => JSON.stringify({ n, town: `Zürich\n${'x'.repeat(30)}` })),
  );
});

test('appended CSV rows keep the stored types, and options that would change them are refused', async () => {
  const topic = await newTopic();
  const rows = ['zip,n\n10115,1\n', '01067,2\n', '20095,many\n'];
  for (const count of [1, 2, 3]) await load(topic, rows.slice(0, count).values(), { format: 'csv' });
  const { columns } = await load(topic, rows, { format: 'csv' });
  assert.deepEqual(columns[0].misfits, { count: 1, examples: [{ line: 3, text: '01067' }] });
  const asText = { format: 'csv', csv: { textColumns: ['zip'] } };
  await assert.rejects(load(topic, rows, asText), { code: 'DUPLICATE_REQUEST', message: /options that read it/ });
  await assertLoaded(fleet.client, topic, ['{"zip":10115,"n":1}', '{"zip":"01067","n":2}', '{"zip":20095,"n":"many"}']);
});

test('the rows of a CSV stream that stays open are stored', async () => {
  const [topic, stop] = [await newTopic(), new AbortController()];
  const silent = new ReadableStream({ start: (stream) => stream.enqueue('a,b\n1,2\n3,4') });
  const onProgress = ({ records }) => records === 1 && stop.abort();
  await assert.rejects(load(topic, silent, { format: 'csv', signal: stop.signal, onProgress }), { code: 'CANCELLED' });
  await assertLoaded(fleet.client, topic, ['{"a":1,"b":2}']);
});

test('a CSV load resumes with a header that is too long for one checkpoint', async () => {
  const topic = await newTopic();
  const names = Array.from({ length: 400 }, (_, index) => `Größe 📏 ${index}`);
  const rows = [names, names.map((_, n) => n), names.map(() => 'x')].map((cells) => `${cells.join(';')}\r\n`);
  await loadRawCsv(topic, `Sizes\r\n${rows[0]}${rows[1]}`);
  const { csv } = await load(topic, ['Sizes\r\n', ...rows], { format: 'csv' });
  assert.deepEqual(csv, { delimiter: ';', headerLine: 2, titleRows: 1, columns: names });
  const objects = [names.map((name, n) => [name, n]), names.map((name) => [name, 'x'])].map(Object.fromEntries);
  await assertLoaded(
    fleet.client,
    topic,
    objects.map((each) => JSON.stringify(each)),
  );
});

test('batches keep keys, headers, timestamps and tombstones, and are partitioned by key', async () => {
  const topic = await newTopic();
  const delimited = (...records) => {
    const bytes = toBinary(RecordBatchSchema, create(RecordBatchSchema, { records }));
    return new WireWriter().varint(bytes.length).raw(bytes).finish();
  };
  const [key, value, seconds] = [Buffer.from('k'), Buffer.from('v'), BigInt(Math.floor(Date.now() / 1000))];
  const good = delimited({ key, value, headers: [{ key: 'h', value }], timestamp: { seconds } }, { key });
  const future = delimited({ value }, { value, timestamp: { seconds: seconds * 2n } });
  await assert.rejects(load(topic, [good, future], { format: 'batches' }), { line: 2, message: /^batch 2: timestamp/ });
  await assert.rejects(load(topic, [good, good.subarray(0, 5)], { format: 'batches' }), { code: 'CORRUPT_BATCH' });
  const { partition } = await fleet.client.producer().send(topic, 'later', { key: 'k' });
  const records = await recordsOf(fleet.client, topic);
  assert.deepEqual(
    records.map((each) => [each.partition, each.key, each.value ?? null]),
    [
      [partition, 'k', 'v'],
      [partition, 'k', null],
      [partition, 'k', 'later'],
    ],
  );
  assert.deepEqual([records[0].headers[0].key, records[0].timestampMs], ['h', Number(seconds) * 1000]);
});

test('a key expression partitions as a producer does, and a row for which it fails is a bad row', async () => {
  const [topic, lines] = [await newTopic(), jsonLines(5_000)];
  await assert.rejects(load(topic, ['1'], { key: 'valeu.city' }), /invalid key expression.*\n.*\n {2}\^{5}/);
  const key = 'value.city';
  await assert.rejects(load(topic, bytesOf(lines.with(2_500, '{}')), { key }), {
    line: 2_501,
    message: /key expression/,
  });
  await assertLoaded(fleet.client, topic, lines.slice(0, 2_500));
  await load(topic, bytesOf(lines), { key });
  await assertLoaded(fleet.client, topic, lines);
  for (const { key, value, partition } of await recordsOf(fleet.client, topic)) {
    assert.deepEqual([key, partition], [JSON.parse(value).city, partitionOfKey(Buffer.from(key), 3)]);
  }
});

test('unusable arguments are refused by name', async () => {
  const topic = await newTopic();
  await assert.rejects(load('missing', ['1']), { code: 'TOPIC_NOT_FOUND' });
  await assert.rejects(load('__groups', ['1']), { code: 'UNAUTHORIZED' });
  await assert.rejects(load(topic, 'orders.csv'), /the input is "orders.csv", expected a File/);
  await assert.rejects(load(topic, [{ n: 1 }]), /a piece of the input is an object/);
  await assert.rejects(load(topic, ['1'], { format: 'xml' }), /format is "xml"/);
  await assert.rejects(load(topic, ['1'], { dryRun: true }), /previewLoad/);
  await assert.rejects(load(topic, ['1'], { loadId: '' }), /load_id is ""/);
  await assert.rejects(load(topic, ['1'], { csv: { delimiter: ';' } }), /expected csv/);
  await assert.rejects(load(topic, ['1'], { csv: { delimeter: ';' } }), /did you mean delimiter/);
});

/** Leaves a load as a gateway does that dies after its write and before its checkpoint. */
async function interruptedLoad(lines) {
  // Small batches make the write take several rounds.
  const topic = await newTopic({ config: { 'max.message.bytes': '16384' } });
  const groupId = `__load.${(await fleet.client.admin.topics.describe(topic)).topic.topicId}:file`;
  await load(topic, bytesOf(lines));
  let metadata: string | undefined;
  for await (const { key, value } of fleet.client.consumer({ topic: '__groups', from: 'earliest', until: 'end' })) {
    if (key && value && Buffer.from(key).includes(groupId))
      metadata ??= /\{"format":1.*\n\{\}/.exec(Buffer.from(value))?.[0];
  }
  assert.match(metadata, /"pending"/);
  const consumer = createClient(ConsumerService, createConnectTransport({ baseUrl: fleet.url }));
  const { memberId, memberEpoch } = await consumer.joinGroup({ groupId, instanceId: 'loader', topics: [topic] });
  const offsets = [{ topicPartition: { topic, partition: 0 }, offset: 100n, metadata }];
  assert.equal((await consumer.commitOffsets({ groupId, memberId, memberEpoch, offsets })).offsets[0].errorMessage, '');
  return topic;
}

test('an interrupted write is replayed for 23 hours, whatever has changed, and is refused after that', async () => {
  const lines = jsonLines(5_000);
  const [soon, late] = [await interruptedLoad(lines), await interruptedLoad(lines)];
  await fleet.client.admin.topics.addPartitions(soon, 5);
  await fleet.client.admin.topics.configure(soon, { config: { 'max.message.bytes': '1048576' } });
  fleet.clock.advance(22 * hour);
  await assert.rejects(load(soon, bytesOf(lines.with(9, '9'))), {
    message: /lines 1 to 5000, which may be partly stored/,
  });
  const { earlierRecords, records } = await load(soon, bytesOf([...lines, '1']));
  assert.deepEqual([earlierRecords, records], [0, 5_001]);
  await assertLoaded(fleet.client, soon, [...lines, '1']);

  fleet.clock.advance(3 * hour);
  await assert.rejects(load(late, bytesOf(lines)), { code: 'UNKNOWN_PRODUCER', message: /lines 1 to 5000/ });
  await assertLoaded(fleet.client, late, lines);
  assert.equal((await load(late, bytesOf(lines), { allowDuplicates: true })).records, 5_000);

  // Without an interrupted write, a load resumes for as long as its checkpoint is kept.
  fleet.clock.advance(4 * 24 * hour);
  await load(soon, bytesOf([...lines, '1', '2']));
  await assertLoaded(fleet.client, soon, [...lines, '1', '2']);
});
