/** Runs `run` for at most `limit` items at a time, starting them in order. Returns the results in the items' order. */
export async function mapConcurrently<Item, Result>(
  items: readonly Item[],
  limit: number,
  run: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const remaining = items.entries();
  const results: Result[] = [];
  const work = async (): Promise<void> => {
    for (const [index, item] of remaining) results[index] = await run(item);
  };
  await Promise.all(items.slice(0, limit).map(work));
  return results;
}
