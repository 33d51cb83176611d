import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { entry, snapshot } from '../behavior/testing/values.ts';
import { MemberProgress } from './member-progress.ts';

const limits = { maxInflightMsgs: 100, maxInflightBytes: 100 };
const small = fc.nat(8);

function sendOneEntry(member: MemberProgress): void {
  const index = member.flow.position;
  member.sent({ index, logTerm: 1, entries: [entry(1, index + 1)], commit: index });
}

/** Creates a member that has acknowledged `match`, and has then been sent entries or a snapshot `ahead` of that. */
function memberIn(state: string, match: number, ahead: number): MemberProgress {
  const member = new MemberProgress(2, match, limits);
  member.acknowledged(match, 0);
  if (state === 'StateReplicate') {
    for (let count = 0; count < ahead; count++) sendOneEntry(member);
    return member;
  }
  member.sent({ snapshot: snapshot(1, match + ahead) });
  if (state === 'StateSnapshot') return member;
  member.snapshotEnded(true);
  member.heartbeatAnswered();
  sendOneEntry(member);
  return member;
}

test('a rejection is either stale and changes nothing, or starts a probe between `match` and the rejected index', async () => {
  const states = fc.constantFrom('StateProbe', 'StateReplicate', 'StateSnapshot');
  await fc.assert(
    fc.property(states, small, small, fc.nat(16), fc.nat(20), (state, match, ahead, index, hint) => {
      const member = memberIn(state, match, ahead);
      const { flow, announcedCommit } = member;
      const before = member.report(false);
      const isCurrent = { StateProbe: index === match + ahead, StateReplicate: index > match, StateSnapshot: false };
      assert.equal(member.rejected(index, hint), isCurrent[state]);
      if (!isCurrent[state]) {
        assert.deepEqual([member.flow, member.announcedCommit, member.report(false)], [flow, announcedCommit, before]);
        return;
      }
      const { position } = member.flow;
      assert.deepEqual(member.report(false), { ...before, state: 'StateProbe', next: position + 1, isPaused: false });
      assert.ok(position === match || (position > match && position < index));
      assert.equal(member.announcedCommit, Math.min(announcedCommit, position));
      if (state === 'StateReplicate') assert.equal(position, match);
    }),
    { numRuns: 1_000 },
  );
});

test('probing ends at the last index that matches, if no hint is below that index', async () => {
  await fc.assert(
    fc.property(small, small, small, small, (match, unacknowledged, diverging, hintError) => {
      const lastMatching = match + unacknowledged;
      const member = memberIn('StateProbe', match, unacknowledged + diverging);
      for (let rejections = 1; member.flow.position > lastMatching; rejections++) {
        const { position } = member.flow;
        const hint = lastMatching + hintError;
        assert.ok(rejections <= diverging, 'each rejection rules out at least one index');
        assert.equal(member.rejected(position, hint), true);
        assert.ok(member.flow.position <= hint);
        assert.equal(member.rejected(position, hint), false, 'a duplicate is stale');
      }
      assert.equal(member.flow.position, lastMatching);
    }),
  );
});
