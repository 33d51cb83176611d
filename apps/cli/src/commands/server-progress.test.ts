import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ServerProgress } from './server-progress.ts';

const server = { id: 1, state: 'member', isVoter: true, isUp: true };
const copying = {
  servers: [server],
  activity: 'copying replicas',
  isWaiting: false,
  donePartitions: 0,
  totalPartitions: 4,
  copiedBytes: 0,
  totalBytes: 1_000,
};
const down = { activity: 'server 3 is down', isWaiting: true };

/** Returns whether each listing after the first counts as progress. */
function judge(...changes) {
  const progress = new ServerProgress();
  const verdicts = changes.map((change) => {
    const before = progress.advances;
    progress.observe({ ...copying, ...change });
    return progress.advances > before;
  });
  return verdicts.slice(1);
}

test('a copy advances with its bytes, across batches', () => {
  const next = { donePartitions: 2 };
  assert.deepEqual(judge({}, { copiedBytes: 500 }, next, { ...next, copiedBytes: 500 }), [true, true, true]);
  assert.deepEqual(judge({}, { copiedBytes: 500 }, { copiedBytes: 500 }), [true, false]);
});

test('a copy that gets closer advances even while the cluster waits for something else', () => {
  assert.deepEqual(judge(down, { ...down, copiedBytes: 100 }, { ...down, copiedBytes: 200 }), [true, true]);
});

test('a new step or voter counts once', () => {
  const balancing = { activity: 'balancing leaders' };
  assert.deepEqual(judge({}, balancing, {}, balancing), [true, false, false]);
  assert.deepEqual(judge({ servers: [{ ...server, isVoter: false }] }, {}, {}), [true, false]);
});

test('changing reasons to wait and a flapping server are not progress', () => {
  const failed = (attempt) => ({ activity: `copying replicas failed: attempt ${attempt}`, isWaiting: true });
  const absent = { ...down, servers: [{ ...server, isUp: false }] };
  assert.deepEqual(judge({}, failed(1), failed(2), absent, {}), [false, false, false, false]);
});

test('counters that flap count once', () => {
  for (const ahead of [{ donePartitions: 1 }, { copiedBytes: 100 }])
    assert.deepEqual(judge({}, ahead, {}, ahead), [true, false, false]);
});

test('new records and topics in a stuck cluster are not progress', () => {
  const written = { ...down, copiedBytes: 100, totalBytes: 1_100 };
  assert.deepEqual(judge(down, written, { ...written, donePartitions: 3, totalPartitions: 7 }), [false, false]);
});
