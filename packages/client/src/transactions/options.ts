/** The options of a transactional producer and of its transactions, and their validation. */

import { coordinatedIdFault } from '@fleetmq/shared';
import type { GroupConsumer } from '../consumer/groups/group-consumer.ts';
import { checkOptions, checkValue, is } from '../options/check-options.ts';
import { type ProducerOptions, producerRules } from '../producer/options.ts';

export interface TransactionalOptions<Key, Value>
  extends Omit<ProducerOptions<Key, Value>, 'acks' | 'idempotent' | 'onDelivery'> {
  /**
   * Identifies the producer across restarts: a new producer with this ID fences the previous one. 1 to 1,024 bytes.
   * Kafka: `transactional.id`.
   */
  readonly transactionalId: string;
  /**
   * How long a transaction may stay open before the cluster aborts it. Default 60,000 ms; brokers allow at most 15
   * minutes by default. Kafka: `transaction.timeout.ms`.
   */
  readonly transactionTimeoutMs?: number;
}

export interface TransactionOptions {
  /**
   * Also commits the offsets of everything that this consumer has delivered by the end of the work. After an abort
   * those records are redelivered, so do not retry with ones that you kept. Requires `commit: 'manual'`. Kafka:
   * `sendOffsetsToTransaction`.
   */
  readonly consumer?: Pick<GroupConsumer, 'beginTransaction'>;
}

/** A plain producer's options may be reused. A transaction overrides `acks` and `idempotent`. */
type AcceptedOptions<Key, Value> = TransactionalOptions<Key, Value> & ProducerOptions<Key, Value>;

const idRule = is.rule(
  'a string of 1 to 1,024 bytes',
  (value) => is.string.accepts(value) && coordinatedIdFault(value as string) === undefined,
);

/** Returns the options that are present. Throws INVALID_CONFIG for one that is misspelled or invalid. */
export function checkTransactionalOptions<Key, Value>(given: AcceptedOptions<Key, Value>): AcceptedOptions<Key, Value> {
  const rules = { ...producerRules, transactionalId: idRule, transactionTimeoutMs: is.number(1) };
  const options = checkOptions('transactionalProducer()', given, rules);
  checkValue('transactionalId', options.transactionalId, idRule);
  return options;
}

export function checkTransactionOptions(options: TransactionOptions): TransactionOptions {
  const rules = { consumer: is.objectWith('a consumer with a group', 'beginTransaction') };
  const hints = { timeoutMs: 'pass transactionTimeoutMs to client.transactionalProducer()' };
  return checkOptions('transaction()', options, rules, { code: 'INVALID_REQUEST', hints });
}
