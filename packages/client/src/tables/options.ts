/** A table's options, with their defaults and limits. They are validated once, when the table is opened. */

import { nonEmptySelectionOf, type OnlyKeys, onlyKeysRule, type Selection } from '../consumer/keys.ts';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkArgument, checkCall } from '../options/call-bounds.ts';
import { checkOptions, is, type Rules } from '../options/check-options.ts';
import { topicName } from '../producer/append.ts';
import type { Partitioner } from '../producer/partitioner.ts';
import { codec, plainSerde, type Serde } from '../values/serde.ts';
import type { InvalidRecordError } from './invalid-record.ts';

/** The options of `client.table`. */
export interface TableOptions<Key, Value> {
  /** Encodes and decodes keys. Two keys are equal if their bytes are. Default: `codec.string`. */
  readonly key?: Serde<Key> | undefined;
  /** Encodes and decodes values. By default, values are bytes. */
  readonly value?: Serde<Value> | undefined;
  /**
   * Limits the table to these keys. A gateway filters them, and a key grant requires this.
   *
   * @see docs/reference/end-users.md#the-key-index
   */
  readonly onlyKeys?: OnlyKeys<NoInfer<Key>> | undefined;
  /**
   * Chooses the partition that a key is written to. It must agree with the topic's other writers. Default: the
   * producer's.
   *
   * `set` and `update` refuse a key that is stored in another partition than the partitioner chooses. A key that has
   * values in two partitions is invalid, and a tombstone covers only its own partition. To repair such a key, `delete`
   * it, which covers every partition, and `set` it again.
   *
   * After partitions are added, the first write to a moved key can fail with PARTITIONS_CHANGED, and writes nothing.
   * Before you add partitions with `force`, make every table and producer keep using the old count, here 4:
   *
   * @example
   * partitioner: ({ key }) => key && partitionOfKey(key, 4)
   */
  readonly partitioner?: Partitioner | undefined;
  /**
   * The limit of the table's size, which counts the encoded keys and values and 128 bytes per entry. The entries can
   * take several times as much memory, and a reload holds a second copy. Default 256 MiB, at most 2 GiB.
   *
   * The table refuses its own writes past the limit. It stops with LIMIT_EXCEEDED if other writes, or older values that
   * are not yet compacted, exceed it.
   */
  readonly maxBytes?: number | undefined;
  /**
   * Called for a record that has no key, cannot be decoded, or has a key that is also in another partition. If it
   * returns, the record is skipped and its key counts as absent. If it throws, the table stops. Default: a warning with
   * `console.warn`.
   *
   * A load ignores undecodable records that were overwritten, for up to 1,000 keys at once.
   *
   * Without this option, `update` refuses a key with an undecodable value until you `set` or `delete` it. A load then
   * fails if it finds several such keys and no value that it can decode, unless the table has `onlyKeys` or is an end
   * user's.
   */
  readonly onInvalid?: ((error: InvalidRecordError) => void) | undefined;
  /**
   * How long the first load may take. Default 120,000 ms. The table's methods take their own, which default to the
   * client's timeout.
   */
  readonly timeoutMs?: number | undefined;
  /** Cancels the first load. It has no effect on the table afterwards. */
  readonly signal?: AbortSignal | undefined;
}

export interface TableSettings<Key, Value> extends TableOptions<Key, Value> {
  readonly topic: string;
  readonly key: Serde<Key>;
  readonly value: Serde<Value>;
  readonly selection?: Selection | undefined;
  readonly maxBytes: number;
  readonly timeoutMs: number;
  /** The client's timeout, which applies to each request and is the default of each call. */
  readonly callTimeoutMs: number;
}

const serde = is.objectWith('a codec, such as codec.string or codec.json()', 'encode', 'decode');

const rules: Rules<TableOptions<never, never>> = {
  key: serde,
  value: serde,
  onlyKeys: onlyKeysRule,
  partitioner: is.function,
  // At 128 bytes per entry, the maximum keeps a table within the 2^24 entries that a Map can hold.
  maxBytes: is.integer(1, 2 ** 31),
  onInvalid: is.function,
  timeoutMs: is.number(1),
  signal: is.signal,
};

const conditionAdvice = 'use create(), or check the condition in the function that you pass to update()';
const hints = {
  ifNotExists: conditionAdvice,
  expectedOffset: conditionAdvice,
  transaction: 'a table cannot write in a transaction, so call transaction.send(topic, value, { key })',
  ttl: 'keys expire if the topic has cleanup.policy=compact,delete, after its retention.ms',
};

/** Throws INVALID_REQUEST for an invalid option, or one that asks for something that a table's write cannot do. */
export function checkWriteOptions(call: 'set()' | 'update()' | 'delete()', options: CallBounds): CallBounds {
  return checkCall(call, options, {}, { hints });
}

/** Throws INVALID_REQUEST for an invalid topic name, and INVALID_CONFIG for an invalid or misspelled option. */
export function checkTableOptions<Key, Value>(
  topic: string,
  given: TableOptions<Key, Value>,
  callTimeoutMs: number,
): TableSettings<Key, Value> {
  checkArgument('topic', topic, topicName);
  const options = checkOptions('table()', given, rules, { hints });
  const { key = codec.string as Serde<never>, value = plainSerde as Serde<never> } = options;
  const { maxBytes = 256 * 1024 * 1024, timeoutMs = 120_000 } = options;
  return {
    ...options,
    topic,
    key,
    value,
    selection: nonEmptySelectionOf(options.onlyKeys, key),
    maxBytes,
    timeoutMs,
    callTimeoutMs,
  };
}
