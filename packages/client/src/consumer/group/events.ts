/** A group consumer's events. Listeners are called in the order in which they were added. */
import { DomainError } from '@fleetmq/shared';
import { is } from '../../check-options.ts';
import type { PartitionRef } from '../../offsets.ts';
import { describeThrown } from '../../thrown.ts';
import { checkArgument } from '../arguments.ts';

export interface PartitionLag extends PartitionRef {
  /** The distance from the consumer's position to the partition's high watermark. */
  readonly lag: number;
}

/** The events of `consumer.on`, with their payloads. */
export interface GroupEvents {
  /**
   * Partitions were assigned or are being revoked. A revoked partition is released only after the application has
   * finished its records and every listener has returned or resolved, so listeners can still commit for it. Kafka:
   * `onPartitionsAssigned` and `onPartitionsRevoked`.
   */
  readonly rebalance: { readonly assigned: readonly PartitionRef[]; readonly revoked: readonly PartitionRef[] };
  /**
   * The member lost these partitions before it finished with them, and their uncommitted records are redelivered.
   * Either the group removed the member, which rejoins automatically, or a revocation exceeded `rebalanceTimeoutMs`, in
   * which case `error.code` is `TIMEOUT`. Kafka: `onPartitionsLost`.
   */
  readonly stale: { readonly lost: readonly PartitionRef[]; readonly error: DomainError };
  /**
   * The member's lag, emitted every `commitIntervalMs`, even while the application is slow or partitions are paused.
   */
  readonly lag: { readonly total: number; readonly partitions: readonly PartitionLag[] };
}

export type GroupListener<Name extends keyof GroupEvents> = (event: GroupEvents[Name]) => void | Promise<void>;

export class GroupEmitter {
  readonly #listeners = new Map<keyof GroupEvents, Set<GroupListener<never>>>();

  /** Returns a function that removes the listener. */
  on<Name extends keyof GroupEvents>(name: Name, listener: GroupListener<Name>): () => void {
    checkArgument('event', name, is.oneOf('rebalance', 'stale', 'lag'));
    checkArgument('listener', listener, is.function);
    const listeners = this.#listeners.get(name) ?? new Set();
    this.#listeners.set(name, listeners);
    listeners.add(listener);
    return () => void listeners.delete(listener);
  }

  hasListeners(name: keyof GroupEvents): boolean {
    return (this.#listeners.get(name)?.size ?? 0) > 0;
  }

  /** Resolves when all listeners have finished, or rejects with the first listener error. */
  async emit<Name extends keyof GroupEvents>(name: Name, event: GroupEvents[Name]): Promise<void> {
    const listeners = [...(this.#listeners.get(name) ?? [])] as GroupListener<Name>[];
    try {
      await Promise.all(listeners.map(async (listener) => await listener(event)));
    } catch (cause) {
      throw new DomainError('UNKNOWN_ERROR', `a "${name}" listener failed: ${describeThrown(cause)}`, { cause });
    }
  }
}
