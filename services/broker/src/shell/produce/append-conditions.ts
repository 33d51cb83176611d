/**
 * Checks the condition of an Append, and reports a failed one only once the report cannot be contradicted (P27).
 *
 * A record at the expected offset can still be truncated, and the next leader may then accept a delayed attempt of the
 * same request. A conflict is therefore reported only after that record is committed. An offset past the end may only
 * mean that this broker was deposed, so the controllers must first confirm its leadership (P9).
 */

import type { AppendOutcome } from '@fleetmq/log';
import type { MetadataImage } from '@fleetmq/metadata';
import type { UnchangedKeys } from '@fleetmq/shared';
import { DomainError, isDomainError, isReplaced, OffsetConflictError, topicReplaced } from '@fleetmq/shared';
import { type AppendCondition, judgeAppend } from '../../domain/append-condition.ts';
import type { AckRule } from '../../domain/custom-acks.ts';
import { EndCheck, type EndCheckOptions } from '../fetch/end-check.ts';
import type { Replica } from '../partitions/replica.ts';
import type { TailKeys } from './tail-keys.ts';

export interface AppendConditionsOptions extends EndCheckOptions {
  readonly image: Pick<MetadataImage, 'cluster' | 'topicByName'>;
  readonly tails: TailKeys;
}

export interface ConditionalAppend {
  readonly condition: AppendCondition;
  readonly replica: Replica;
  /** The batch's first result, if the log already has it. */
  readonly duplicate: AppendOutcome | undefined;
  readonly rule: AckRule;
  /** A time on the monotonic clock. */
  readonly deadlineMs: number;
  readonly refuse: (error: DomainError) => void;
  readonly batchBytes: number;
  /** Submits the append again, from its deduplication on. */
  readonly retry: () => void;
}

export class AppendConditions {
  readonly #options: AppendConditionsOptions;

  constructor(options: AppendConditionsOptions) {
    this.#options = options;
  }

  /**
   * Returns true if the batch may be given to the log, which must happen before anything else is appended. Otherwise it
   * calls `refuse` or `retry`, now or later. Throws UNSUPPORTED_VERSION, TOPIC_NOT_FOUND, PARTITIONS_CHANGED,
   * OFFSET_OUT_OF_RANGE or DUPLICATE_REQUEST.
   */
  admit(append: ConditionalAppend): boolean {
    const { condition, replica, duplicate } = append;
    const { expectedOffset, topicId, partitionCount, retainedOffset, unchanged } = condition;
    const { image } = this.#options;
    if (isReplaced(topicId, replica.topicId)) throw topicReplaced(replica.topic);
    const actualCount = image.topicByName(replica.topic)?.partitionCount ?? 0;
    if (duplicate === undefined && partitionCount !== 0 && partitionCount < actualCount) {
      const text = `${replica.topic} has ${actualCount} partitions, not ${partitionCount}; nothing was written`;
      throw new DomainError('PARTITIONS_CHANGED', text);
    }
    const { endOffset } = replica.openLog();
    const { startOffset } = replica;
    if (unchanged !== undefined && duplicate === undefined && !this.#admitKeys(append, unchanged)) return false;
    const verdict =
      expectedOffset === undefined ? 'proceed' : judgeAppend(expectedOffset, endOffset, duplicate?.baseOffset);
    if (verdict === 'proceed' && duplicate === undefined && (retainedOffset ?? startOffset) < startOffset) {
      const text = `the record at offset ${retainedOffset} was deleted, and the log now starts at ${startOffset}`;
      throw new DomainError('OFFSET_OUT_OF_RANGE', text);
    }
    if (verdict === 'taken') this.reportConflict(append, endOffset);
    if (verdict === 'past-end') void this.#reportPastEnd(append, endOffset);
    return verdict === 'proceed';
  }

  /**
   * Waits for the whole log as it is now, and not just for the expected offset. A caller that retried any sooner would
   * conflict with the rest. A leader change, a rollback or a timeout fails the wait with a retriable error.
   */
  reportConflict({ condition, replica, rule, deadlineMs, refuse }: ConditionalAppend, endOffset: number): void {
    const done = (error: DomainError | undefined): void => {
      const { highWatermark } = replica.state;
      const text = `expected offset ${condition.expectedOffset}, but the log ends at ${highWatermark}; nothing was written`;
      refuse(error ?? new OffsetConflictError(text, highWatermark));
    };
    replica.acks.wait(rule, { endOffset, deadlineMs, done });
  }

  #admitKeys(append: ConditionalAppend, unchanged: UnchangedKeys): boolean {
    const { replica, rule, deadlineMs, refuse, retry, batchBytes } = append;
    const { tails } = this.#options;
    const { offset, keys } = unchanged;
    const { endOffset } = replica.openLog();
    if (offset > endOffset) {
      void this.#reportPastEnd(append, endOffset);
      return false;
    }
    const window = tails.windowFrom(replica, offset);
    if (window === undefined) {
      const heldBytes = keys.reduce((sum, { length }) => sum + length, batchBytes);
      tails.extend(replica, offset, heldBytes, retry).catch((error) => {
        if (!isDomainError(error)) throw error;
        refuse(error);
      });
      return false;
    }
    const conflict = window.conflictOf(unchanged);
    if (conflict === undefined) return true;
    const text = `one of the keys has changed at offset ${conflict}; nothing was written`;
    const done = (error: DomainError | undefined): void => refuse(error ?? new OffsetConflictError(text, conflict + 1));
    replica.acks.wait(rule, { endOffset: conflict + 1, deadlineMs, done });
    return false;
  }

  async #reportPastEnd({ condition, replica, refuse }: ConditionalAppend, endOffset: number): Promise<void> {
    const doubt = await new EndCheck(this.#options).doubt(replica, replica.state.leaderEpoch);
    const text = `expected offset ${condition.expectedOffset ?? condition.unchanged?.offset} is past the end of the log, ${endOffset}`;
    refuse(doubt ?? new DomainError('OFFSET_OUT_OF_RANGE', text));
  }
}
