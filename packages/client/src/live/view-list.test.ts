import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeHistoryCursor, encodeHistoryCursor } from '@fleetmq/shared';
import * as fc from 'fast-check';
import { ViewList } from './view-list.ts';

const keys = ['a', 'b', 'c'];
const cursorAt = (offsets) => encodeHistoryCursor({ topicId: 't', offsets });

/** Two partitions, with their history and the events that a feed has yet to deliver. */
class Log {
  entries = [];
  ends = [0, 0];
  feeds = [[], []];

  append(key, partition, kind, original) {
    const offset = this.ends[partition]++;
    const id = `${partition}:${offset}`;
    const record = kind === 'invalid' ? undefined : { id, value: id, replaces: [] };
    const entry = {
      key,
      partition,
      offset,
      record,
      timeMs: this.ends[0] + this.ends[1],
      identity: original?.identity ?? id,
      isEdit: kind === 'edit',
    };
    this.entries.push(entry);
    this.feeds[partition].push((list) => list.add([{ ...entry }]));
  }

  erase(entry) {
    const { key, partition, offset } = entry;
    this.entries = this.entries.filter((each) => each !== entry);
    this.ends[partition]++;
    this.feeds[partition].push((list) => list.erase({ key, partition, fromOffset: offset, toOffset: offset + 1 }));
  }

  page({ onlyKeys, limit, perKey, before }) {
    const ends = before === undefined ? this.ends : decodeHistoryCursor(before).offsets;
    const all = this.entries.filter(({ key, partition, offset }) => onlyKeys.includes(key) && offset < ends[partition]);
    const entries = newest(all, limit, perKey).map((entry) => ({ ...entry }));
    const starts = ends.map((end, at) => entries.find(({ partition }) => partition === at)?.offset ?? end);
    return { entries, newer: cursorAt(ends), ...(!perKey && all.length > limit && { older: cursorAt(starts) }) };
  }
}

function newest(entries, limit, perKey) {
  const groups = Map.groupBy(entries, ({ key }) => perKey && key);
  const kept = new Set(groups.values().flatMap((group) => group.slice(-limit)));
  return entries.filter((entry) => kept.has(entry));
}

const step = fc.record({
  kind: fc.constantFrom(
    ...'post post post post edit invalid erase erase feed feed page page page older deny toggle'.split(' '),
  ),
  key: fc.constantFrom(...keys),
  partition: fc.nat(1),
  back: fc.nat(8),
});
const steps = fc.array(step, { maxLength: 150, size: 'max' });

function write(log, { kind, key, partition, back }) {
  const earlier = log.entries.at(-1 - back);
  if (kind === 'post' || kind === 'invalid') log.append(key, partition, kind);
  else if (kind === 'edit' && earlier?.record) log.append(earlier.key, partition, kind, earlier);
  else if (kind === 'erase' && earlier) log.erase(earlier);
}

test('however pages and the feed interleave, the list ends up with the newest records of the log', async () => {
  const property = fc.property(
    steps,
    steps,
    fc.integer({ min: 1, max: 4 }),
    fc.boolean(),
    fc.boolean(),
    (past, history, limit, perKey, isDenied) => {
      const log = new Log();
      for (const each of past) write(log, each);
      log.feeds = [[], []];
      const list = new ViewList(keys, perKey);
      let capacity = limit;
      const first = list.nextRequest(capacity);
      if (isDenied) list.startAt(cursorAt(log.ends));
      else list.addPage(first, log.page(first));
      let call = {};
      let listed = keys;
      const advanceCall = () => {
        if (call.page !== undefined) list.addPage(call.request, call.page);
        if (call.request !== undefined && call.page === undefined) call.page = log.page(call.request);
        else call = { request: list.nextRequest(capacity) };
      };
      for (const each of history) {
        write(log, each);
        if (each.kind === 'feed') for (const deliver of log.feeds[each.partition].splice(0, each.back)) deliver(list);
        else if (each.kind === 'page') advanceCall();
        else if (each.kind === 'older' && each.back < 3) capacity += limit;
        else if (each.kind === 'deny' && each.back === 0) list.deny(['c']);
        else if (each.kind === 'toggle' && perKey) {
          listed = keys.filter((key) => listed.includes(key) !== (key === each.key));
          assert.ok(list.setKeys(listed));
        }
      }
      for (const deliver of log.feeds.flat()) deliver(list);
      for (let count = 0; count < 50; count++) advanceCall();

      assert.equal(call.request, undefined);
      const originals = log.entries.filter(
        ({ key, record, isEdit }) => record && !isEdit && listed.includes(key) && !list.deniedKeys.has(key),
      );
      const expected = newest(originals, capacity, perKey).map(({ identity }) => [
        identity,
        log.entries.findLast((each) => each.identity === identity).record.value,
      ]);
      const { records, hasOlder } = list.content;
      assert.deepEqual(
        records.map(({ id, value }) => [id, value]),
        expected,
      );
      assert.ok(hasOlder || expected.length === originals.length);
    },
  );
  await fc.assert(property, { numRuns: 1_000 });
});

function listOf(log, capacity) {
  const list = new ViewList(keys, false);
  for (let request = list.nextRequest(capacity); request; request = list.nextRequest(capacity))
    list.addPage(request, log.page(request));
  log.feeds = [[], []];
  return list;
}

test('an edit that is not marked as one leaves with its original', () => {
  const log = new Log();
  for (const original of [undefined, undefined, { identity: '0:0' }]) log.append('a', 0, 'post', original);
  const list = listOf(log, 3);
  assert.equal(list.content.records[0], list.content.records[0]);
  for (const key of ['b', 'c']) log.append(key, 0, 'post');
  for (const deliver of log.feeds[0]) deliver(list);
  assert.deepEqual(
    list.content.records.map(({ value }) => value),
    ['0:1', '0:3', '0:4'],
  );
});

test('a flood of invalid records is not read to its start', () => {
  const log = new Log();
  for (let count = 0; count < 6_000; count++) log.append('a', 0, 'invalid');
  assert.partialDeepStrictEqual(listOf(log, 2).content, { invalidCount: 5_400, hasOlder: true });
});

for (const [perKey, limit] of [
  [false, 50],
  [true, 1],
]) {
  test(`replies that are streamed as 250 edits each fill a list of ${limit} in few requests`, () => {
    const log = new Log();
    for (let reply = 0; reply < 60; reply++) {
      log.append('a', 0, 'post');
      for (let edit = 0; edit < 250; edit++) log.append('a', 0, 'edit', log.entries.at(-1));
    }
    const list = new ViewList(keys, perKey);
    let requests = 0;
    for (let request = list.nextRequest(limit); request; request = list.nextRequest(limit)) {
      list.addPage(request, log.page(request));
      requests++;
    }
    assert.deepEqual(
      list.content.records.map(({ replaces }) => replaces.length),
      Array(limit).fill(250),
    );
    assert.ok(requests <= 10, `${requests} requests`);
  });
}
