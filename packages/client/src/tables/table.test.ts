/** Tests the pure parts of a table: its entries, and the planning of its writes. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toLatin1 } from '@fleetmq/shared';
import * as fc from 'fast-check';
import { codec } from '../values/serde.ts';
import { Entries } from './entries.ts';
import { planBatch, recordOf } from './write-plan.ts';

const bytesOf = (text) => (typeof text === 'string' ? new TextEncoder().encode(text) : text);
const record = (offset, key, value, partition = 0) => {
  return { topic: 't', partition, offset, keyBytes: bytesOf(key), valueBytes: bytesOf(value) };
};
const settings = { topic: 't', key: codec.string, value: codec.json(), maxBytes: 1e6 };
const strict = { onInvalid: assert.fail };

function entriesOf(records, options = {}) {
  const entries = new Entries({ ...settings, ...options });
  for (const each of records) entries.apply(each, undefined);
  entries.finishLoad();
  return entries;
}

test('keys are compared by their bytes', () => {
  const keys = ['', 'a', 'é', 'Ã©', 'x'.repeat(200_000), `${'x'.repeat(199_999)}y`];
  const entries = entriesOf(keys.map((key, index) => record(index, key, String(index))));
  for (const [index, key] of keys.entries())
    assert.deepEqual([entries.find(key).key, entries.find(key).value], [key, index]);
  assert.equal(entriesOf([record(0, '{"a":1}', '2')], { key: codec.json() }).find({ a: 1 }).value, 2);
});

test('entries share no memory with the batch', () => {
  const batch = Buffer.from('keyvalue');
  const options = { key: codec.bytes, value: { encode: ({ view }) => view, decode: (view) => ({ view }) } };
  const entries = entriesOf([record(0, batch.subarray(0, 3), batch.subarray(3))], options);
  const { key, value } = entries.find(bytesOf('key'));
  assert.deepEqual([key.buffer.byteLength, value.view.buffer.byteLength], [3, 5]);
});

test('the size limit counts only the current values', () => {
  const records = [record(0, 'a', '1'), record(1, 'a', '2'), record(2, 'a', undefined), record(3, 'b', '3')];
  const entries = entriesOf(records, { maxBytes: 130 });
  assert.throws(() => entries.apply(record(4, 'b', '33')), { code: 'LIMIT_EXCEEDED', message: /raise maxBytes/ });
});

for (const [invalid, message, left] of [
  [record(1, undefined, '2'), /offset 1 of t.0 has no key/, 1],
  [record(1, 'a', '{'), /cannot be decoded \(SyntaxError/, undefined],
  [record(1, 'a', '2', 1), /with the key "a", .* also in partition 0/, undefined],
]) {
  test(`a record that ${message} is reported and skipped, unless onInvalid throws`, ({ mock }) => {
    const records = [record(0, 'a', '1'), invalid];
    assert.throws(() => entriesOf(records, strict), { message, offset: 1 });
    assert.throws(() => entriesOf(records.slice(0, 1), strict).apply(invalid), { message, keyBytes: invalid.keyBytes });
    const warn = mock.method(console, 'warn', () => undefined).mock;
    const warning = entriesOf(records);
    for (let count = 0; count < 50; count++) warning.apply(invalid);
    assert.deepEqual([warn.callCount(), warning.find('a')?.value], [2, left]);
    assert.match(warn.calls[0].arguments[0], message);
    const reported = [];
    const entries = entriesOf(records, { onInvalid: (error) => reported.push(error.offset) });
    assert.deepEqual([reported, entries.find('a')?.value], [[1], left]);
  });
}

test('a load fails if its codec fits none of several keys', () => {
  assert.throws(() => entriesOf([record(0, 'a', '{'), record(1, 'b', '{')]), /neither can any other: check the codecs/);
});

test('a load ignores an invalid record that a later one has replaced, up to a limit', () => {
  const broken = [record(0, 'a', '{'), record(1, 'b', '{'), record(2, 'c', '1'), record(0, 'c', '2', 1)];
  const entries = entriesOf(
    [...broken, record(3, 'a', '1'), record(4, 'b', undefined), record(5, 'c', undefined)],
    strict,
  );
  assert.deepEqual([entries.find('a').value, entries.find('b'), entries.find('c').value], [1, undefined, 2]);
  const loading = new Entries(settings);
  for (let offset = 0; offset < 1_000; offset++) loading.apply(record(offset, `k${offset}`, '{'));
  assert.throws(() => loading.apply(record(1_000, 'last', '{')), { offset: 0 });
});

test('reports a tombstone in the wrong partition, unless it removes a duplicate of the key', () => {
  const reported = [];
  const entries = entriesOf([record(0, 'a', '1')], { onInvalid: ({ offset }) => reported.push(offset) });
  const changes = [];
  for (const [offset, value] of [undefined, '2', undefined].entries())
    entries.apply(record(offset, 'a', value, 1), changes);
  assert.deepEqual(
    [reported, changes.map(({ value }) => value)],
    [
      [0, 1],
      [undefined, 1],
    ],
  );
});

test('a table that follows the records agrees with one that loads them later, compacted and in another order', async () => {
  const written = fc.tuple(fc.constantFrom('a', 'b'), fc.constantFrom('1', '2', '{', undefined), fc.nat(2));
  const lenient = { onInvalid: () => undefined };
  await fc.assert(
    fc.property(fc.array(written), (writes) => {
      const records = writes.map((fields, offset) => record(offset, ...fields));
      const following = entriesOf([], lenient);
      for (const each of records) following.apply(each);
      const newest = new Map(records.map((each) => [`${each.partition} ${each.keyBytes}`, each]));
      const compacted = [...newest.values()].filter(({ valueBytes }) => valueBytes !== undefined);
      const fresh = entriesOf(compacted.reverse(), lenient);
      assert.deepEqual([following.byId, following.spareBytes], [fresh.byId, fresh.spareBytes]);
    }),
    { seed: 1, numRuns: 1_000 },
  );
});

test('a reload reports only what differs, and offsets mean nothing in another topic', () => {
  const old = entriesOf([record(0, 'same', '1'), record(1, 'gone', '2'), record(2, 'changed', '3')]);
  const now = entriesOf([record(0, 'same', '1'), record(5, 'changed', '4'), record(6, 'new', '5')]);
  assert.deepEqual(now.changesSince(old, true), [
    { key: 'gone', value: undefined, previous: 2 },
    { key: 'changed', value: 4, previous: 3 },
    { key: 'new', value: 5, previous: undefined },
  ]);
  assert.equal(now.changesSince(old, false).length, 4);
});

const write = (key, change, isAlone = false) => ({
  id: toLatin1(bytesOf(key)),
  keyBytes: bytesOf(key),
  change,
  isAlone,
});
const plan = (writes, entries = entriesOf([]), bytesMax = 1e6) =>
  planBatch(writes, { settings, entries, partition: 0, bytesMax, nowMs: 1 });

test('each update sees the ones before it, and none can change the table in place', () => {
  const entries = entriesOf([record(0, 'a', '[1]')]);
  const push = (list = []) => list.push(list.length + 1) && list;
  const fail = (list) => assert.fail(`refused ${push(list)}`);
  const updaters = [push, fail, () => undefined, push, () => null, push, async () => []];
  const steps = plan(
    updaters.map((updater) => write('a', updater)),
    entries,
  );
  assert.deepEqual(
    steps.map((step) => [step.error?.message.slice(0, 13) ?? step.value, step.record !== undefined]),
    [
      [[1, 2], true],
      ['refused 1,2,3', false],
      [[1, 2], false],
      [[1, 2, 3], true],
      [undefined, true],
      [[1], true],
      ['the function ', false],
    ],
  );
  assert.deepEqual(entries.find('a').value, [1]);
});

test('a write that would exceed maxBytes is refused, counting the writes before it', () => {
  const entries = entriesOf([record(0, 'a', '1')], { maxBytes: 261 });
  const values = [
    ['b', 100],
    ['b', 10],
    ['c', 1],
    ['a', null],
    ['c', 1],
  ];
  const steps = plan(
    values.map(([key, value]) => write(key, () => value)),
    entries,
  );
  assert.deepEqual(
    steps.map(({ error }) => error?.code),
    ['LIMIT_EXCEEDED', undefined, 'LIMIT_EXCEEDED', undefined, undefined],
  );
});

test('a batch ends at its size limit, at another kind of write, and at a write that must be alone', () => {
  const update = write('a', () => 1);
  const set = write('a', recordOf(settings, bytesOf('a'), 1, 1));
  const alone = { ...update, isAlone: true };
  const batches = [
    [update, update, set],
    [set, set, update],
    [update, alone],
    [alone, update],
  ];
  assert.deepEqual(
    batches.map((writes) => plan(writes).length),
    [2, 2, 1, 1],
  );
  assert.deepEqual(
    [1, 140].map((bytesMax) => plan([set, set, set], undefined, bytesMax).length),
    [1, 2],
  );
});
