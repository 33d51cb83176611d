/**
 * Decides when a produce request is acknowledged. The requested level is turned into a rule once, before anything is
 * written, and an invalid one is rejected with INVALID_ACKS. A rule's ack point is the offset below which its requests
 * are acknowledged. The partition compares only ack points, so it keeps no state per request and replica.
 *
 * An ACK_CUSTOM count can only delay an acknowledgment, because every rule above LEADER also waits for the high
 * watermark (P3).
 */
import { DomainError } from '@fleetmq/shared';
import { unconfirmed } from './high-watermark.ts';

/** The values of AcknowledgmentLevel in the API. */
export const ackLevel = { none: 0, leader: 1, majority: 2, all: 3, custom: 4 } as const;

/**
 * A request is acknowledged when its records are accepted (`none`), durable on the leader (`leader`), or both below the
 * high watermark and durable on `replicas` assigned replicas (`committed`).
 */
export type AckRule =
  { readonly kind: 'none' } | { readonly kind: 'leader' } | { readonly kind: 'committed'; readonly replicas: number };

const noneRule: AckRule = { kind: 'none' };
const leaderRule: AckRule = { kind: 'leader' };
const committedRules: readonly AckRule[] = Array.from({ length: 17 }, (_, replicas) => ({
  kind: 'committed',
  replicas,
}));

/** Returns the level that applies to a write. */
export function ackLevelOf(write: { readonly acks: number; readonly transactionalId?: string | undefined }): number {
  const { acks, transactionalId } = write;
  // A commit would succeed without a write that a failover has lost (P17).
  if (transactionalId && (acks === ackLevel.none || acks === ackLevel.leader)) return ackLevel.all;
  return acks;
}

/** Throws INVALID_ACKS for an unknown level, or for a custom count that is not between 1 and the replication factor. */
export function ackRule(level: number, customCount: number, replicationFactor: number): AckRule {
  switch (level) {
    case ackLevel.none:
      return noneRule;
    case ackLevel.leader:
      return leaderRule;
    case ackLevel.majority:
      return committedRule(Math.floor(replicationFactor / 2) + 1);
    case ackLevel.all:
      // The high watermark already waits for every in-sync replica.
      return committedRule(1);
    case ackLevel.custom:
      if (customCount >= 1 && customCount <= replicationFactor) return committedRule(customCount);
      throw new DomainError(
        'INVALID_ACKS',
        `invalid custom_ack_count ${customCount}: expected 1 to ${replicationFactor}, the replication factor`,
      );
    default:
      throw new DomainError('INVALID_ACKS', `invalid acknowledgment level ${level}: expected 0 to 4`);
  }
}

function committedRule(replicas: number): AckRule {
  return committedRules[replicas] ?? { kind: 'committed', replicas };
}

/** Whether the rule is refused while the ISR is below min.insync.replicas (P4). */
export function needsInsyncReplicas(rule: AckRule): boolean {
  return rule.kind === 'committed';
}

export interface AckInput {
  readonly highWatermark: number;
  readonly leaderDurableEnd: number;
  /** The durable ends of all assigned replicas, including the leader. An unknown end is `unconfirmed`. */
  readonly durableEnds: readonly number[];
}

/** Requests whose records end at or below this offset are acknowledged under the rule. */
export function ackPoint(rule: AckRule, input: AckInput): number {
  switch (rule.kind) {
    case 'none':
      return Number.POSITIVE_INFINITY;
    case 'leader':
      return input.leaderDurableEnd;
    case 'committed':
      if (rule.replicas <= 1) return input.highWatermark;
      return Math.min(input.highWatermark, kthLargest(input.durableEnds, rule.replicas));
  }
}

/** The largest offset that at least `k` of the ends have reached. */
function kthLargest(ends: readonly number[], k: number): number {
  if (k > ends.length) return unconfirmed;
  const descending = [...ends].sort((left, right) => right - left);
  return descending[k - 1] ?? unconfirmed;
}
