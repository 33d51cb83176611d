/** A second consumer group, which reads a topic from its earliest offsets until it has caught up with the producer. */
import type { Client } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';

export interface CatchUp {
  /** The offset at which the group started, by partition. */
  readonly starts: readonly number[];
  readonly records: number;
  readonly seconds: number;
}

/** The group has caught up once it reaches the latest offsets this soon after they were listed. */
const caughtUpMs = 1_000;

/** Returns the offsets by partition. */
export async function offsetsAt({ admin }: Client, topic: string, position: 'earliest' | 'latest'): Promise<number[]> {
  const listed = await admin.listOffsets(topic, position);
  return listed.toSorted((one, other) => one.partition - other.partition).map(({ offset }) => offset);
}

/** Rejects if the group skips an offset, or if `signal` aborts first. Retention must delete nothing meanwhile. */
export async function catchUp(mq: Client, topic: string, signal: AbortSignal): Promise<CatchUp> {
  const starts = await offsetsAt(mq, topic, 'earliest');
  const next = [...starts];
  const startMs = performance.now();
  let count = 0;
  await using consumer = mq.consumer({ topic, group: 'late', from: 'earliest' });
  const read = async (): Promise<void> => {
    for await (const { records } of consumer.batches()) {
      for (const { partition, offset } of records) {
        const expected = next[partition] as number;
        if (offset > expected) throw new Error(`the late group missed offset ${expected} of partition ${partition}`);
        if (offset < expected) continue;
        next[partition] = offset + 1;
        count++;
      }
    }
    throw new Error("the late group's consumer ended");
  };
  const chase = async (): Promise<void> => {
    for (let tookMs = Number.POSITIVE_INFINITY; tookMs > caughtUpMs;) {
      const ends = await offsetsAt(mq, topic, 'latest');
      const listedMs = performance.now();
      const hasReached = (): boolean => {
        signal.throwIfAborted();
        return ends.every((end, partition) => (next[partition] as number) >= end);
      };
      await waitFor('the late group catches up', hasReached, { timeoutMs: Number.POSITIVE_INFINITY, intervalMs: 50 });
      tookMs = performance.now() - listedMs;
    }
  };
  await Promise.race([read(), chase()]);
  return { starts, records: count, seconds: (performance.now() - startMs) / 1000 };
}
