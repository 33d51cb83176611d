import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { checkRecords, type RecordReport } from './check-records.ts';
import { findingNames } from './findings.ts';
import { a, b, both, two } from './testing/checked-case.ts';
import { orderCases } from './testing/order-cases.ts';
import { transactionCases } from './testing/transaction-cases.ts';
import { writtenCases } from './testing/written-cases.ts';
import { partition, WrittenHistory } from './testing/written-history.ts';

const cases = [...writtenCases, ...transactionCases, ...orderCases];

/** Returns the names of the anomalies that were found. */
function namesIn({ anomalies }: RecordReport): readonly string[] {
  return findingNames.filter((name) => anomalies[name].found > 0);
}

describe('each anomaly is found in its own history, and not in similar valid ones', () => {
  for (const { name, what, found, neighbours, options } of cases) {
    test(`${name}: ${what}`, () => {
      const report = checkRecords(found(new WrittenHistory()).events, options);
      assert.deepEqual(namesIn(report), [name]);
      assert.equal(report.isGood, false);
      assert.equal(report.anomalies[name].found, 1);
      const [finding] = report.findings;
      assert.ok(
        finding !== undefined && finding.name === name && finding.operations.length > 0,
        JSON.stringify(finding),
      );
      for (const [why, write] of Object.entries(neighbours)) {
        const good = checkRecords(write(new WrittenHistory()).events, options);
        assert.deepEqual(good.findings, [], why);
        assert.ok(good.isGood, why);
      }
    });
  }

  test('int-send-skip is counted but is not a finding', () => {
    const sent = new WrittenHistory().send(['a', 'c'], [0, 2]).send(['b'], [1], { process: 2 });
    const report = checkRecords(sent.poll(9, [...both, [2, 'c']]).events);
    assert.ok(report.isGood);
    assert.deepEqual(report.anomalies['int-send-skip'], { found: 0, exempt: 1 });
  });

  test('every anomaly has a test case', () => {
    const named = new Set([...cases.map(({ name }) => name), 'int-send-skip']);
    assert.deepEqual([...named].sort(), [...findingNames].sort());
  });
});

describe('the report', () => {
  test('shows the operations', () => {
    const history = two(new WrittenHistory())
      .send(['c'], 'info')
      .assign(9)
      .poll(9, [b, [2, 'c']]);
    const [finding] = checkRecords(history.events).findings;
    assert.deepEqual(finding, {
      name: 'lost-write',
      text: 'a of t/0, acknowledged at 0, was never polled, although 2 was',
      operations: ['[0.0, 1.0] process 1 send t/0 a: acknowledged at 0', '[8.0, 9.0] process 9 poll t/0: 1=b 2=c'],
    });
  });

  test('counts all findings and keeps a few', () => {
    const history = new WrittenHistory();
    const values = Array.from({ length: 100 }, (_, number) => `v${number}`);
    history.send(
      values,
      values.map((_, number) => number),
    );
    const { anomalies, findings } = checkRecords(history.events, { findingsMax: 3 });
    assert.deepEqual(anomalies.unseen, { found: 100, exempt: 0 });
    assert.equal(findings.length, 3);
  });

  test('counts operations, records and exempt anomalies', () => {
    const history = two(new WrittenHistory()).send(['c'], 'fail').send(['d'], 'info').send(['e'], 'open');
    const report = checkRecords(history.send(['f'], [9], { acks: 'leader' }).poll(9, both).poll(8, both).events);
    assert.deepEqual(report.counts, {
      partitions: 1,
      processes: 3,
      sent: 6,
      acknowledged: 3,
      failed: 1,
      unknown: 2,
      polled: 4,
      distinct: 2,
    });
    assert.deepEqual(report.operations.send, { ok: 3, fail: 1, info: 1, open: 1 });
    assert.deepEqual(report.anomalies.unseen, { found: 0, exempt: 1 });
    assert.ok(report.isGood);
  });

  test('measures lag from when a newer record was known to when a poll began', () => {
    const history = new WrittenHistory().assign(9, { from: 'earliest' }).send(['a'], [0]).poll(9, [a]);
    // b is acknowledged at 7; polls begin at 108 and at 209.
    history.send(['b'], [1]).wait(100).poll(9, []).wait(99).poll(9, [b]);
    const { worst, afterHealing } = checkRecords(history.events).lags;
    assert.deepEqual(worst, { lagMs: 101, partition, process: 9, offset: 0, atMs: 108 });
    assert.equal(afterHealing, undefined);
  });
});

describe('rejects a malformed history', () => {
  const [invoke, answer] = new WrittenHistory().send(['a'], [0]).events;
  for (const [what, events, message] of [
    ['a response without a call', [answer], /send 0 has a response but was never called/],
    ['a duplicate call', [invoke, invoke], /operation 0 is called twice/],
    ['too few offsets', [invoke, { ...answer, output: { offsets: [] } }], /response to 1 values has 0 offsets/],
    ['a value sent twice', new WrittenHistory().send(['a'], 'info').send(['a'], [0]).events, /a is sent to t\/0 twice/],
  ] as const) {
    test(what, () => {
      assert.throws(() => checkRecords(events as never), { code: 'INVALID_REQUEST', message });
    });
  }
});
