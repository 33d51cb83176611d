/**
 * Checks the condition of an Append, and reports a failed one only once the report cannot be contradicted (P27).
 *
 * A record at the expected offset can still be truncated, and the next leader may then accept a delayed attempt of the
 * same request. A conflict is therefore reported only after that record is committed. An offset past the end may only
 * mean that this broker was deposed, so the controllers must first confirm its leadership (P9).
 */
import type { AppendOutcome } from '@fleetmq/log';
import { appendLevel, type MetadataImage, requireLevel } from '@fleetmq/metadata';
import { DomainError, isReplaced, OffsetConflictError, topicReplaced } from '@fleetmq/shared';
import { type AppendCondition, judgeAppend } from '../../domain/append-condition.ts';
import type { AckRule } from '../../domain/custom-acks.ts';
import { EndCheck, type EndCheckOptions } from '../fetch/end-check.ts';
import type { Replica } from '../partitions/replica.ts';

export interface AppendConditionsOptions extends EndCheckOptions {
  readonly image: Pick<MetadataImage, 'cluster' | 'topicByName'>;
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
}

export class AppendConditions {
  readonly #options: AppendConditionsOptions;

  constructor(options: AppendConditionsOptions) {
    this.#options = options;
  }

  /**
   * Returns true if the batch may be given to the log, which must happen before anything else is appended. Otherwise it
   * calls `refuse`, now or later. Throws UNSUPPORTED_VERSION, TOPIC_NOT_FOUND, PARTITIONS_CHANGED,
   * OFFSET_OUT_OF_RANGE or DUPLICATE_REQUEST.
   */
  admit(append: ConditionalAppend): boolean {
    const { condition, replica, duplicate } = append;
    const { expectedOffset, topicId, partitionCount, retainedOffset } = condition;
    const { image } = this.#options;
    requireLevel(image.cluster.features, appendLevel);
    if (isReplaced(topicId, replica.topicId)) throw topicReplaced(replica.topic);
    const actualCount = image.topicByName(replica.topic)?.partitionCount ?? 0;
    if (duplicate === undefined && partitionCount !== 0 && partitionCount < actualCount) {
      const text = `${replica.topic} has ${actualCount} partitions, not ${partitionCount}; nothing was written`;
      throw new DomainError('PARTITIONS_CHANGED', text);
    }
    const { endOffset } = replica.openLog();
    const { startOffset } = replica;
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

  async #reportPastEnd({ condition, replica, refuse }: ConditionalAppend, endOffset: number): Promise<void> {
    const doubt = await new EndCheck(this.#options).doubt(replica, replica.state.leaderEpoch);
    const text = `expected offset ${condition.expectedOffset} is past the end of the log, ${endOffset}`;
    refuse(doubt ?? new DomainError('OFFSET_OUT_OF_RANGE', text));
  }
}
