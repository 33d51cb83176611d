import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { DiaryEvent } from './diary.ts';
import { type Evidence, type MemberLife, standStillsOf, unreadOf } from './tenures.ts';

const read = (atMs: number, first: number, end = first + 1): DiaryEvent => {
  return { what: 'read', atMs, partition: 0, first, end };
};
const changes = (what: 'taken' | 'given-up' | 'lost', atMs: number): DiaryEvent => ({ what, atMs, partitions: [0] });
const life = (events: readonly DiaryEvent[], more: Partial<MemberLife> = {}): MemberLife => {
  return { name: 'one', events, pauses: [], end: undefined, ...more };
};
const evidence = (lives: readonly MemberLife[], more: Partial<Evidence> = {}): Evidence => {
  return { lives, acknowledgedMs: [[0, 0, 0, 0, 0, 0]], lapses: [], fromMs: 0, sessionMs: 1_000, ...more };
};

describe('partition stall time', () => {
  test('an unmoved partition stalls only while it has unread records and its owner is running', () => {
    const events = [changes('taken', 0), read(10, 0), read(30, 1), read(130, 2), read(900, 3)];
    const longest = (more: Partial<Evidence>, lifeMore: Partial<MemberLife> = {}): number | undefined =>
      standStillsOf(evidence([life(events, lifeMore)], more)).unmoved[0]?.tookMs;
    assert.equal(longest({}), 770);
    assert.equal(longest({ acknowledgedMs: [[0, 0, 0, 890]] }), 100);
    assert.equal(longest({ lapses: [{ fromMs: 500, toMs: 600 }] }), 100);
    assert.equal(longest({ fromMs: 131 }), undefined);
    assert.equal(
      longest(
        {},
        {
          pauses: [
            { fromMs: 100, toMs: 120 },
            { fromMs: 500, toMs: 600 },
          ],
        },
      ),
      20,
    );
  });

  const next = (atMs: number): MemberLife => life([changes('taken', atMs - 5), read(atMs, 2)]);
  const first = [changes('taken', 0), read(10, 0), read(100, 1)];
  const cases = [
    ['leave', life(first, { end: { how: 'leave', atMs: 110 } })],
    ['kill', life(first, { end: { how: 'kill', atMs: 110 } })],
    ['rebalance', life([...first, changes('given-up', 110)])],
    ['rebalance', life([...first, changes('given-up', 110)], { end: { how: 'kill', atMs: 900 } })],
    // The member kept reading briefly after it resumed.
    ['silent', life([...first, read(450, 2), changes('lost', 460)], { pauses: [{ fromMs: 110, toMs: 440 }] })],
  ] as const;
  for (const [how, one] of cases) {
    test(`classifies a handover: ${how}`, () => {
      const { moved } = standStillsOf(evidence([next(400), one]));
      assert.deepEqual(
        Object.entries(moved).flatMap(([kind, all]) => all.map(({ tookMs }) => [kind, tookMs])),
        [[how, 300]],
      );
    });
  }

  test('a handover that may have waited for another member is counted separately', () => {
    const left = life(first, { end: { how: 'leave', atMs: 110 } });
    const dead = life([], { end: { how: 'kill', atMs: 50 } });
    assert.equal(standStillsOf(evidence([left, dead, next(400)])).moved.silent.length, 1);
    assert.equal(standStillsOf(evidence([left, dead, next(400)], { sessionMs: 20 })).moved.leave.length, 1);
  });
});

test('reports the records that no member read', () => {
  const events = [changes('taken', 0), read(10, 0, 2), read(30, 3, 5)];
  assert.deepEqual(unreadOf(evidence([life(events)])), [[2, 5]]);
});
