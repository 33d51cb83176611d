import assert from 'node:assert/strict';
import { test } from 'node:test';
import { storedTransactions } from './testing/stored.ts';

const transactionalId = 'billing';

function start() {
  const log = storedTransactions();
  const finish = () => {
    for (const producer of [...log.live.ending()]) log.live.finish(producer);
    for (const decision of [...log.live.settle()]) log.carryOut(decision);
  };
  /** Repeats a call that has to wait for a transaction to end, as a broker does. */
  const call = (decide) => {
    try {
      for (; ; finish()) {
        const answer = log.carryOut(decide(log.live));
        if (answer !== undefined) return answer.producerEpoch;
      }
    } catch (error) {
      if (error.code === undefined) throw error;
      return error.code;
    }
  };
  const caller = (producerEpoch) => ({ transactionalId, producerId: 7n, producerEpoch });
  const producer = {
    log,
    init: (epoch) =>
      call((live) =>
        live.init({
          ...caller(epoch ?? 0),
          ...(epoch === undefined && { producerId: 0n }),
          newProducerId: 7n,
          timeoutMs: 1_000,
        }),
      ),
    resolve: (purpose, epoch = 0) => call((live) => live.resolve({ ...caller(epoch), purpose })),
    end: (epoch, isCommit, keepsEpoch = true) => call((live) => live.end({ ...caller(epoch), isCommit, keepsEpoch })),
    timeOut() {
      for (const nowMs of [0, 1_000]) for (const decision of [...log.live.expire({ nowMs })]) log.carryOut(decision);
      finish();
    },
  };
  assert.equal(producer.init(), 0);
  return producer;
}

test('each transaction of a producer that keeps its epoch has an epoch of its own', () => {
  const { log, resolve, end } = start();
  for (const epoch of [0, 1, 2]) {
    assert.deepEqual([resolve('open'), resolve('open'), resolve('write'), resolve('end')], new Array(4).fill(epoch));
    assert.equal(end(epoch, true), epoch + 1);
    log.moveOn();
    assert.deepEqual(
      [resolve('write'), resolve('end'), end(epoch, false)],
      ['TRANSACTION_NOT_OPEN', epoch, 'TRANSACTION_COMMITTED'],
    );
  }
  assert.equal(resolve('open'), 3);
  assert.deepEqual([end(2, true), log.live.find(transactionalId).phase], [3, 'open'], 'a late retry ends nothing');
});

test('after a timeout, the producer cannot open another transaction until it renews its epoch', () => {
  const { log, init, resolve, end, timeOut } = start();
  end(resolve('open'), true);
  resolve('open');
  timeOut();
  log.moveOn();
  assert.deepEqual([resolve('open'), resolve('write'), resolve('end')], new Array(3).fill('TRANSACTION_ABORTED'));
  assert.deepEqual([init(0), init(0), resolve('open'), resolve('open', 3)], [3, 3, 'PRODUCER_FENCED', 3]);
});

test('a new producer aborts the open transaction, and fences the one that kept its epoch', () => {
  const { init, resolve, end } = start();
  resolve('open');
  assert.equal(init(), 2);
  assert.deepEqual([resolve('open'), resolve('end'), end(0, true), init(0)], new Array(4).fill('PRODUCER_FENCED'));
  assert.deepEqual(
    [resolve('end', 2), resolve('open', 2), resolve('write')],
    ['TRANSACTION_NOT_OPEN', 2, 'PRODUCER_FENCED'],
  );
});

test('a producer that learns its next epoch does not keep one, and may renew it during a transaction', () => {
  const { log, init, resolve, end } = start();
  assert.equal(end(resolve('open'), true, false), 1);
  assert.equal(log.live.find(transactionalId).kept, undefined);
  log.carryOut(log.live.enlist({ transactionalId, producerId: 7n, producerEpoch: 1, partitions: [], groups: ['g'] }));
  assert.deepEqual([resolve('write', 1), init(1), init(1)], [1, 2, 2]);
});
