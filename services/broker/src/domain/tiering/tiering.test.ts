import assert from 'node:assert/strict';
import { test } from 'node:test';
import { noRemoteLog, wholeLogStart } from '@fleetmq/metadata';
import { formatRemote, parseRemote, pastOffset } from './names.ts';
import { continuedSeries, continuesRemote, extend, offsetsIn, trim, withTieredSegments } from './remote-log.ts';

const object = (startOffset, endOffset, series = 1) => ({
  startOffset,
  endOffset,
  series,
  startBytes: 10 * startOffset,
  endBytes: 10 * endOffset,
});
const add = (remote, name) => extend(remote, name.startOffset, { name, from: name.startOffset, lastEpoch: 3 });
const remote = [object(10, 20), object(20, 30), object(30, 40, 2)].reduce(add, noRemoteLog);

test('an object name keeps its stored form, and sorts by its end', () => {
  const text = '0000000000000020-10-3-4-5-6-7-8-9-11-12';
  const name = {
    endOffset: 20,
    startOffset: 10,
    series: 3,
    startBytes: 4,
    endBytes: 5,
    size: 6,
    maxTimeMs: 7,
    peakTimeMs: 8,
    lastAppendMs: 9,
    metadataVersion: 11,
    nonce: 12,
  };
  assert.deepEqual([parseRemote(text), formatRemote(name)], [name, text]);
  assert.ok(pastOffset(19) < text && text < pastOffset(20));
  for (const other of [`${text}.tmp`, `${text} (1)`, '.DS_Store']) assert.equal(parseRemote(other), undefined);
});

test('an object is added once, and only at the end', () => {
  assert.deepEqual(remote.spans, [
    { series: 1, endOffset: 30 },
    { series: 2, endOffset: 40 },
  ]);
  for (const name of [object(30, 40, 2), object(41, 50, 2)]) assert.equal(add(remote, name), undefined);
});

test('an upload that a deletion has overtaken does not bring the records back', () => {
  assert.equal(add(trim(remote, 45), object(40, 50)), undefined);
  assert.equal(extend(noRemoteLog, 5, { name: object(0, 10), from: 0 }), undefined);
});

test('the start only advances, and may pass into the local log', () => {
  assert.deepEqual(
    [trim(remote, 5), trim(remote, 10), trim(trim(remote, 40, 400), 40, 400)],
    [undefined, undefined, undefined],
  );
  assert.deepEqual(trim(remote, 30).spans, [{ series: 2, endOffset: 40 }]);
  assert.deepEqual(
    [remote, trim(remote, 15), trim(remote, 45)].map((each) => wholeLogStart(each, 40)),
    [10, 15, 45],
  );
});

test('an object counts only within a span of its series', () => {
  assert.deepEqual(offsetsIn(remote, object(20, 35), 25), { startOffset: 25, endOffset: 30 });
  for (const name of [object(30, 38), object(40, 50, 2)]) assert.equal(offsetsIn(remote, name, 10), undefined);
});

test('a series ends with an unclean election or a stray object', () => {
  assert.deepEqual(
    [continuedSeries(remote, 0, false), continuedSeries(remote, 4, false), continuedSeries(remote, 0, true)],
    [2, undefined, undefined],
  );
});

test('a log may lead only if it reaches the remote log and agrees with it', () => {
  for (const [startOffset, endOffset, epoch, expected] of [
    [0, 39, 3, false],
    [0, 50, 2, false],
    [0, 40, 3, true],
    [40, 40, 0, true],
  ])
    assert.equal(continuesRemote(remote, { startOffset, endOffset, epochAt: () => epoch }), expected);
});

test('segments shrink with the local retention, but not without limit', () => {
  const mib = 2 ** 20;
  for (const [localRetention, ...expected] of [
    [{}, 256 * mib, 1e9],
    [{ bytes: 40 * mib }, 10 * mib, 1e9],
    [{ ms: 1e6 }, 64 * mib, 1e6],
    [{ ms: 0, bytes: 0 }, mib, 60_000],
  ]) {
    const { segmentBytes, segmentMs } = withTieredSegments({ segmentBytes: 256 * mib, segmentMs: 1e9, localRetention });
    assert.deepEqual([segmentBytes, segmentMs], expected);
  }
});
