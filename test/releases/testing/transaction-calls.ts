/** The writes of a caller that has only generated stubs. By default, each goes to the topic that is named after its transactional ID. */
import { recordsWith } from '../../stubs/testing/stubs.ts';

/** Only the record names the transaction, so the coordinator must recognize the client. */
export function produceNamed(rpc, transactionalId, clientId, value, topic = transactionalId) {
  const records = recordsWith([value], { transactionalId: Buffer.from(transactionalId) });
  return rpc.Produce({ topicPartition: { topic }, records, clientId, acks: 'ACK_ALL' });
}

/** The value is also the idempotency key. */
export function produceKeyed(rpc, producer, value) {
  const topicPartition = { topic: producer.transactionalId };
  const records = recordsWith([value]);
  return rpc.Produce({ ...producer, topicPartition, records, transactional: true, idempotencyKey: value });
}
