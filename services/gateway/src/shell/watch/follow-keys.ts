/**
 * Follows some keys for as long as its caller reads. Where a client of SubscribeKeys would subscribe again, this does: after the
 * maximum age, a change of memberships, new partitions or a corrupt batch. Each time, the caller is authorized again.
 */
import { UnreadableFrameError } from '@fleetmq/record';
import { assert, DomainError, fromLatin1, nextSlice } from '@fleetmq/shared';
import { heartbeatMs, type KeyRead, type KeyUpdate, maxAgeMs } from '../../wire/keys.ts';
import { PlacedMessage } from '../../wire/watch/placed-message.ts';
import type { PlacedErasure } from '../../wire/watch/responses.ts';
import type { Sending } from '../feeds/merged-stream.ts';
import type { KeyCall } from '../keys/key-calls.ts';
import type { KeyFeeds } from '../keys/key-feeds.ts';
import { KeySubscription } from '../keys/key-subscription.ts';
import type { RecentMessages } from './recent-messages.ts';

export interface FollowDeps {
  readonly keys: KeyFeeds;
  readonly recentMessages: RecentMessages;
}

export interface Following {
  /** Authorizes a subscription to all partitions that the topic has now. The signal of its context ends the reading. */
  readonly admit: () => Promise<KeyCall<KeyRead>>;
  /** By partition. They move past each step before it is taken. */
  readonly offsets: number[];
  /** Ends the reading once it has reached these offsets. */
  readonly ends?: readonly number[];
  /** After a step with a value, newer records are gathered for this long. */
  readonly gapMs?: number;
}

export interface Step {
  readonly messages: PlacedMessage[];
  readonly erasures: PlacedErasure[];
  readonly deniedKeys: Uint8Array[];
  readonly warnings: string[];
  lag: number;
}

/** Passes a first step to `take` at once, and one for each heartbeat. It waits while a promise that `take` has returned is pending. */
export async function followKeys(
  { keys, recentMessages }: FollowDeps,
  { admit, offsets, ends, gapMs = 0 }: Following,
  take: (step: Step) => Sending,
): Promise<void> {
  const isDone = (): boolean => ends?.every((end, partition) => (offsets[partition] ?? 0) >= end) === true;
  while (!isDone()) {
    const call = await admit();
    if (call.context.signal.aborted) return;
    const { partitions } = call.request;
    // Otherwise, each subscription would end at once to add the others.
    assert(partitions.length === call.topic.partitionCount, 'keys are followed in all partitions of their topic');
    // A new partition has only newer records.
    while (offsets.length < partitions.length) offsets.push(0);
    const starts = partitions.map((partition) => ({
      offset: offsets[partition] as number,
      awaitedOffset: ends?.[partition] ?? 0,
    }));
    using subscription = new KeySubscription(keys, call.with({ starts, heartbeatMs: heartbeatMs.max, maxAgeMs }));
    await subscription.deliver((update) => {
      const step = stepOf(update, offsets, recentMessages);
      if (gapMs > 0 && step.messages.some(({ record }) => record.value !== undefined)) subscription.rest(gapMs);
      if (isDone() || needsNewSubscription(update, offsets)) subscription.end();
      return take(step);
    });
    if (call.context.signal.aborted) return;
    await nextSlice(keys.upstreams.timers);
  }
}

function stepOf({ partitions, deniedKeys = [] }: KeyUpdate, offsets: number[], recent: RecentMessages): Step {
  const step: Step = { messages: [], erasures: [], deniedKeys: deniedKeys.map(fromLatin1), warnings: [], lag: 0 };
  for (const update of partitions) {
    const { topic, partition } = update.log;
    if (!('failure' in update)) {
      for (const frame of update.records) {
        const entry = recent.open(partition, frame);
        if (entry instanceof PlacedMessage) step.messages.push(entry);
        else step.erasures.push(entry);
      }
      offsets[partition] = update.position;
      step.lag = Math.max(step.lag, update.end - update.position);
      continue;
    }
    const { failure, hasEnded } = update;
    const text = `partition ${partition} of ${topic}: ${failure.message}`;
    const canSkip = hasEnded && failure instanceof UnreadableFrameError;
    if (hasEnded && !canSkip) throw new DomainError(failure.code, text, { cause: failure });
    if (canSkip) offsets[partition] = failure.resumeOffset;
    step.warnings.push(canSkip ? `${text}; skipped to offset ${failure.resumeOffset}` : text);
  }
  return step;
}

function needsNewSubscription({ partitions, partitionCount = 0 }: KeyUpdate, offsets: readonly number[]): boolean {
  return partitionCount > offsets.length || partitions.some((update) => 'failure' in update && update.hasEnded);
}
