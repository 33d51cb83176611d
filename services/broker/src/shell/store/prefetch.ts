/** Hides the store's high latency by running several requests at once, within a limit on their memory. */
import { scaleToMemory } from '@fleetmq/shared/runtime/memory-limit';

const requestsMax = 16;

/** Yields each item with its result, in order, while later items are already being fetched. It reads `items` lazily. */
export async function* prefetch<Item, Result>(
  items: Iterable<Item> | AsyncIterable<Item>,
  sizeOf: (item: Item) => number,
  fetch: (item: Item) => Promise<Result>,
): AsyncGenerator<[Item, Result]> {
  const bytesMax = scaleToMemory(48, 8) * 1024 * 1024;
  const pending: { readonly item: Item; readonly result: Promise<Result> }[] = [];
  let bytes = 0;
  const next = async (): Promise<[Item, Result]> => {
    const { item, result } = pending.shift() as (typeof pending)[number];
    bytes -= sizeOf(item);
    return [item, await result];
  };
  for await (const item of items) {
    const result = fetch(item);
    // A failure is thrown when its item is yielded. If the caller stops before that, it must not become an unhandled
    // rejection.
    result.catch(() => undefined);
    pending.push({ item, result });
    bytes += sizeOf(item);
    while (pending.length >= requestsMax || bytes >= bytesMax) yield await next();
  }
  while (pending.length > 0) yield await next();
}
