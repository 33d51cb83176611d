import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as settle } from 'node:timers/promises';
import { BulkScheduler } from './bulk-scheduler.ts';
import { inSlices } from './bulk-work.ts';

function eventLoop() {
  let nowMs = 0;
  const due = [];
  const ran = [];
  const scheduler = new BulkScheduler({ monotonicMs: () => nowMs }, (run) => due.push(run));
  function* steps(name, count) {
    for (let step = 0; step < count; step++) {
      yield;
      nowMs += 0.25;
      ran.push(name);
    }
    if (name === '!') throw new Error('failed');
    return name;
  }
  return {
    due,
    start: (name, count) => inSlices(scheduler, steps(name, count)),
    /** Returns the steps that ran after `otherMs` of other work. */
    async turn(otherMs = 0) {
      nowMs += otherMs;
      for (const run of due.splice(0)) run();
      await settle();
      return ran.splice(0).join('');
    },
  };
}

test('work of one step costs no promise and no turn', () => {
  const { start, due } = eventLoop();
  assert.equal(start('a', 0), 'a');
  assert.deepEqual(due, []);
});

test('all tasks share one slice per turn, in rotation, and leave nothing scheduled', async () => {
  const { start, turn, due } = eventLoop();
  const results = [...'abcd'].map((name) => start(name, 3));
  for (const expected of ['aa', 'bb', 'cc', 'dd', 'ab', 'cd']) assert.equal(await turn(), expected);
  assert.deepEqual(await Promise.all(results), [...'abcd']);
  assert.deepEqual(due, []);
});

test('the consecutive turns of a small request meet no slice', async () => {
  const { start, turn } = eventLoop();
  void start('a', 10);
  for (let count = 0; count < 3; count++) assert.equal(await turn(0.25), '');
  assert.equal(await turn(), 'aa');
});

test('bulk work gets a fifth of a saturated event loop, however long its turns are', async () => {
  for (const turnMs of [0.125, 1, 40]) {
    const { start, turn } = eventLoop();
    void start('a', 1_000);
    let bulkMs = 0;
    for (let otherMs = 0; otherMs < 80; otherMs += turnMs) bulkMs += 0.25 * (await turn(turnMs)).length;
    assert.equal(bulkMs, 20);
  }
});

test('a pause of the process earns a limited slice', async () => {
  const { start, turn } = eventLoop();
  void start('a', 1_000);
  assert.equal((await turn(60_000)).length, 80);
});

test('a task that fails does not hold up the others', async () => {
  const { start, turn } = eventLoop();
  const failure = assert.rejects(start('!', 1), /failed/);
  void start('a', 1);
  assert.equal(await turn(), '!a');
  await failure;
});
