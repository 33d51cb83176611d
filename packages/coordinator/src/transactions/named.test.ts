import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findNamedTransaction } from './named.ts';
import { storedTransactions } from './testing/stored.ts';

const transactionalId = 'orders';

test('a producer that renews its epoch during a transaction is known by its new client ID, and the old one is fenced', () => {
  const stored = storedTransactions();
  const init = (callerHash, identity) => {
    const decision = stored.live.init({ transactionalId, newProducerId: 7n, callerHash, ...identity });
    stored.carryOut(decision);
    return decision.answer;
  };
  const lookUp = (callerHash) =>
    findNamedTransaction([stored.live.find(transactionalId)], { callerHash, producerId: 0n }).answer.identity;

  const first = init(1, { producerId: 0n, producerEpoch: 0 });
  stored.carryOut(stored.live.enlist({ transactionalId, ...first, partitions: [], groups: ['billing'] }));
  assert.equal(init(2, first), undefined, 'the open transaction is aborted first');
  stored.live.finish({ transactionalId, ...first });
  const second = init(2, first);

  assert.deepEqual(second, { producerId: 7n, producerEpoch: 1 });
  assert.deepEqual(lookUp(2), second);
  assert.throws(() => lookUp(1), { code: 'PRODUCER_FENCED' });
  assert.deepEqual(init(2, first), second);
});
