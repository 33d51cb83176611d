/** Work that becomes a command of its own for each item: a bounded number of them is under way. */
const underWayMax = 64;

/** Results in the order of the items. */
export async function inTurns<Item, Result>(
  items: readonly Item[],
  run: (item: Item) => Promise<Result>,
): Promise<readonly Result[]> {
  const results: Result[] = [];
  for (let from = 0; from < items.length; from += underWayMax) {
    results.push(...(await Promise.all(items.slice(from, from + underWayMax).map(run))));
  }
  return results;
}
