/**
 * Lets an async generator set up and clean up around a stream, whose values bypass it. A suspended generator keeps the last value that
 * it has yielded, so each one around a quiet stream would hold that stream's last response in memory, however large it is.
 */

/** Use it as `yield* relay(values)`, which returns when `values` ends and throws if it fails. */
export type Relay<Value> = (values: AsyncIterator<Value>) => AsyncIterable<undefined>;

const done: IteratorResult<never> = { done: true, value: undefined };

/**
 * Returns the values that `run` relays, for one reader. `run` must yield nothing else. Let it call a generator function that is
 * declared once, because each evaluation of a `function*` expression creates a prototype, which costs an idle stream about 500 bytes.
 */
export function relaying<Value>(run: (relay: Relay<Value>) => AsyncGenerator<undefined>): AsyncIterableIterator<Value> {
  return new Relayed(run);
}

type Read<Value> = IteratorResult<Value> | Promise<IteratorResult<Value>>;

class Relayed<Value> implements AsyncIterableIterator<Value> {
  readonly #steps: AsyncGenerator<undefined>;
  /** Set while the generator is suspended in a relay, until its values end. */
  #source: AsyncIterator<Value> | undefined;
  #lastRead: Promise<unknown> | undefined;

  constructor(run: (relay: Relay<Value>) => AsyncGenerator<undefined>) {
    this.#steps = run((values) => this.#relay(values));
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  next(): Promise<IteratorResult<Value>> {
    const result = this.#read();
    this.#lastRead = result;
    return result;
  }

  /** Like a generator, it cleans up only once the read in flight has settled. */
  async return(): Promise<IteratorResult<Value>> {
    await this.#lastRead?.catch(() => undefined);
    await this.#steps.return(undefined);
    return done;
  }

  async *#relay(values: AsyncIterator<Value>): AsyncGenerator<undefined> {
    this.#source = values;
    try {
      yield;
    } finally {
      const open = this.#source;
      this.#source = undefined;
      await open?.return?.();
    }
  }

  #read(): Promise<IteratorResult<Value>> {
    if (this.#source === undefined) return this.#after(this.#steps.next());
    return this.#source.next().then(this.#onResult, this.#onError);
  }

  #after(step: Promise<IteratorResult<undefined>>): Promise<IteratorResult<Value>> {
    return step.then((result): Read<Value> => (result.done === true ? done : this.#read()));
  }

  readonly #onResult = (result: IteratorResult<Value>): Read<Value> => {
    if (result.done !== true) return result;
    this.#source = undefined;
    return this.#read();
  };

  readonly #onError = (error: unknown): Read<Value> => this.#after(this.#steps.throw(error));
}
