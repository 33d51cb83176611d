/**
 * Turns events into async iterables, for the two directions of a simulated stream. It avoids async generators, which
 * cost several promises per value, because waiting is most of what a simulation does.
 */

type Next<Value> = Promise<IteratorResult<Value, undefined>>;

interface Reader<Value> {
  resolve(result: IteratorResult<Value, undefined>): void;
  reject(error: unknown): void;
}

/** Supports a single reader. */
export class AsyncQueue<Value> implements AsyncIterable<Value> {
  readonly #values: Value[] = [];
  readonly #readers: Reader<Value>[] = [];
  readonly #onTaken: ((value: Value) => void) | undefined;
  #end: { readonly error: unknown } | undefined;

  /** `onTaken` is called with each value that its reader takes. */
  constructor(onTaken?: (value: Value) => void) {
    this.#onTaken = onTaken;
  }

  push(value: Value): void {
    if (this.#end !== undefined) return;
    const reader = this.#readers.shift();
    if (reader === undefined) {
      this.#values.push(value);
      return;
    }
    reader.resolve({ done: false, value });
    this.#onTaken?.(value);
  }

  /** Ends the queue after its pending values, or immediately with an error. Later calls are ignored. */
  end(error?: unknown): void {
    if (this.#end !== undefined) return;
    this.#end = { error };
    if (error !== undefined) this.#values.length = 0;
    for (const reader of this.#readers.splice(0)) {
      if (this.#end.error === undefined) reader.resolve(over);
      else reader.reject(this.#end.error);
    }
  }

  [Symbol.asyncIterator](): AsyncIterableIterator<Value, undefined> {
    return iteratorOf(
      () => this.#next(),
      async () => this.end(),
    );
  }

  #next(): Next<Value> {
    if (this.#values.length > 0) {
      const value = this.#values.shift() as Value;
      this.#onTaken?.(value);
      return Promise.resolve({ done: false, value });
    }
    if (this.#end === undefined) {
      return new Promise((resolve, reject) => {
        this.#readers.push({ resolve, reject });
      });
    }
    return this.#end.error === undefined ? Promise.resolve(over) : Promise.reject(this.#end.error);
  }
}

/** Applies `map` to each value. */
export function mapped<Source, Target>(
  source: AsyncIterable<Source>,
  map: (value: Source) => Target,
): AsyncIterableIterator<Target, undefined> {
  const values = source[Symbol.asyncIterator]();
  const take = (result: IteratorResult<Source>): IteratorResult<Target, undefined> =>
    result.done === true ? over : { done: false, value: map(result.value) };
  return iteratorOf(
    () => values.next().then(take),
    () => values.return?.(),
  );
}

/** Waits for the first request and yields the responses to it. Yields nothing if no request arrives. */
export function answersToFirst<Request, Answer>(
  requests: AsyncIterable<Request>,
  answer: (request: Request) => AsyncIterable<Answer>,
): AsyncIterableIterator<Answer, undefined> {
  let answers: AsyncIterator<Answer> | undefined;
  const begin = async (): Next<Answer> => {
    const first = await requests[Symbol.asyncIterator]().next();
    if (first.done === true) return over;
    answers = answer(first.value)[Symbol.asyncIterator]();
    return await answers.next();
  };
  return iteratorOf(
    () => answers?.next() ?? begin(),
    () => answers?.return?.(),
  );
}

const over = { done: true, value: undefined } as const;

function iteratorOf<Value>(
  next: () => Next<Value>,
  end: () => Promise<unknown> | undefined,
): AsyncIterableIterator<Value, undefined> {
  const iterator: AsyncIterableIterator<Value, undefined> = {
    next,
    return: async () => {
      await end();
      return over;
    },
    [Symbol.asyncIterator]: () => iterator,
  };
  return iterator;
}
