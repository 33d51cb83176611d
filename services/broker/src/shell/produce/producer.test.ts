import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BatchBuilder, defaultBatchLimits } from '@fleetmq/record';
import { DomainError } from '@fleetmq/shared';
import { nodeChecksum } from '@fleetmq/shared/node';
import { ackLevel } from '../../domain/custom-acks.ts';
import { defaultProduceBounds } from '../../domain/produce.ts';
import type { ProduceOutcome } from '../../wire/produce.ts';
import { Producer, type ProducerOptions } from './producer.ts';

/** Returns the outcomes of a transactional producer's first batch, given this log and these coordinator responses. */
function outcomesOf(
  log: object,
  enlistPartition: ProducerOptions['enlister']['enlistPartition'],
  { transactional = true, topicId = (): string => 'f' } = {},
): ProduceOutcome[] {
  const leader = { leaderEpoch: 1, replicas: [1], assertCanAck: () => undefined };
  const replica = {
    name: 't-0',
    topic: 't',
    partition: 0,
    config: { maxMessageBytes: 10_000 },
    acks: { hasRoom: () => true },
    state: { leader },
    openLog: () => log,
  };
  const producer = new Producer({
    localId: 1,
    partitions: { leading: () => ({ ...replica, topicId: topicId() }) },
    pendingBudget: { bytes: 0, fits: () => true },
    checksum: nodeChecksum,
    clock: { monotonicMs: () => 0, wallMs: () => 0 },
    bounds: defaultProduceBounds,
    batchLimits: defaultBatchLimits,
    assertServing: () => undefined,
    onProduced: () => undefined,
    onRefused: () => undefined,
    onWrite: () => undefined,
    enlister: { enlistPartition },
    bulkWrites: { mustWait: () => false },
    namedTransactions: { concerns: () => false },
    sequencer: { number: ({ batch }) => batch },
    verification: { concerns: () => false },
  } as unknown as ProducerOptions);
  const builder = new BatchBuilder();
  builder.append(undefined, new Uint8Array(1));
  const { bytes } = builder.build({ producerId: 7n, producerEpoch: 1, baseSequence: 0, transactional }, nodeChecksum);
  const ask = { target: { topic: 't', partition: 0 }, acks: ackLevel.all, customAckCount: 0, transactionalId: 'id' };
  const told: ProduceOutcome[] = [];
  producer.appendBatch({ ...ask, timeoutMs: 1, callMs: undefined, listener: 'client' }, bytes, (outcome) => {
    told.push(outcome);
  });
  return told;
}

test('a batch whose transaction was aborted after enlistment is not reported as fenced by another producer', () => {
  const log = {
    opensTransaction: () => true,
    appendAsLeader: () => {
      throw new DomainError('PRODUCER_FENCED', 'producer 7 has epoch 2, the batch comes with 1');
    },
  };
  const answers = [undefined, new DomainError('TRANSACTION_ABORTED', 'it took too long')];
  const told = outcomesOf(log, (_caller, _replica, _bytes, tell) => tell(answers.shift()));
  assert.deepEqual(
    told.map((outcome) => (outcome as DomainError).code),
    ['TRANSACTION_ABORTED'],
  );
});

test('a topic that was re-created during enlistment accepts nothing until it is enlisted itself', () => {
  const log = { opensTransaction: () => true, appendAsLeader: () => assert.fail('nobody would end the transaction') };
  const asked: string[] = [];
  outcomesOf(
    log,
    (_caller, { topicId }, _bytes, tell) => {
      asked.push(topicId);
      if (topicId === 'old') tell(undefined);
    },
    { topicId: () => (asked.length === 0 ? 'old' : 'new') },
  );
  assert.deepEqual(asked, ['old', 'new']);
});

test("a producer over the log's producer ID limit is not enlisted, because its abort marker would still take a slot", () => {
  const full = new DomainError('LIMIT_EXCEEDED', 'the log remembers 10000 producer ids, no more');
  const log = {
    opensTransaction: () => {
      throw full;
    },
  };
  assert.deepEqual(
    outcomesOf(log, () => assert.fail('the coordinator is asked')),
    [full],
  );
});

test('records that name a transaction without being marked transactional are refused, because they would survive an abort', () => {
  const never = () => assert.fail('nothing is to be written');
  const told = outcomesOf({ opensTransaction: never, appendAsLeader: never }, never, { transactional: false });
  assert.deepEqual(
    told.map((outcome) => (outcome as DomainError).code),
    ['INVALID_REQUEST'],
  );
});
