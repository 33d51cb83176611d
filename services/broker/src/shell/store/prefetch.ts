/** Overlaps requests to the store, whose latency is high, within a limit on memory. */
import { scaleToMemory } from '@fleetmq/shared/runtime/memory-limit';

const requestsMax = 16;
const bytesMax = scaleToMemory(48, 8) * 1024 * 1024;

/** Yields each item with its result, in order, while later ones are being fetched. `items` is consumed lazily. */
export async function* prefetch<Item, Result>(
  items: Iterable<Item> | AsyncIterable<Item>,
  sizeOf: (item: Item) => number,
  fetch: (item: Item) => Promise<Result>,
): AsyncGenerator<[Item, Result]> {
  const pending: { readonly item: Item; readonly result: Promise<Result> }[] = [];
  let bytes = 0;
  const next = async (): Promise<[Item, Result]> => {
    const { item, result } = pending.shift() as (typeof pending)[number];
    bytes -= sizeOf(item);
    return [item, await result];
  };
  for await (const item of items) {
    const result = fetch(item);
    // The failure is thrown when its turn comes, and ignored if the caller has left by then.
    result.catch(() => undefined);
    pending.push({ item, result });
    bytes += sizeOf(item);
    while (pending.length >= requestsMax || bytes >= bytesMax) yield await next();
  }
  while (pending.length > 0) yield await next();
}
