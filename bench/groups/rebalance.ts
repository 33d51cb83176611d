/** Measures how long partitions stall when a member joins or leaves a group that consumes a steady load. */
import { setTimeout as sleep } from 'node:timers/promises';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { benchWait } from '../waiting.ts';
import type { GroupClient } from './client.ts';

/** Each partition's longest gap between two records during the rebalance, in milliseconds. */
export interface Pauses {
  /** The partitions that changed owner. */
  readonly moved: readonly number[];
  readonly stayed: readonly number[];
}

export interface RebalanceFigures {
  readonly join: Pauses;
  readonly leave: Pauses;
}

const partitions = 12;
const members = 3;
const tickMs = 20;
/** The group counts as stable once it has been balanced and reading all partitions for this long. */
const restMs = 1_000;

class Watch {
  readonly #seenMs: number[][] = Array.from({ length: partitions }, () => []);
  readonly holders: number[] = Array.from({ length: partitions }, () => -1);

  see(member: number, partition: number): void {
    this.#seenMs[partition]?.push(performance.now());
    this.holders[partition] = member;
  }

  /** Waits until `count` members have equal shares and all partitions are being read. */
  async untilAtRest(count: number): Promise<void> {
    let sinceMs = performance.now();
    await waitFor(
      `${count} members to share the partitions`,
      async () => {
        const shares = [...Map.groupBy(this.holders, (holder) => holder).values()];
        const isShared = shares.length === count && shares.every(({ length }) => length === partitions / count);
        const isRead = this.#seenMs.every((all) => performance.now() - (all.at(-1) ?? 0) < restMs / 4);
        if (!isShared || !isRead) sinceMs = performance.now();
        return performance.now() - sinceMs > restMs;
      },
      benchWait,
    );
  }

  /** Measures the pauses from the start of `change` until the group is stable. */
  async pausesOf(count: number, change: () => Promise<void>): Promise<Pauses> {
    const before = [...this.holders];
    const fromMs = performance.now();
    await change();
    await this.untilAtRest(count);
    const longest = this.#seenMs.map((all) => {
      const times = all.slice(Math.max(0, all.findIndex((atMs) => atMs >= fromMs) - 1));
      return Math.max(...times.slice(1).map((atMs, index) => atMs - (times[index] as number)));
    });
    const isMoved = (partition: number): boolean => before[partition] !== this.holders[partition];
    return {
      moved: longest.filter((_, partition) => isMoved(partition)),
      stayed: longest.filter((_, partition) => !isMoved(partition)),
    };
  }
}

export async function measureRebalance(client: GroupClient, topic: string): Promise<RebalanceFigures> {
  await client.createTopic(topic, partitions);
  const watch = new Watch();
  const tick = await client.openTicks(topic, partitions);
  const ending = new AbortController();
  const ticking = (async () => {
    while (!ending.signal.aborted) await Promise.all([tick(), sleep(tickMs)]);
  })();
  await using stack = new AsyncDisposableStack();
  for (let member = 0; member < members; member++) {
    stack.use(await client.join(topic, (partition) => watch.see(member, partition)));
  }
  await watch.untilAtRest(members);
  let newcomer: AsyncDisposable | undefined;
  const join = await watch.pausesOf(members + 1, async () => {
    newcomer = await client.join(topic, (partition) => watch.see(members, partition));
  });
  const leave = await watch.pausesOf(members, async () => await newcomer?.[Symbol.asyncDispose]());
  ending.abort();
  await ticking;
  return { join, leave };
}
