/** What `run` does with one record: it calls the handler, retries it, and finally writes the record to the dead-letter topic. */
import { DomainError, murmur2 } from '@fleetmq/shared';
import { checkOptions, checkValue, is, type Rules } from '../../check-options.ts';
import type { ClientPorts } from '../../ports.ts';
import type { Producer } from '../../producer/producer.ts';
import { toClientError } from '../../rpc/errors.ts';
import { retryDelayMs, sleep } from '../../rpc/retry.ts';
import { checkArgument, nonEmptyString } from '../arguments.ts';
import type { PartitionProgress } from '../progress.ts';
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
   * The topic that receives records whose last attempt has failed. It must exist, and this consumer must not read it.
   * Without one, the failure ends `run` and the record is redelivered.
   */
  readonly deadLetterTopic?: string;
}

const runRules: Rules<RunOptions<never, never>> = {
  eachRecord: is.function,
  concurrency: is.number(1, 10_000),
  byKey: is.boolean,
  retry: is.anything,
  deadLetterTopic: nonEmptyString,
};

/** KafkaJS takes it here, and ignoring `false` would commit what the application means to commit itself. */
const autoCommitAdvice = 'run() does not accept "autoCommit": pass commit to client.consumer()';

/** Validates the options and returns those that are present. `topics` is the consumer's subscription. */
export function checkRunOptions<Key, Value>(
  given: RunOptions<Key, Value>,
  topics: readonly string[] | RegExp,
): RunOptions<Key, Value> {
  checkArgument('eachRecord', given?.eachRecord, is.rule('a function, as in run({ eachRecord })', is.function.accepts));
  const options = checkOptions('run()', given, runRules);
  if ('autoCommit' in given && given.autoCommit === false) throw new DomainError('INVALID_CONFIG', autoCommitAdvice);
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

/** The record's lane within its partition, if it has to run in order. Keys with the same hash share one, which only costs time. */
export function laneOf(record: Pick<ConsumedRecord<never, never>, 'keyBytes'>, byKey: boolean): number | undefined {
  if (!byKey) return 0;
  const key = record.keyBytes;
  return key === undefined ? undefined : murmur2(key);
}

/**
 * Rejects with the last failure, unless the dead-letter topic has the record. Once `stopped` aborts, because the partition is to go or the consumer ends,
 * there is no other attempt: the record comes again, to whoever has the partition then.
 */
export async function workOn<Key, Value>(
  record: ConsumedRecord<Key, Value>,
  { eachRecord, retry = { attempts: 1 }, deadLetterTopic }: RunOptions<Key, Value>,
  { interrupted: signal, stopped }: Pick<PartitionProgress, 'interrupted' | 'stopped'>,
  { random, timers }: ClientPorts,
  deadLetters: () => Pick<Producer, 'send'>,
): Promise<void> {
  const backoff = { baseMs: retry.baseMs ?? 100, maxMs: retry.maxMs ?? 10_000 };
  for (let attempt = 1; ; attempt++) {
    try {
      await eachRecord(record, { attempt, signal });
      return;
    } catch (error) {
      if (stopped.aborted) throw error;
      if (attempt < retry.attempts) {
        await sleep(retryDelayMs(attempt, toClientError(error), random, backoff), timers, stopped);
      } else if (deadLetterTopic === undefined) {
        throw error;
      } else {
        return await bury(record, error, deadLetterTopic, deadLetters());
      }
    }
  }
}

/** The record as it was, with headers that say where it comes from and what was wrong. */
async function bury(
  record: ConsumedRecord<unknown, unknown>,
  error: unknown,
  topic: string,
  producer: Pick<Producer, 'send'>,
): Promise<void> {
  const { keyBytes: key = null, valueBytes = null, timestampMs: timestamp } = record;
  const headers = [
    ...record.headers.map(({ key: name, value }) => [name, value] as const),
    ['dead-letter.topic', record.topic] as const,
    ['dead-letter.partition', String(record.partition)] as const,
    ['dead-letter.offset', String(record.offset)] as const,
    ['dead-letter.error', String(error).slice(0, 1000)] as const,
  ];
  try {
    await producer.send(topic, valueBytes, { key, headers, timestamp });
  } catch (thrown) {
    const { code, message } = toClientError(thrown);
    throw new DomainError(code, `cannot write a failed record to the dead-letter topic ${topic}: ${message}`, {
      cause: error,
    });
  }
}
