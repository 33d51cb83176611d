/**
 * Decides what a leader does with a conditional append (P27). Deduplication comes first, because the log has grown past
 * the expected offset of every append that succeeded, and a retry must not conflict with its own first attempt.
 */

import type { UnchangedKeys } from '@fleetmq/shared';
import { DomainError } from '@fleetmq/shared';

export interface AppendCondition {
  /** The offset that the first record must get. Undefined means any. */
  readonly expectedOffset: number | undefined;
  readonly unchanged?: UnchangedKeys | undefined;
  /** Empty means any topic with the request's name. */
  readonly topicId: string;
  /** The most partitions that the topic may have. 0 means any number. */
  readonly partitionCount: number;
  /** An offset that must not be before the start of the log. */
  readonly retainedOffset?: number | undefined;
}

/** `proceed` appends the batch, or repeats its first result. `taken` and `past-end` describe the expected offset. */
export type Verdict = 'proceed' | 'taken' | 'past-end';

/**
 * `duplicateOffset` is where the log already has a batch with the same sequence number or idempotency key. Throws
 * DUPLICATE_REQUEST if that is not the expected offset, because the batch then belongs to another request.
 */
export function judgeAppend(expectedOffset: number, endOffset: number, duplicateOffset: number | undefined): Verdict {
  if (expectedOffset === (duplicateOffset ?? endOffset)) return 'proceed';
  if (duplicateOffset === undefined) return expectedOffset < endOffset ? 'taken' : 'past-end';
  const text = `the sequence number or idempotency key was already used at offset ${duplicateOffset}, not at ${expectedOffset}`;
  throw new DomainError('DUPLICATE_REQUEST', text);
}
