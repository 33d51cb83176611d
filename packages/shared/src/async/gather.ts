import type { Timer, Timers } from '../ports/ports.ts';
import { whenAborted } from './when-aborted.ts';

export interface GatherOptions<Item> {
  readonly sizeOf: (item: Item) => number;
  /** Whether items of this total size are enough for a group. */
  readonly isFull: (size: number) => boolean;
  /** How long the first item of a group waits for more. */
  readonly lingerMs: number;
  readonly timers: Timers;
  /** Ends the iteration with its reason, even while the source is silent. */
  readonly signal: AbortSignal;
}

/** Collects the items of a stream into groups. If the source fails, the items before the failure are still yielded. */
export async function* gather<Item>(source: AsyncIterable<Item>, options: GatherOptions<Item>): AsyncGenerator<Item[]> {
  const { sizeOf, isFull, lingerMs, timers, signal } = options;
  const iterator = source[Symbol.asyncIterator]();
  let wake = (): void => undefined;
  let isReading = false;
  let ending: { readonly error?: unknown } | undefined;
  let group: Item[] = [];
  let size = 0;
  let linger: Timer | undefined;
  let isDue = false;

  const add = (item: Item): void => {
    group.push(item);
    size += sizeOf(item);
    isDue ||= isFull(size);
    linger ??= timers.after(lingerMs, () => {
      isDue = true;
      wake();
    });
  };
  const read = async (): Promise<void> => {
    isReading = true;
    try {
      const next = await iterator.next();
      if (next.done === true) ending = {};
      else if (ending === undefined) add(next.value);
    } catch (error) {
      ending = { error };
    }
    isReading = false;
    wake();
  };
  const stopListening = whenAborted(signal, () => wake());
  try {
    while (ending === undefined || group.length > 0) {
      signal.throwIfAborted();
      if (isDue || ending !== undefined) {
        const full = group;
        linger?.cancel();
        [group, size, linger, isDue] = [[], 0, undefined, false];
        yield full;
        continue;
      }
      await new Promise<void>((resolve) => {
        wake = resolve;
        if (!isReading) void read();
      });
    }
    if ('error' in ending) throw ending.error;
  } finally {
    stopListening();
    linger?.cancel();
    // A generator cannot return before its pending read ends, which may be never.
    if (ending === undefined) iterator.return?.().catch(() => undefined);
    ending = {};
  }
}
