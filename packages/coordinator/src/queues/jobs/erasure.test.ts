import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { Evicting } from '../../testing/evicting-harness.ts';
import { bytes } from '../../testing/queue-harness.ts';
import { eraseJob, isErasable, removableTombstones } from './erasure.ts';
import { UnfinishedRuns, unfinishedRunsOf } from './unfinished-runs.ts';

const keepResultsMs = 3_600_000;
const keeping = () => new Evicting({ keepResultsMs });
const ownerOf = (user) => ({ keyText: `${user}/key`, subject: user });
const fieldsOf = (here, offset, user) => {
  return { partition: 0, offset, key: 0, id: '', addedMs: here.timeMs, dueMs: 0, error: '', ...ownerOf(user) };
};
/** What compaction leaves of the state log. */
const liveValues = ({ log }) =>
  [...new Map(log.map(({ key, value }) => [key.join(), value])).values()].filter((value) => value !== undefined);
const stores = (here, text) => liveValues(here).some((value) => new TextDecoder().decode(value).includes(text));

/** Adds a job and brings it into this state. Returns its lease, if it has had one. */
function play(here, user, state) {
  here.add({ owner: ownerOf(user), delay: state === 'delayed' ? '9000' : undefined });
  if (state === 'delayed') return undefined;
  here.report(here.lease()[0], 'failed', { error: `${user} failed`, retryAfterMs: 0 });
  here.store();
  const [lease] = here.lease();
  here.report(lease, 'running', { progress: user, update: { value: bytes(`${user} saved`), requestId: 1 } });
  here.report(lease, state, { error: `${user} error`, stack: `${user} stack`, result: bytes(`${user} result`) });
  here.store();
  return lease;
}

function eraseResultsAndRemains(here, user) {
  const { table, results, values } = here.queue;
  for (const block of results.index.blocks()) {
    here.loaded((needs) => needs.page(block));
    results.erase(block, new Set(block.results.filter(({ subject }) => subject === user)));
  }
  here.store();
  values.sweep();
  for (const page of table.pages()) table.foldChanges(page);
  here.evict();
}

test("erasing leaves nothing of a user's jobs in any state, and the others as if that user had never existed", async () => {
  const user = fc.constantFrom('annabel', 'bob');
  const state = fc.constantFrom('delayed', 'running', 'failed', 'rejected', 'completed');
  const read = fc.array(fc.tuple(user, state), { maxLength: 150, size: 'max' });
  const property = fc.property(read, fc.array(user), (jobs, unread) => {
    const here = keeping();
    const leases = jobs.map(([owner, last]) => play(here, owner, last));
    const all = [...jobs, ...unread.map((owner) => [owner, 'unread'])];
    here.store();
    here.failOver();
    for (const [offset, [owner, last]] of all.entries()) {
      if (owner === 'bob') continue;
      const fields = fieldsOf(here, offset, owner);
      const queue = here.loaded((needs) => needs.erase(fields));
      assert.equal(isErasable(queue, fields), last !== 'completed');
      eraseJob(queue, fields, here.moment);
      assert.equal(isErasable(queue, fields), false);
    }
    eraseResultsAndRemains(here, 'annabel');
    assert.equal(stores(here, 'annabel'), false);

    here.failOver();
    const cancelled = [...removableTombstones(here.queue, 0, here.moment), ...here.queue.index.stopping];
    const needed = new UnfinishedRuns(
      unfinishedRunsOf(
        here.queue,
        0,
        cancelled.map(({ offset }) => offset),
      ).runs,
    );
    for (const [offset, [owner, last]] of [...all, ['bob', 'unread']].entries()) {
      assert.equal(needed.hasAny(offset, offset + 1), owner === 'bob' && last !== 'completed');
      if (owner === 'bob' && last === 'completed')
        assert.deepEqual(here.fate(offset).result.bytes, bytes('bob result'));
      if (owner === 'bob' || last !== 'running') continue;
      here.report(leases[offset], 'running', { update: { value: bytes(owner), requestId: 2 } });
      here.report(leases[offset], offset % 2 ? 'completed' : 'rejected', { error: owner, result: bytes(owner) });
    }
    for (const owner of unread) here.add({ owner: ownerOf(owner) });
    here.store();
    assert.equal(stores(here, 'annabel'), false);

    const count = (...states) => all.filter(([owner, last]) => owner === 'bob' && states.includes(last)).length;
    const delayed = count('delayed', 'failed');
    assert.deepEqual(here.counts, {
      waiting: count('unread'),
      delayed,
      running: count('running'),
      dead: count('rejected'),
    });
  });
  await fc.assert(property, { numRuns: 40 });
});

test("a cancelled unread job's record stays for as long as its result would, and a replacement's until it is read", () => {
  const here = keeping();
  here.queue.cancel(fieldsOf(here, 3, 'bob'), []);
  here.queue.cancel({ ...fieldsOf(here, 4, 'bob'), ifPending: 'replace' }, []);
  const removable = () => removableTombstones(here.queue, 0, here.moment).map(({ offset }) => offset);
  assert.deepEqual(removable(), []);
  here.pass(keepResultsMs);
  assert.deepEqual(removable(), [3]);
});
