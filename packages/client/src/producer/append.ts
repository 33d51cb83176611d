/** Validates and encodes the arguments of `client.append`. Mistakes are INVALID_REQUEST, and nothing is sent. */
import { isTopicName } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkArgument, checkCall } from '../options/call-bounds.ts';
import { is, type Rule, wholeNumber } from '../options/check-options.ts';
import type { PartitionRef } from '../rpc/offsets.ts';
import { type Plain, plainSerde, type Serde } from '../values/serde.ts';
import type { OutgoingRecord } from './batch.ts';
import { completeSpread } from './forwarding.ts';
import { producerRules } from './options.ts';
import { acceptRecord, keepRecord, type ProducerRecord, withContext } from './record.ts';
import { checkRecordKeys } from './send-checks.ts';

export interface Append extends PartitionRef {
  /** Nothing may change them until the append has settled. */
  readonly records: readonly OutgoingRecord[];
  /** Undefined means any offset. */
  readonly expectedOffset: number | undefined;
  /** If present, only records with these keys conflict with `expectedOffset`. */
  readonly unchangedKeys?: Uint8Array[] | undefined;
  /** An offset that must not be before the start of the log. */
  readonly retainedOffset?: number | undefined;
  /** Undefined means the topic that has this name now. */
  readonly topicId: string | undefined;
  /** The number of partitions that `partition` was chosen from. Undefined means any. */
  readonly partitionCount?: number | undefined;
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
}

/** One record of an append. A `null` value is a tombstone. */
export type AppendRecord<Key = Plain, Value = Plain> = Pick<
  ProducerRecord<Key, Value>,
  'key' | 'value' | 'headers' | 'timestamp'
>;

/** The options of `client.append`. A `timeoutMs` above 10 minutes counts as 10 minutes. */
export interface AppendOptions<Key = Plain, Value = Plain> extends CallBounds {
  /**
   * The offset that the first record must get: 0 for a new partition, and otherwise the `nextOffset` of the last append
   * or conflict. Transaction markers and aborted records occupy offsets too, so it can be more than one past the last
   * record.
   */
  readonly expectedOffset: number;
  /**
   * The `topicId` of the record or receipt that `expectedOffset` came from. The append then fails with TOPIC_NOT_FOUND
   * if the topic has been deleted and recreated. Default: the topic that has the name now.
   */
  readonly topicId?: string | undefined;
  /**
   * The offset of the oldest record that the new ones were derived from. The append then fails with OFFSET_OUT_OF_RANGE
   * if retention or `deleteRecords` has removed that record. `expectedOffset` alone cannot detect that, because
   * deleting records does not move the end.
   */
  readonly retainedOffset?: number | undefined;
  /** Encodes keys. By default, a key is a string or bytes. */
  readonly key?: Serde<Key> | undefined;
  /** Encodes values. By default, a value is a string or bytes. */
  readonly value?: Serde<Value> | undefined;
}

export const topicName: Rule = is.rule('a topic name', (value) => typeof value === 'string' && isTopicName(value));
const recordList = is.rule(
  'a list of 1 to 100,000 records',
  (value) => Array.isArray(value) && value.length > 0 && value.length <= 100_000,
);
const recordRule = is.rule('an object with a value', (value) => 'value' in Object(value));

export function checkAppend<Key, Value>(
  given: { topic: string; partition: number; records: readonly AppendRecord<Key, Value>[] },
  options: AppendOptions<Key, Value>,
  defaults: { readonly timeoutMs: number; readonly nowMs: number },
): Append {
  const { topic, partition } = given;
  checkArgument('topic', topic, topicName);
  checkArgument('partition', partition, wholeNumber);
  checkArgument('records', given.records, recordList);
  const { key, value } = producerRules;
  const rules = { expectedOffset: wholeNumber, retainedOffset: wholeNumber, topicId: is.string, key, value };
  const checked = checkCall('append()', options, rules);
  const { expectedOffset, retainedOffset, topicId, timeoutMs = defaults.timeoutMs, signal } = checked;
  checkArgument('expectedOffset', expectedOffset, wholeNumber);
  const serdes = {
    key: checked.key ?? (plainSerde as Serde<never>),
    value: checked.value ?? (plainSerde as Serde<never>),
  };
  const records = Array.from(given.records, (input, index) => {
    try {
      const record = completeSpread(input, ['key', 'value', 'headers']);
      checkArgument('the record', record, recordRule);
      checkRecordKeys(record);
      return keepRecord(acceptRecord<Key, Value>(topic, record.value, record, serdes, defaults.nowMs));
    } catch (error) {
      throw withContext(`records[${index}]`, error);
    }
  });
  return {
    topic,
    partition,
    records,
    expectedOffset,
    retainedOffset,
    topicId: topicId || undefined,
    timeoutMs,
    signal,
  };
}
