/**
 * Starts a consumer's partitions together if their offsets are found promptly. Otherwise it also looks them up leader by
 * leader, so that an offline or frozen partition does not delay the others. Each partition is started once, and only the
 * joint lookup reports errors.
 */
import { deferred, pause } from '@fleetmq/shared';
import { toClientError } from '../rpc/errors.ts';
import { lateMs, type Metadata } from '../rpc/metadata.ts';
import type { PartitionRef } from '../rpc/offsets.ts';
import { withSignal } from '../rpc/signals.ts';

export interface StartSteps<Target, Found> {
  readonly signal: AbortSignal;
  /** How long the remaining partitions are retried once some have started. */
  readonly retryMs: number;
  readonly isWanted?: (target: Target) => boolean;
  /** Returns a result for each target, in order. */
  readonly lookUp: (targets: readonly Target[], signal: AbortSignal) => Promise<readonly Found[]>;
  /** `isPartial` means that other partitions are still being looked up. */
  readonly start: (found: readonly Found[], isPartial: boolean) => void;
}

/** Resolves when all partitions have started. */
export function startByLeader<Target extends PartitionRef, Found>(
  metadata: Metadata,
  targets: readonly Target[],
  { signal: wanted, retryMs, isWanted = () => true, lookUp, start }: StartSteps<Target, Found>,
): Promise<void> {
  const { clock, timers } = metadata.ports;
  const endMs = clock.monotonicMs() + retryMs;
  const pending = new Set(targets);
  const allStarted = deferred();

  async function attempt(asked: readonly Target[], signal: AbortSignal): Promise<void> {
    const results = await lookUp(asked, signal);
    if (signal.aborted) return;
    const found = results.filter((_, index) => pending.delete(asked[index] as Target));
    start(found, pending.size > 0);
    if (pending.size === 0) allStarted.resolve();
  }

  async function together(signal: AbortSignal): Promise<void> {
    for (let asked = targets; ; asked = [...pending].filter(isWanted)) {
      try {
        return await attempt(asked, signal);
      } catch (error) {
        const mayRetry = pending.size < targets.length && clock.monotonicMs() < endMs && !signal.aborted;
        if (!mayRetry || !toClientError(error).retriable) throw error;
        await pause(timers, lateMs, signal);
      }
    }
  }

  /** The leader that each partition was last looked up at, unless that lookup has failed. */
  const askedAt = new Map<Target, number>();

  function separately(signal: AbortSignal): void {
    const groups = new Map<number, Target[]>();
    for (const target of pending) {
      metadata.refreshIfOlder(target.topic, lateMs / 2);
      const leaderId = metadata.leaderOf(target);
      if (leaderId === 0 || askedAt.get(target) === leaderId) continue;
      askedAt.set(target, leaderId);
      const group = groups.get(leaderId) ?? [];
      groups.set(leaderId, group);
      group.push(target);
    }
    for (const group of groups.values()) {
      attempt(group, signal).catch(() => {
        for (const target of group) askedAt.delete(target);
      });
    }
  }

  return withSignal([wanted], (signal) => {
    const timer = timers.every(lateMs, () => separately(signal));
    return Promise.race([together(signal), allStarted.promise]).finally(() => timer.cancel());
  });
}
