/** Runs one command per item, with a limit on how many are in flight. */
const underWayMax = 64;

/** Returns the results in the order of the items. */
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
