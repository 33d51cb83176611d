import assert from 'node:assert/strict';
import { test } from 'node:test';
import { noRemoteLog } from '@fleetmq/metadata';
import {
  BatchBuilder,
  FrameCursor,
  joinFrame,
  openBatch,
  readBatchHeader,
  sealFrame,
  splitFrames,
  viewRecords,
} from '@fleetmq/record';
import { tableChecksum as checksum } from '@fleetmq/shared';
import { isNeeded, spansOf } from './coverage.ts';
import { Cut } from './cut.ts';
import { History } from './history.ts';
import { formatChunk, formatPoint, parseChunk, parsePoint } from './names.ts';
import { emptyPosition, lacksRecordsOf, rangeOf } from './position.ts';
import { gapFrames, restamp } from './restamp.ts';
import { planRound } from './round.ts';
import { sourceOf } from './window.ts';

const ref = { topicId: 'a'.repeat(32), partition: 0 };
const point = (term, round, [parentTerm, parentRound] = [0, 0], more = {}) => ({
  term,
  round,
  parentTerm,
  parentRound,
  edition: 1,
  timeMs: round,
  isComplete: true,
  ...more,
});
const historyOf = (...points) => new History(points.map(formatPoint).sort().map(parsePoint));
const chunk = (series, startOffset, endOffset) => ({
  ...ref,
  series,
  startOffset,
  endOffset,
  term: 1,
  round: 1,
  size: 9,
});

test("the history follows the newest point's ancestors, whatever deposed coordinators wrote", () => {
  const history = historyOf(point(1, 10), point(1, 11), point(1, 12), point(2, 11, [1, 10]), point(3, 12, [1, 11]));
  assert.deepEqual(
    history.points.map(({ term, round }) => `${term}/${round}`),
    ['1/10', '1/11', '3/12'],
  );
  const counted = [
    [1, 3],
    [1, 12],
    [2, 11],
    [3, 13],
    [4, 13],
  ].map(([term, round]) => history.includes({ term, round }));
  assert.deepEqual(counted, [true, false, false, true, false]);
  assert.ok(
    historyOf(point(3, 12, [1, 11])).includes({ term: 1, round: 5 }),
    'the objects of expired points still count',
  );
});

test('old points are thinned out, except around a change, and the last complete one never expires', () => {
  const minute = 60_000;
  const points = Array.from({ length: 12 }, (_, i) =>
    point(1, i + 1, [0, 0], { timeMs: i * minute, edition: i < 8 ? 1 : 9 }),
  );
  const kept = (all, oldestMs) =>
    historyOf(...all)
      .kept(oldestMs, 1_000 * minute)
      .map(({ timeMs }) => timeMs / minute);
  assert.deepEqual(kept(points, 2.5 * minute), [2, 5, 7, 8, 10, 11]);
  assert.deepEqual(
    kept(
      points.map((each) => ({ ...each, isComplete: each.edition === 1 })),
      500 * minute,
    ),
    [6, 7, 8, 10, 11],
  );
});

test('a range is read from its base, then from its own series, and gaps are left to the tails', () => {
  const position = { ...emptyPosition(ref, 1, 5), endOffset: 60, baseSeries: 2, baseEndOffset: 20, nextBaseSeries: 4 };
  const chunks = [
    chunk(1, 0, 10),
    chunk(1, 10, 30),
    chunk(1, 10, 25),
    chunk(1, 40, 50),
    chunk(2, 0, 20),
    chunk(3, 30, 40),
    chunk(4, 0, 9),
  ];
  const spans = spansOf(rangeOf(position, 7), chunks).map((span) => [
    span.startOffset,
    span.endOffset,
    span.chunk?.series,
  ]);
  assert.deepEqual(spans, [
    [5, 20, 2],
    [20, 30, 1],
    [30, 40, undefined],
    [40, 50, 1],
    [50, 60, undefined],
  ]);
  assert.deepEqual(
    chunks.map((each) => isNeeded(each, position)),
    [false, true, true, true, true, false, true],
  );
  assert.deepEqual(parseChunk(formatChunk(chunks[1])), chunks[1]);
});

test('a cut that includes a commit moves past all its writes, and past those of the commits that this uncovers', () => {
  const cut = new Cut();
  for (const key of ['a', 'b', 'c']) cut.set(key, 10);
  cut.onCommit('a', 'first', 9);
  cut.onCommit('b', 'second', 11);
  cut.onWrite('b', 'first', 12);
  cut.onCommit('b', 'third', 13);
  cut.onWrite('c', 'second', 15);
  cut.onWrite('c', 'third', 17);
  assert.equal(cut.close(), 2);
  assert.deepEqual(
    [[...cut.committed], ['a', 'b', 'c'].map((key) => cut.offsetOf(key))],
    [
      ['first', 'second'],
      [10, 12, 15],
    ],
  );
});

test('a cut that is raised counts the commits that it passes, and can be lowered again', () => {
  const cut = new Cut();
  for (const key of ['a', 'b']) cut.set(key, 10);
  cut.onWrite('a', 'local', 11);
  cut.onCommit('a', 'local', 12);
  cut.onCommit('a', 'spread', 13);
  cut.raise('a', 20);
  cut.set('a', 14);
  cut.onCommit('a', 'late', 15);
  cut.onWrite('b', 'spread', 12);
  assert.equal(cut.close(), 1);
  assert.deepEqual([[...cut.committed], cut.offsetOf('a'), cut.offsetOf('b')], [['local', 'spread'], 14, 12]);
});

test("a reading counts only if it is the current leader's and every broker in service has responded", () => {
  const metadata = {
    version: 5,
    brokers: [
      { brokerId: 1, state: 'active' },
      { brokerId: 2, state: 'active' },
      { brokerId: 3, state: 'fenced' },
    ],
    topics: [],
    partitions: [{ ...ref, leaderId: 1, leaderEpoch: 4 }],
  };
  const reading = (versions, leaderEpoch = 4) => ({
    versions: new Map(versions.map((version, i) => [i + 1, version])),
    watermarks: new Map([[`${ref.topicId}:0`, { leaderEpoch, highWatermark: 7, idleOffsets: 0 }]]),
  });
  const problemOf = (second) => planRound(metadata, new Map(), reading([5, 5]), second)[0].problem;
  assert.equal(problemOf(reading([5, 4])), undefined);
  assert.match(problemOf(reading([5])), /broker 2 does not respond/);
  assert.match(problemOf(reading([5, 6])), /newer metadata/);
  assert.match(problemOf(reading([5, 5], 3)), /no leader/);
});

test('a partition is not uploaded while the backup lacks only idle records', () => {
  const metadata = { version: 5, brokers: [], topics: [], partitions: [{ ...ref, leaderId: 1, leaderEpoch: 4 }] };
  const key = `${ref.topicId}:0`;
  const targetOf = (endOffset, idleOffsets) => {
    const reading = {
      versions: new Map(),
      watermarks: new Map([[key, { leaderEpoch: 4, highWatermark: 10, idleOffsets }]]),
    };
    const positions = new Map(endOffset === 0 ? [] : [[key, emptyPosition(ref, 1, endOffset)]]);
    return planRound(metadata, positions, reading, reading)[0]?.targetOffset;
  };
  assert.deepEqual(
    [6, 7, 8, 10, 11].map((endOffset) => targetOf(endOffset, 3)),
    [10, 7, 8, 10, 10],
  );
  assert.deepEqual([targetOf(0, 9), targetOf(0, 10)], [10, undefined]);
});

test('restamping changes only the leader epoch and the producer ID', () => {
  const builder = new BatchBuilder({});
  builder.append(undefined, Uint8Array.of(1, 2, 3));
  const batch = builder.build({ producerId: 7n, producerEpoch: 2, baseSequence: 9 }, checksum);
  const frame = joinFrame(
    sealFrame(
      { bytes: batch.bytes, recordCount: 1 },
      { baseOffset: 40, leaderEpoch: 1_000, appendTimeMs: 5 },
      checksum,
    ),
  );
  const [restamped] = splitFrames(restamp(frame, { leaderEpoch: 1, producerIdShift: 2n ** 55n, checksum }), checksum);
  const cursor = new FrameCursor(restamped);
  cursor.next();
  const { producerId, producerEpoch, baseSequence, baseOffset, leaderEpoch, appendTimeMs } = readBatchHeader(
    restamped,
    cursor.batchStart,
  );
  assert.deepEqual(
    [producerId, producerEpoch, baseSequence, baseOffset, leaderEpoch, appendTimeMs],
    [2n ** 55n + 8n, 2, 9, 40, 1, 5],
  );
  assert.deepEqual(
    Array.from(viewRecords(openBatch(restamped.subarray(cursor.batchStart))), ({ value }) => [...value]),
    [[1, 2, 3]],
  );
  assert.equal(
    splitFrames(gapFrames({ baseOffset: 0, leaderEpoch: 1, appendTimeMs: 0 }, 2 ** 36 + 1, checksum), checksum).length,
    3,
  );
});

test('a restore to a time takes the earlier start and base, and the earlier point alone if its series has ended', () => {
  const position = (series, more) => ({ ...emptyPosition(ref, series), behindSinceMs: 0, ...more });
  const before = { round: 1, position: position(1, { cutOffset: 10, endOffset: 11 }) };
  const later = { startOffset: 15, cutOffset: 20, endOffset: 21, baseSeries: 9, baseEndOffset: 18 };
  const shapeOf = (earlier, series, isLatest) => {
    const { range, windowOffset, cutOffset, isInterrupted } = sourceOf(
      earlier,
      { round: 2, position: position(series, later) },
      isLatest,
    );
    return [range.startOffset, windowOffset, cutOffset, range.endOffset, range.baseSeries, isInterrupted === true];
  };
  assert.deepEqual(shapeOf(before, 1, false), [0, 10, 20, 21, 0, false]);
  assert.deepEqual(shapeOf(before, 1, true), [15, 15, 20, 21, 9, false]);
  assert.deepEqual(shapeOf(before, 2, false), [0, 10, 10, 11, 0, true]);
  assert.deepEqual(shapeOf({ round: 1, position: emptyPosition(ref, 1) }, 2, false), [15, 15, 20, 21, 9, false]);
});

test('a series lacks records if it has deleted or compacted what the log still has', () => {
  const lacks = ({ startOffset = 10, compactedOffset = 0, remoteEnd = 0, baseSeries = 0, compacts = false }) =>
    lacksRecordsOf(
      { ...emptyPosition({ topicId: 't', partition: 0 }, 1, 10), baseSeries },
      { startOffset, compactedOffset },
      { remote: { ...noRemoteLog, endOffset: remoteEnd }, compacts },
    );
  const lacking = [{ startOffset: 9 }, { startOffset: 5, remoteEnd: 9 }, { baseSeries: 2 }];
  const whole = [
    {},
    { startOffset: 5, remoteEnd: 10 },
    { baseSeries: 2, compacts: true },
    { baseSeries: 2, compactedOffset: 12 },
  ];
  assert.deepEqual([...lacking, ...whole].filter(lacks), lacking);
});
