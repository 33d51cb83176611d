/**
 * Applies `onUnreadable` to stored batches that cannot be decoded. A batch is never skipped silently, and a batch that
 * is not skipped stops its partition at its first offset.
 */

import {
  DomainError,
  type ErrorName,
  formatTopicPartition,
  isDomainError,
  recognizeAcrossCopies,
} from '@fleetmq/shared';
import { escapeText } from '../values/escape.ts';
import { describeThrown } from '../values/thrown.ts';
import type { PartitionProgress } from './progress.ts';
import type { BufferedBatch, ConsumedRecord } from './record.ts';

/**
 * A stored batch cannot be decoded. `code` is `CORRUPT_BATCH`, `RECORD_TOO_LARGE` or `UNSUPPORTED_CODEC`, or
 * `CORRUPT_LOG` for corruption on a broker's disk that no in-sync replica can replace, or `BACKUP_CORRUPT` for the batches
 * of a missing or corrupt object in tiered storage, or `INVALID_REQUEST` for an end user's record that the codecs refuse.
 *
 * The option `onUnreadable` lets a consumer continue after the batch. An operator can repair a batch that has the code
 * `CORRUPT_LOG`.
 *
 * Before it throws, a consumer delivers what it has already fetched from other partitions. If it has no group and
 * `until` names an end, it first reads those partitions to that end. A group commits nothing past the batch, so the
 * partition's next owner fails at the same offset until you skip the batch or move the group with `fleetmq group seek`.
 *
 * @see docs/operating/runbooks.md#a-batch-is-corrupt
 */
export class UnreadableBatchError extends DomainError {
  readonly topic: string;
  readonly partition: number;
  /** The first offset that could not be delivered. */
  readonly offset: number;
  /** The first offset after the batch. Start or seek there to skip it. */
  readonly resumeOffset: number;

  constructor({ progress: { topic, partition, position }, endOffset }: BufferedBatch, cause: DomainError) {
    const text =
      `cannot read offsets ${position} to ${endOffset - 1} of topic ${topic}, partition ${partition}: ` +
      `${cause.message}; to skip them, resume from offset ${endOffset}`;
    super(cause.code, text, { cause });
    this.topic = topic;
    this.partition = partition;
    this.offset = position;
    this.resumeOffset = endOffset;
  }
}
recognizeAcrossCopies(UnreadableBatchError, 'UnreadableBatchError');

export type OnUnreadable = 'fail' | 'skip' | ((error: UnreadableBatchError) => unknown);

const unreadableCodes: readonly ErrorName[] = [
  'CORRUPT_BATCH',
  'RECORD_TOO_LARGE',
  'UNSUPPORTED_CODEC',
  'BACKUP_CORRUPT',
  'CORRUPT_LOG',
];

/**
 * A broker decompresses batches for a client that lacks their codec, as a browser may. If that fails, it reports the
 * end of the batch in `resume_offset`, as it does for corruption on its disk or in tiered storage.
 * Returns undefined for any other error.
 */
export function reportedUnreadable(
  { code, message }: DomainError,
  resumeOffset: number,
): Pick<BufferedBatch, 'endOffset' | 'error'> | undefined {
  if (resumeOffset === 0 || !unreadableCodes.includes(code)) return undefined;
  // UnreadableBatchError adds the same words around the reason.
  const [, reason = message] =
    /cannot read offsets \d+ to \d+[^:]*: (.*)(?:;|, or) to skip them, resume from offset \d+$/s.exec(message) ?? [];
  return { endOffset: resumeOffset, error: new DomainError(code, reason) };
}

class UndecodableRecord extends DomainError {}

/** Throws if the codecs refuse an end user's record, which would otherwise end the loop of everyone who shares its key. */
export function assertDecodable(record: ConsumedRecord<unknown, unknown>): void {
  try {
    if (record.subject !== undefined) record.toJSON();
  } catch (cause) {
    const text = `the codecs cannot decode a record from the end user ${record.subject} (${describeThrown(cause)})`;
    throw new UndecodableRecord('INVALID_REQUEST', escapeText(text), { cause });
  }
}

export class UnreadableBatches {
  readonly #policy: OnUnreadable | undefined;
  /** The partitions that stopped at an unreadable batch, with the error that the application has yet to receive. */
  readonly #failures = new Map<PartitionProgress, unknown>();

  constructor(policy: OnUnreadable | undefined) {
    this.#policy = policy;
  }

  /** Resolves with true to skip the batch, or with false to stop its partition. Rethrows any other kind of error. */
  async skips(batch: BufferedBatch, thrown: unknown): Promise<boolean> {
    const isUsersFault = thrown instanceof UndecodableRecord;
    if (!isDomainError(thrown) || !(isUsersFault || unreadableCodes.includes(thrown.code))) throw thrown;
    const policy = this.#policy ?? (isUsersFault ? 'skip' : 'fail');
    const error = new UnreadableBatchError(batch, thrown);
    try {
      if (policy === 'fail') throw error;
      await (policy === 'skip' ? warn : policy)(error);
      return true;
    } catch (failure) {
      this.#failures.set(batch.progress, failure);
      return false;
    }
  }

  /** Throws the error of the first partition that stopped, if any did. */
  assertNone(): void {
    for (const failure of this.#failures.values()) throw failure;
  }
}

function warn({ topic, partition, offset, resumeOffset, cause }: UnreadableBatchError): void {
  const range = `offsets ${offset} to ${resumeOffset - 1} of ${formatTopicPartition(topic, partition)}`;
  console.warn(`fleetmq: skipped unreadable ${range}: ${(cause as DomainError).message}`);
}
