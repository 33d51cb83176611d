/** The options of a group consumer's `run`, and their validation. */
import { DomainError } from '@fleetmq/shared';
import { checkOptions, checkValue, is, type Rules } from '../../options/check-options.ts';
import { checkArgument, nonEmptyString } from '../arguments.ts';
import type { ConsumedRecord } from '../record.ts';

/** The second argument of `eachRecord`. */
export interface RecordContext {
  /** The number of this attempt, starting at 1. */
  readonly attempt: number;
  /**
   * Aborts when the handler should stop: `close` or a revocation has timed out, the member has lost the partition, the
   * consumer's own `signal` has aborted, or another record has failed `run`. Throw to have the record redelivered.
   */
  readonly signal: AbortSignal;
}

/** How `run` retries a handler that throws. */
export interface RetryPolicy {
  /** The total number of attempts, including the first. At least 1. */
  readonly attempts: number;
  /** The delay before the second attempt. It doubles with each further attempt, with jitter. Default 100 ms. */
  readonly baseMs?: number;
  /** The longest delay between attempts. Default 10,000 ms. */
  readonly maxMs?: number;
}

/** A failed attempt of `eachRecord`. `JSON.stringify` accepts it, whatever the record and the error are. */
export interface RecordFailure<Key, Value> {
  /** Reading its `key` or `value` throws if decoding was what failed. */
  readonly record: ConsumedRecord<Key, Value>;
  /** What the handler threw. */
  readonly error: unknown;
  /** The number of the attempt, starting at 1. */
  readonly attempt: number;
  /** Whether the record will be retried, has been written to the dead-letter topic, or makes `run` reject. */
  readonly outcome: 'retry' | 'dead-letter' | 'fail';
}

export interface RunOptions<Key, Value> {
  /**
   * Processes one record, which counts as processed when this returns or resolves. To end `run` from here, call
   * `consumer.close()` without `await`, because `close` waits for this handler too.
   */
  readonly eachRecord: (record: ConsumedRecord<Key, Value>, context: RecordContext) => unknown;
  /** How many records are processed at once. Default 1, at most 10,000. */
  readonly concurrency?: number;
  /**
   * If true (default), records with the same key are processed in order and all others concurrently. If false, each
   * partition is processed in order.
   */
  readonly byKey?: boolean;
  /** Retries a handler that throws. Later records with the same key or partition wait. Default: no retries. */
  readonly retry?: RetryPolicy;
  /**
   * The topic that receives records whose last attempt has failed. `run` warns at its start if the topic is missing.
   * This consumer must not read it. Without one, the failure ends `run` and the record is redelivered.
   *
   * If writing the dead letter fails, `run` rejects, and the record is redelivered later.
   *
   * A dead letter has the key, value and headers that were received. Its timestamp is the time of the failure, so it is
   * kept for the topic's full retention. These headers replace any earlier `dead-letter.*` headers:
   *
   * - `dead-letter.topic`, `dead-letter.partition` and `dead-letter.offset` say where the record was read.
   * - `dead-letter.timestamp` is its original timestamp, in Unix milliseconds.
   * - `dead-letter.error` is the error's text, with its `cause` and `errors`, or a thrown object as JSON. It has up to
   *   1,000 characters, or 60 if the record would not fit otherwise.
   * - `dead-letter.part`, such as `2/3`, is set if the record exceeds the topic's `max.message.bytes` even when
   *   compressed. Concatenate the values of its parts.
   * - `dead-letter.omitted` is `key`, `headers` or both, if the key or some headers left no room for the value.
   *
   * A dead letter that fails again keeps `dead-letter.omitted`. A part also keeps `dead-letter.part` and the position
   * and timestamp of the whole record, so the parts can still be matched. If it is split again, `2/3` becomes `2/3,1/2`
   * and `2/3,2/2`. Remove `dead-letter.part` when you resend a record that you have reassembled.
   */
  readonly deadLetterTopic?: string;
  /**
   * Called and awaited after each failed attempt, for logs and metrics. If it throws, `run` rejects and the record is
   * redelivered, even if its dead letter has been written.
   */
  readonly onFailure?: (failure: RecordFailure<Key, Value>) => unknown;
}

const runRules: Rules<RunOptions<never, never>> = {
  eachRecord: is.function,
  concurrency: is.number(1, 10_000),
  byKey: is.boolean,
  retry: is.anything,
  deadLetterTopic: nonEmptyString,
  onFailure: is.function,
};

const hints = {
  autoCommit: 'pass commit to client.consumer()',
  signal: 'pass it to client.consumer()',
};

/** Validates the options and returns those that are present. `topics` is the consumer's subscription. */
export function checkRunOptions<Key, Value>(
  given: RunOptions<Key, Value>,
  topics: readonly string[] | RegExp,
): RunOptions<Key, Value> {
  checkArgument('eachRecord', given?.eachRecord, is.rule('a function, as in run({ eachRecord })', is.function.accepts));
  const options = checkOptions('run()', given, runRules, { hints });
  if (options.deadLetterTopic !== undefined) checkDeadLetters(options.deadLetterTopic, topics);
  if (options.retry === undefined) return options;
  const retry = checkOptions('retry', options.retry, {
    attempts: is.anything,
    baseMs: is.anything,
    maxMs: is.anything,
  });
  checkValue('retry.attempts', retry.attempts, is.number(1, 2 ** 31));
  for (const name of ['baseMs', 'maxMs'] as const) checkValue(`retry.${name}`, retry[name] ?? 0, is.number(0));
  return options;
}

function checkDeadLetters(deadLetterTopic: string, topics: readonly string[] | RegExp): void {
  const isRead = topics instanceof RegExp ? deadLetterTopic.search(topics) >= 0 : topics.includes(deadLetterTopic);
  if (!isRead) return;
  const why = topics instanceof RegExp ? `matches the subscription ${topics}` : 'is read by this consumer';
  const text = `deadLetterTopic ${deadLetterTopic} ${why}, so failed records would be redelivered forever`;
  throw new DomainError('INVALID_CONFIG', text);
}
