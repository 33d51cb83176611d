/** A transactional producer of either generation: with an epoch per transaction (KIP-890), or with one that it keeps. */
import {
  AddOffsetsToTxn,
  AddPartitionsToTxn,
  DescribeTransactions,
  EndTxn,
  InitProducerId,
  TxnOffsetCommit,
} from '@fleetmq/kafka/messages';
import { offsetEntry } from './groups.ts';

import { produce, someBatch } from './records.ts';
import type { Session } from './session.ts';
import { endOffsets } from './topics.ts';

export async function transactionalProducer(s: Session, topic, keepsEpoch: boolean) {
  const identity = { transactionalId: s.name(), producerId: -1n, producerEpoch: -1 };
  const groupId = s.name();
  const sequences = new Map();
  const written = new Set();

  /** Sends a request that ends the open transaction, and waits for its markers, which follow the response. */
  async function finish(api, request, version) {
    const before = await endOffsets(s, topic);
    const { errorCode, producerId, producerEpoch } = await s.call(api, request, version);
    if (errorCode !== 0) return;
    if (producerEpoch >= 0) {
      s.alias(producerId, `producer of ${identity.transactionalId}`);
      Object.assign(identity, { producerId, producerEpoch });
      sequences.clear();
    }
    await s.until('the markers', async () => {
      const after = await endOffsets(s, topic);
      const { transactionStates } = await s.send(DescribeTransactions, {
        transactionalIds: [identity.transactionalId],
      });
      return (
        [...written].every((index) => after[index] > before[index]) &&
        !transactionStates[0].transactionState.startsWith('Prepare')
      );
    });
    written.clear();
  }

  // In every method, `wrong` replaces fields of the producer's identity.
  const producer = {
    identity,
    groupId,
    init: (fields = {}) =>
      finish(
        InitProducerId,
        { transactionalId: identity.transactionalId, transactionTimeoutMs: 600_000, ...fields },
        s.version(InitProducerId, 'producerId' in fields ? 3 : 0),
      ),
    async add(partitions: number[], wrong = {}) {
      if (!keepsEpoch) return;
      const { transactionalId, producerId, producerEpoch } = { ...identity, ...wrong };
      await s.call(AddPartitionsToTxn, {
        v3AndBelowTransactionalId: transactionalId,
        v3AndBelowProducerId: producerId,
        v3AndBelowProducerEpoch: producerEpoch,
        v3AndBelowTopics: [{ name: topic.name, partitions }],
      });
    },
    async produce(index: number, wrong = {}) {
      const baseSequence = sequences.get(index) ?? 0;
      const fields = { ...identity, baseSequence, isTransactional: true, ...wrong };
      const version = keepsEpoch ? s.pick(3, 11, s.int(3, 11)) : s.int(12, 13);
      if (
        !(await produce(s, topic, index, someBatch(s, fields, 2), { transactionalId: fields.transactionalId, version }))
      )
        return;
      if (fields.baseSequence !== baseSequence) return;
      sequences.set(index, baseSequence + 2);
      written.add(index);
    },
    async write(index: number, wrong = {}) {
      await producer.add([index], wrong);
      await producer.produce(index, wrong);
    },
    async commitOffsets(wrong = {}) {
      const request = { ...identity, groupId, topics: [offsetEntry(s, topic)], ...wrong };
      if (keepsEpoch) await s.call(AddOffsetsToTxn, request);
      await s.call(TxnOffsetCommit, request, keepsEpoch ? s.int(0, 4) : 5);
    },
    async untilAborted() {
      const request = { transactionalIds: [identity.transactionalId] };
      const stateOf = async () => (await s.send(DescribeTransactions, request)).transactionStates[0].transactionState;
      await s.until('the abort', async () => (await stateOf()) === 'CompleteAbort');
      written.clear();
    },
    end: (committed: boolean, wrong = {}) =>
      finish(EndTxn, { ...identity, committed, ...wrong }, keepsEpoch ? s.int(0, 4) : 5),
  };
  await producer.init();
  return producer;
}
