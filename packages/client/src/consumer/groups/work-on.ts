/**
 * What `run` does with one record: it calls the handler, retries it, and finally writes the record to the dead-letter
 * topic.
 */
import { murmur2 } from '@fleetmq/shared';
import { toClientError } from '../../rpc/errors.ts';
import type { ClientPorts } from '../../rpc/ports.ts';
import { retryDelayMs, sleep } from '../../rpc/retry.ts';
import { describeThrown } from '../../values/thrown.ts';
import { NonRetriableError } from '../non-retriable-error.ts';
import type { PartitionProgress } from '../progress.ts';
import { ConsumedRecord } from '../record.ts';
import type { DeadLetters } from './dead-letters.ts';
import type { RecordFailure, RunOptions } from './run.ts';

/**
 * The record's lane within its partition, if it has to run in order. Keys with the same hash share one, which only
 * costs time.
 */
export function laneOf(record: Pick<ConsumedRecord<never, never>, 'keyBytes'>, byKey: boolean): number | undefined {
  if (!byKey) return 0;
  const key = record.keyBytes;
  return key === undefined ? undefined : murmur2(key);
}

/**
 * Processes one record. Rejects with the last failure, unless the record was written to the dead-letter topic. Retries
 * end when `stopped` aborts on a revocation or shutdown, and the record is then redelivered to the partition's owner.
 */
export async function workOn<Key, Value>(
  record: ConsumedRecord<Key, Value>,
  { eachRecord, retry = { attempts: 1 }, onFailure }: RunOptions<Key, Value>,
  { interrupted: signal, stopped }: Pick<PartitionProgress, 'interrupted' | 'stopped'>,
  { random, timers }: ClientPorts,
  deadLetters: Pick<DeadLetters, 'write'> | undefined,
): Promise<void> {
  const backoff = { baseMs: retry.baseMs ?? 100, maxMs: retry.maxMs ?? 10_000 };
  for (let attempt = 1; ; attempt++) {
    try {
      await eachRecord(record, { attempt, signal });
      return;
    } catch (error) {
      if (stopped.aborted) throw error;
      ConsumedRecord.discardChanges(record);
      const report = (outcome: RecordFailure<Key, Value>['outcome']): unknown =>
        onFailure?.(serializable({ record, error, attempt, outcome }));
      if (attempt < retry.attempts && !(error instanceof NonRetriableError)) {
        await report('retry');
        await sleep(retryDelayMs(attempt, toClientError(error), random, backoff), timers, stopped);
        continue;
      }
      try {
        if (deadLetters === undefined) throw error;
        await deadLetters.write(record, error);
      } catch (fatal) {
        await report('fail');
        throw fatal;
      }
      await report('dead-letter');
      return;
    }
  }
}

/**
 * Adds a hidden `toJSON`, so that logging a failure cannot fail in turn. A record that is not valid JSON shows its
 * position.
 */
function serializable<Key, Value>(failure: RecordFailure<Key, Value>): RecordFailure<Key, Value> {
  const toJSON = (): object => {
    const described = { ...failure, error: describeThrown(failure.error) };
    try {
      return { ...described, record: JSON.parse(JSON.stringify(failure.record)) };
    } catch {
      const { topic, partition, offset, timestampMs } = failure.record;
      return { ...described, record: { topic, partition, offset, timestampMs } };
    }
  };
  return Object.defineProperty(failure, 'toJSON', { value: toJSON });
}
