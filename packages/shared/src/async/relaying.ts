/**
 * Lets an async generator set up and clean up around a stream, whose values bypass it. A suspended generator keeps the last value that
 * it has yielded, so each one around a quiet stream would hold that stream's last response in memory, however large it is.
 */

/** Use it as `yield* relay(values)`, which returns when `values` ends and throws if it fails. */
export type Relay<Value> = (values: AsyncIterator<Value>) => AsyncIterable<undefined>;

const done: IteratorResult<never> = { done: true, value: undefined };

/** Returns the values that `run` relays, for one reader. `run` must yield nothing else. */
export function relaying<Value>(run: (relay: Relay<Value>) => AsyncGenerator<undefined>): AsyncIterableIterator<Value> {
  /** Set while `run` is suspended in a relay, until its values end. */
  let source: AsyncIterator<Value> | undefined;
  let lastRead: Promise<unknown> = Promise.resolve();

  async function* relay(values: AsyncIterator<Value>): AsyncGenerator<undefined> {
    source = values;
    try {
      yield;
    } finally {
      const open = source;
      source = undefined;
      await open?.return?.();
    }
  }

  const steps = run(relay);
  const onStep = (step: IteratorResult<undefined>): IteratorResult<Value> | Promise<IteratorResult<Value>> =>
    step.done === true ? done : read();
  const onError = (error: unknown): Promise<IteratorResult<Value>> => steps.throw(error).then(onStep);
  const onResult = (result: IteratorResult<Value>): IteratorResult<Value> | Promise<IteratorResult<Value>> => {
    if (result.done !== true) return result;
    source = undefined;
    return read();
  };
  const read = (): Promise<IteratorResult<Value>> =>
    source === undefined ? steps.next().then(onStep) : source.next().then(onResult, onError);

  const relayed: AsyncIterableIterator<Value> = {
    [Symbol.asyncIterator]: () => relayed,
    next: () => {
      const result = read();
      lastRead = result;
      return result;
    },
    // Like a generator, it cleans up only once the read in flight has settled.
    return: async () => {
      await lastRead.catch(() => undefined);
      await steps.return(undefined);
      return done;
    },
  };
  return relayed;
}
