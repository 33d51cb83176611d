import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Evicting } from '../../testing/evicting-harness.ts';

const first = { partition: 0, offset: 0 };
const kill = (here) => here.report(here.lease()[0], 'rejected');
const remove = (here) => assert.ok(here.queue.remove(first, here.moment));
const endsAt = (offset) => (here) => Object.assign(here, { endOffsets: [offset] });
const removals = {
  drained: [{}, remove],
  'discarded when dead': [{}, kill, remove],
  'dead for keepDeadMs': [{ keepDeadMs: 1_000 }, kill, (here) => here.pass(1_000)],
  'expired before the backlog was noticed': [{ keepDeadMs: 1_000 }, kill, endsAt(0), (here) => here.pass(1_000)],
  'discarded while the log cannot be read': [{}, endsAt(Infinity), (here) => here.pass(1), remove],
  'beyond keepDeadCount': [{ keepDeadCount: 0 }, kill, (here) => here.pass(0)],
};

for (const [name, [settings, ...steps]] of Object.entries(removals)) {
  test(`an unread job stays a duplicate of one that is ${name}, but a later job gets the ID`, () => {
    const here = new Evicting({ deduplicationMs: 0, ...settings });
    const addedMs = here.timeMs;
    here.add({ id: 'a' });
    for (let n = 1; n < 10; n++) here.add({ delay: '99999999' });
    here.endOffsets = [11];
    here.readUpToMs = addedMs;
    for (const step of steps) step(here);
    const removedMs = here.timeMs;
    here.evict();
    here.failOver();
    here.pass(3_600_000);
    assert.deepEqual([here.fate(0).kind, here.counts.dead], ['unknown', 0]);
    assert.deepEqual(
      [here.add({ id: 'a', addedMs }), here.add({ id: 'a', addedMs: removedMs })?.offset],
      [undefined, 11],
    );
  });
}

test('a removed job leaves nothing once its backlog has been read', () => {
  const here = new Evicting();
  here.add({ id: 'a' });
  here.endOffsets = [2];
  remove(here);
  here.pass(60_000);
  here.store();
  assert.deepEqual(here.queue.table.slots(), [0]);
});
