import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findNamedTransaction } from './named.ts';
import { storedTransactions } from './testing/stored.ts';

const transactionalId = 'orders';
const partitions = [{ topic: 'orders', topicId: 'a', partition: 0 }];

/** Runs each step as the broker does, with a failover before it. A step returns the next epoch, or the code of its error. */
function producer() {
  const stored = storedTransactions();
  const values = { open: [], committed: [] };
  const as = (producerEpoch) => ({ transactionalId, producerId: 7n, producerEpoch });
  const finish = () => {
    const ending = stored.live.find(transactionalId);
    if (ending.phase === 'committing') values.committed.push(...values.open);
    values.open = [];
    stored.live.finish(ending);
    for (const decision of stored.live.settle()) stored.carryOut(decision);
  };
  const untilEnded = (decide) => {
    const answer = stored.carryOut(decide());
    if (answer !== undefined) return answer.producerEpoch;
    finish();
    return untilEnded(decide);
  };
  const end = (epoch, isCommit) => {
    const resolved = stored.live.resolveEnd({ ...as(Number(epoch)), isCommit });
    return untilEnded(() => stored.live.end(resolved));
  };
  const init = (identity) => untilEnded(() => stored.live.init({ ...identity, newProducerId: 7n, callerHash: 1 }));
  const enlist = (identity, value, groups = []) => {
    stored.carryOut(stored.live.enlist({ transactionalId, ...identity, partitions, groups }));
    values.open.push(value);
    return 'ok';
  };
  const steps = {
    init: () => init({ ...as(0), producerId: 0n }),
    renew: (epoch) => init(as(Number(epoch))),
    commit: (epoch) => end(epoch, true),
    abort: (epoch) => end(epoch, false),
    write(value) {
      const caller = { callerHash: 1, producerId: 0n };
      return enlist(stored.carryOut(findNamedTransaction([stored.live.find(transactionalId)], caller)).identity, value);
    },
    writeIn: (epoch, value) => enlist(as(Number(epoch)), value),
    offsetsIn: (epoch) => enlist(as(Number(epoch)), '', ['billing']),
    timeOut() {
      stored.carryOut(stored.live.forceAbort(transactionalId));
      finish();
      return 'ok';
    },
  };
  const run = (name, ...args) => {
    stored.moveOn();
    try {
      return String(steps[name](...args));
    } catch (error) {
      return error.code ?? assert.fail(error);
    }
  };
  return { run, values };
}

/** Each case has its steps after the first init, with their results, and then the values that are committed and open. */
const cases = {
  'commits every round': ['write a, commit 0 > 1, write b, commit 0 > 2, write c, commit 0 > 3', 'abc', ''],
  'retries a commit': ['write a, commit 0 > 1, write b, commit 0 > 2, commit 0 > 2', 'ab', ''],
  'begins with an empty round': ['commit 0 > 1, write a, commit 0 > 2', 'a', ''],
  'aborts a later round': [
    'write a, commit 0 > 1, write b, abort 0 > 2, abort 0 > 2, commit 0 > TRANSACTION_ABORTED, write c, commit 0 > 3',
    'ac',
    '',
  ],
  'aborts twice in a row': ['write a, abort 0 > 1, write b, abort 0 > 2, write c, commit 0 > 3', 'c', ''],
  'learns of a timeout in a later round': [
    'write a, commit 0 > 1, write b, timeOut, write c > TRANSACTION_ABORTED, commit 0 > TRANSACTION_ABORTED, abort 0 > 2, write d, commit 0 > 3',
    'ad',
    '',
  ],
  'renews its epoch in a later round': [
    'write a, commit 0 > 1, write b, renew 0 > 3, renew 0 > 3, write c, commit 3 > 4, write d, commit 3 > 5',
    'acd',
    '',
  ],
  'renews its epoch in the round after an abort': ['write a, abort 0 > 1, write b, renew 0 > 3', '', ''],
  'renews its epoch after an abort': [
    'abort 0 > 1, renew 0 > 1, write a, commit 1 > 2, write b, commit 1 > 3',
    'ab',
    '',
  ],
  'is fenced by its successor': [
    'write a, commit 0 > 1, write b, init > 3, write c, commit 0 > PRODUCER_FENCED, renew 0 > PRODUCER_FENCED',
    'a',
    'c',
  ],
  'is refused once it has followed an epoch': [
    'write a, commit 0 > 1, write b, commit 1 > 2, write c, commit 1 > PRODUCER_FENCED, commit 0 > PRODUCER_FENCED',
    'ab',
    'c',
  ],
  'is refused an abort too': ['abort 0 > 1, abort 1 > 2, write a, abort 1 > PRODUCER_FENCED', '', 'a'],
  'is refused once it has written with its epoch': [
    'writeIn 0 a, commit 0 > 1, write b, commit 0 > PRODUCER_FENCED',
    'a',
    'b',
  ],
  'is refused once it has committed offsets': [
    'write a, offsetsIn 0, commit 0 > 1, write b, commit 0 > PRODUCER_FENCED',
    'a',
    'b',
  ],
  'only retries if the next round has its own epoch': ['write a, commit 0 > 1, writeIn 1 b, commit 0 > 1', 'a', 'b'],
};

for (const [name, [steps, committed, open]] of Object.entries(cases)) {
  test(`a caller that ends transactions with an old epoch ${name}`, () => {
    const { run, values } = producer();
    assert.equal(run('init'), '0');
    for (const step of steps.split(', ')) {
      const [call, expected = 'ok'] = step.split(' > ');
      assert.equal(run(...call.split(' ')), expected, step);
    }
    assert.deepEqual([values.committed.join(''), values.open.join('')], [committed, open]);
  });
}
