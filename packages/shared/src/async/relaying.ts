/**
 * Relays a stream through an async generator without keeping its values. A suspended generator keeps the last value that it has
 * yielded, so each one around a quiet stream would hold that stream's last response in memory, however large it is.
 */

/** Use it as `yield* relay(values)`. It closes `values` however it ends. */
export type Relay<Value> = (values: AsyncIterator<Value>) => AsyncIterable<undefined>;

const done: IteratorResult<never> = { done: true, value: undefined };
const pending: IteratorResult<undefined> = { done: false, value: undefined };

/** Returns the values that `run` relays. `run` must yield nothing else. */
export function relaying<Value>(run: (relay: Relay<Value>) => AsyncGenerator<undefined>): AsyncIterableIterator<Value> {
  let current: IteratorResult<Value> = done;
  const keep = (result: IteratorResult<Value>): IteratorResult<undefined> => {
    if (result.done === true) return done;
    current = result;
    return pending;
  };
  const take = (): IteratorResult<Value> => {
    const result = current;
    current = done;
    return result;
  };
  const steps = run((values) => {
    const close = async (): Promise<IteratorResult<undefined>> => {
      await values.return?.();
      return done;
    };
    const fail = async (error: unknown): Promise<never> => {
      await close();
      throw error;
    };
    const iterator = { next: () => values.next().then(keep, fail), return: close };
    return { [Symbol.asyncIterator]: () => iterator };
  });
  const relayed: AsyncIterableIterator<Value> = {
    [Symbol.asyncIterator]: () => relayed,
    next: () => steps.next().then(take),
    return: () => steps.return(undefined).then(take),
  };
  return relayed;
}
