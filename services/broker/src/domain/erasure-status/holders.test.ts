import assert from 'node:assert/strict';
import { test } from 'node:test';
import { effectiveTopicConfig } from '@fleetmq/metadata';
import { queuesTopic } from '@fleetmq/shared';
import { History } from '../backup/history.ts';
import { emptyPosition, keyOf } from '../backup/position.ts';
import { deadlinesOf, expiredMs, passPeriodMs } from './deadlines.ts';
import { cacheHolders, diskHolders } from './disk-holders.ts';
import { goneByMs } from './holder.ts';
import {
  backupHolder,
  hasLeftovers,
  isClean,
  leftoverHolders,
  otherBackupHolder,
  softDeleteHolders,
  versionsHolder,
} from './store-holders.ts';

const hour = 3_600_000;
const erasedAtMs = Date.UTC(2027, 0);
/** The tables have times in hours after the erasure. */
const at = (hours) => erasedAtMs + hours * hour;
const hoursOf = ({ untilMs }) => (untilMs === undefined ? 'no date' : Math.round((untilMs - erasedAtMs) / hour));
const backup = { isOn: true, retentionMs: 168 * hour, intervalMs: 10_000, chunkMs: hour };
const schedule = { compactionCheckMs: 15_000, retentionCheckMs: 60_000, backup };
const configOf = (settings) =>
  effectiveTopicConfig({ config: new Map(Object.entries(settings)) }, { config: new Map() }, 1);
const erasable = configOf({ erasable: 'true', 'retention.ms': '-1' });
const table = configOf({ 'cleanup.policy': 'compact' });
const queue = configOf({ 'cleanup.policy': 'queue' });
const inquiryAt = (hours, config = erasable) => ({
  ...deadlinesOf(
    erasedAtMs,
    [{ name: 't', config }, ...(config.isQueue ? [{ name: queuesTopic, config: table }] : [])],
    schedule,
  ),
  schedule,
  nowMs: at(hours),
});

for (const [what, now, replica, expected, disk] of [
  ['a replica that has confirmed', 2, {}, []],
  ['one that has not', 2, { cleanTimeMs: at(0) }, [27]],
  ['the same one later', 26, { cleanTimeMs: 0 }, [27]],
  ['an overdue one', 28, { cleanTimeMs: 0 }, ['no date']],
  ['paused compaction', 2, { cleanTimeMs: 0 }, ['no date'], { isPaused: true }],
  ['a queue whose pages may not have been folded', 2, { config: queue }, [29]],
  ['a table', 2, { config: table, cleanTimeMs: 0 }, [171]],
  ["Kafka's unlimited lag", 2, { config: { ...table, maxCompactionLagMs: 2 ** 53 }, cleanTimeMs: 0 }, ['no date']],
  ['an ordinary topic', 2, { config: configOf({}), cleanTimeMs: 0 }, []],
  ['one that has lost records', 2, { config: configOf({}), mayHaveRemoved: true }, ['no date']],
  ['a journal with a log that has left', 2, {}, [27], { isInJournal: true }],
  ['an old plan', 2, {}, [100], { plans: [{ expiresMs: at(100) }] }],
  ['an unknown file', 2, {}, ['no date'], { unknownPaths: ['copy.tar'] }],
  ['strays and kept logs', 2, {}, [3, 'no date'], { setAside: [{ expiresMs: at(3) }, { expiresMs: Infinity }] }],
]) {
  test(`disk: ${what}`, () => {
    const replicas = [{ name: 't-0', config: erasable, cleanTimeMs: at(1), ...replica }];
    const holders = diskHolders(
      { brokerId: 1, replicas, setAside: [], plans: [], unknownPaths: [], ...disk },
      inquiryAt(now, replica.config),
    );
    assert.deepEqual(holders.map(hoursOf), expected);
  });
}

test('caches outlast the disks by the age of their copies', () => {
  const hours = (now, config) => cacheHolders(config, inquiryAt(now, config)).map(hoursOf);
  assert.deepEqual([hours(0, erasable), hours(52, erasable), hours(0, table), hours(0, queue)], [[51], [], [183], []]);
});

for (const [what, now, evidence, expected, { obstacle, config } = {}] of [
  ['a new erasure', 0, { state: 'unclean' }, 222],
  ['a finished job', 0, { state: 'unclean' }, 224, { config: queue }],
  ['a deleted row', 0, { state: 'unclean' }, 366, { config: table }],
  ['an overdue rewrite', 53, { state: 'unclean' }, 'no date'],
  ['a timely rewrite', 100, { state: 'expiring', cleanPointMs: at(30) }, 222],
  ['a late rewrite', 100, { state: 'expiring', cleanPointMs: at(90) }, 260],
  ['a running expiry', 221, { state: 'deleting', cleanPointMs: at(53) }, 222],
  ['an overdue expiry', 223, { state: 'expiring', cleanPointMs: at(30) }, 'no date'],
  ['a hold', 0, { state: 'unclean' }, 'no date', { obstacle: 'held' }],
  ['a restore after the data has gone', 200, { state: 'gone' }, undefined, { obstacle: 'restore' }],
]) {
  test(`backup: ${what}`, () => {
    const holder = backupHolder(evidence, obstacle, inquiryAt(now, config));
    assert.equal(holder && hoursOf(holder), expected);
  });
}

for (const [what, evidence, expected, current] of [
  ['a lifecycle rule', {}, 222 + 24 + 48],
  ['no rule', { keptMs: Infinity }, 'no date'],
  ['a default retention', { lockMs: 720 * hour, lockedUntilMs: at(719) }, 52 + 720 + 48],
  ['an extended lock', { lockMs: 720 * hour, lockedUntilMs: at(1_000) }, 1_000 + 48],
  ['a legal hold', { lockedUntilMs: Infinity }, 'no date'],
  ['a late backup', {}, 300 + 24 + 48, { untilMs: at(300) }],
  ['a backup without a date', {}, 'no date', { untilMs: undefined }],
]) {
  test(`old versions: ${what}`, () => {
    const holder = versionsHolder(
      { keptMs: 24 * hour, lockMs: 0, lockedUntilMs: 0, ...evidence },
      current,
      inquiryAt(0),
      String,
    );
    assert.equal(hoursOf(holder), expected);
  });
}

test("an earlier cluster's backup has a date only if it was replaced, and one holder without a date leaves none", () => {
  const holders = [at(-10), undefined].map((replacedMs) => otherBackupHolder('c', replacedMs, inquiryAt(0)));
  assert.deepEqual(holders.map(hoursOf), [160, 'no date']);
  assert.deepEqual(
    [0, 1, 2].map((count) => goneByMs(holders.slice(0, count), at(0))),
    [at(0), at(160), undefined],
  );
});

const log = { topicId: 'a', partition: 0 };
const pointWith = (fields, timeMs = at(30)) => {
  const position = { ...emptyPosition(log, 1), endOffset: 10, chunkEndOffset: 10, cleanTimeMs: at(1), ...fields };
  return { round: 50, timeMs, positions: new Map([[keyOf(position), position]]) };
};

for (const [what, point, expected] of [
  ['a later clean time', pointWith({}), true],
  ['the same clean time', pointWith({ cleanTimeMs: at(0) }), false],
  ['a partition without records', pointWith({ cleanTimeMs: 0, endOffset: 0 }), true],
  ['another partition', pointWith({ partition: 1, cleanTimeMs: 0 }), true],
  ["another topic's old tail", pointWith({ topicId: 'b', tailRound: 3, tailTimeMs: at(0) }), false],
  ['a new tail', pointWith({ tailRound: 49, tailTimeMs: at(29) }), true],
  ['a time before all disks are due', pointWith({}, at(26)), false],
]) {
  test(`a point with ${what} is ${expected ? '' : 'not '}clean`, () =>
    assert.equal(isClean(point, [log], inquiryAt(30)), expected));
}

const chunk = { ...log, series: 1, startOffset: 0, endOffset: 10, term: 1, round: 5 };
const copy = { ...chunk, round: 40, fingerprint: 1 };
for (const [what, chunks, tail, expected] of [
  ['needed objects', [copy], { round: 45 }, false],
  ['the original of a later copy', [chunk, { ...copy, round: 60 }], undefined, false],
  ['a replaced original', [chunk, copy], undefined, true],
  ['an earlier series', [{ ...chunk, series: 7 }], undefined, true],
  ["a deposed coordinator's chunk", [{ ...chunk, term: 2 }], undefined, true],
  ['an old tail', [copy], { round: 44 }, true],
]) {
  test(`leftovers: ${what}`, () => {
    const oldest = pointWith({ rewrittenRound: 40, tailRound: 45 });
    assert.equal(hasLeftovers(oldest, { includes: ({ term }) => term === 1 }, chunks, tail), expected);
  });
}

test("the point that ends an idle cluster's pass is not thinned out, so the originals expire on time", () => {
  const times = [at(0), at(0) + 10_000, at(0) + 20_000, at(24), at(48)];
  const stamp = { term: 1, parentTerm: 0, parentRound: 0, edition: 1, isComplete: true };
  const history = new History(times.map((timeMs, index) => ({ ...stamp, round: index + 1, timeMs })).reverse());
  assert.deepEqual(
    history.kept(at(-1), at(48)).map(({ round }) => round),
    [1, 3, 4, 5],
  );
});

for (const [what, logs, days, periodDays, goneDays] of [
  ['no deadline', [erasable], 0, 1, 9.3],
  ['one that cannot be met', [erasable], 8, 1, 9.3],
  ['a later one', [erasable], 20, 11.7, 20],
  ['a table', [table], 20, 5.7, 20],
  ['a queue whose state has a longer lag', [queue, { ...table, maxCompactionLagMs: 96 * hour }], 20, 11.7, 20],
]) {
  test(`deadline: ${what}`, () => {
    const own = { ...schedule, backup: { ...backup, deadlineMs: days * 24 * hour } };
    const named = logs.map((config, index) => ({ name: ['t', queuesTopic][index], config }));
    const goneMs = expiredMs(deadlinesOf(0, named, own).rewrittenMs, own);
    const inDays = (ms) => Math.round(ms / 2.4 / hour) / 10;
    assert.deepEqual([passPeriodMs('t', logs[0], own), goneMs].map(inDays), [periodDays, goneDays]);
    assert.ok(days < 10 || goneMs <= own.backup.deadlineMs);
  });
}

test('a default event hold leaves no date while the backup may write the data, and then its holds decide', () => {
  const held = (now, lockedUntilMs) => {
    const evidence = { keptMs: hour, lockMs: 240 * hour, hasDefaultEventHold: true, lockedUntilMs };
    return hoursOf(versionsHolder(evidence, { untilMs: at(222) }, inquiryAt(now), String));
  };
  assert.deepEqual([held(1, 0), held(100, Infinity), held(100, at(400))], ['no date', 'no date', 448]);
});

test("Google's soft delete adds seven days, and a temporary file counts if it is from before the rewrite", () => {
  const google = (now, current) => softDeleteHolders(current, inquiryAt(now)).map(hoursOf);
  assert.deepEqual(
    [google(0, { untilMs: at(222) }), google(230), google(400), google(0, {})],
    [[390], [390], [], ['no date']],
  );
  const left = (hours) =>
    leftoverHolders([{ writtenMs: at(hours), expiresMs: at(hours + 48) }], inquiryAt(230)).map(hoursOf);
  assert.deepEqual([left(1), left(229)], [['no date'], []]);
});
