/** Checks the rules of a demotion that hold under any fault. `fleet/illness/trials.ts` checks those that depend on timing. */
import type { BrokerImage, PartitionImage } from '@fleetmq/metadata';
import type { World } from '../world.ts';

const recoveryMs = 30_000;

export class Demotions {
  readonly #world: World;
  readonly #history = new Map<number, { readonly atMs: number; readonly count: number }>();

  constructor(world: World) {
    this.#world = world;
  }

  /** How long these brokers may stay demoted once they are healthy. */
  recoveryMaxMs(brokers: readonly BrokerImage[]): number {
    const counts = brokers.flatMap(({ brokerId, slow }) => (slow && this.#history.get(brokerId)?.count) ?? []);
    return Math.max(0, ...counts.map((count) => recoveryMs * 2 ** (count - 1)));
  }

  /** Call this when a demotion begins or ends. */
  checkBroker({ brokerId, slow }: BrokerImage): void {
    const { scheduler, counts, seed, fail } = this.#world;
    const { nowMs } = scheduler.time;
    const { atMs, count } = this.#history.get(brokerId) ?? { atMs: 0, count: 0 };
    counts.add(slow ? `brokers demoted: ${slow}` : 'demoted brokers returned');
    if (slow) this.#history.set(brokerId, { atMs: nowMs, count: count + 1 });
    // The first healthy heartbeat counts from the heartbeat before it.
    else if ((nowMs - atMs) * (1 + seed.clockDrift) < recoveryMs - seed.sessionTimeoutMs) {
      fail('safety', 'a demotion does not flap', `broker ${brokerId} returned after ${Math.round(nowMs - atMs)} ms`);
    }
  }

  checkPartition(
    before: PartitionImage,
    { topicId, partition, inSyncReplicas }: PartitionImage,
    minimum: number,
  ): void {
    if (inSyncReplicas.length >= Math.min(Math.max(minimum, 2), before.inSyncReplicas.length)) return;
    const text = `partition ${topicId}/${partition} has the ISR [${inSyncReplicas}] and a minimum of ${minimum}`;
    this.#world.fail('safety', 'a demotion keeps min.insync.replicas', text);
  }
}
