import assert from 'node:assert/strict';
import { test } from 'node:test';
import { advanceTrack, groupFindings, type Track } from './group-health.ts';

const minuteMs = 60_000;
const owner = { memberId: 'm1', clientId: 'billing' };
const usual = { topic: 'orders', partition: 0, offset: 4, owner, end: 10, deletedCount: 0, ageMs: 1, unreadBytes: 0 };

/** Takes readings as `[minute, change]`, and returns the findings after the last. */
function findingsAfter(...steps) {
  let track: Track | undefined;
  let findings = [];
  for (const [minute, change] of steps) {
    const reading = { ...usual, ...change };
    track = advanceTrack(track, reading, minute * minuteMs);
    findings = [...groupFindings('g', [{ reading, track }], { nowMs: minute * minuteMs, stallMs: 5 * minuteMs })];
  }
  return findings.map(({ code, message }) => `${code}: ${message}`).join('\n');
}

const lost = { deletedCount: 6, ageMs: 0 };
const skipped = { offset: 10, ageMs: 0 };
for (const [what, steps, expected] of [
  [
    'a member that stops committing',
    [[0], [5]],
    /^MEMBER_STALLED: member m1 \(client billing\).*orders-0 from offset 4$/,
  ],
  [
    'one that never began',
    [
      [0, { offset: undefined }],
      [5, { offset: undefined }],
    ],
    /orders-0 from its start$/,
  ],
  ['one that commits slowly', [[0], [4, { offset: 5 }], [8, { offset: 5 }]], /^$/],
  ['one that has just taken over', [[0], [5, { owner: { memberId: 'm2' } }]], /^$/],
  ['one whose first record has just arrived', [[0, { ageMs: 0 }], [5]], /^$/],
  ['a group behind by half the time', [[0, { ageMs: 50, retentionMs: 100 }]], /^GROUP_NEAR_RETENTION.*retention\.ms/],
  ['one behind by half the size', [[0, { unreadBytes: 50, retentionBytes: 100 }]], /retention\.bytes/],
  ['one behind by less', [[0, { ageMs: 49, retentionMs: 100, unreadBytes: 49, retentionBytes: 100 }]], /^$/],
  [
    'deleted records',
    [
      [0, lost],
      [1, lost],
    ],
    /^RECORDS_DELETED_UNREAD.*6 records.*offsets 4 to 9 of orders-0$/,
  ],
  [
    'deleted markers',
    [
      [0, { ageMs: 0 }],
      [1, lost],
    ],
    /^$/,
  ],
  [
    'a loss that the group has skipped',
    [
      [0, lost],
      [1, skipped],
      [60, skipped],
    ],
    /offsets 4 to 9/,
  ],
  [
    'the same an hour later',
    [
      [0, lost],
      [1, skipped],
      [61, skipped],
    ],
    /^$/,
  ],
  [
    'a loss that an operator has skipped',
    [
      [0, lost],
      [1, { ...skipped, owner: undefined }],
    ],
    /^$/,
  ],
]) {
  test(what, () => assert.match(findingsAfter(...steps), expected));
}
