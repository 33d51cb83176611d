/**
 * Turns an object that has values ready from time to time into an async iterator, for one reader with one `next()` at a time. A value
 * is taken only while the reader waits for it, so a slow reader holds the source back. It costs one promise, where a generator with its own wait costs five.
 */

import { assert } from '../assert.ts';
import { type Deferred, deferred } from '../portable.ts';

export const endOfStream: unique symbol = Symbol('the end of a stream');

export interface PolledSource<Value> {
  /** Returns the next value, or undefined if there is none yet. An error ends the stream, and goes to the reader. */
  take(): Value | typeof endOfStream | undefined;
  /** Called once, when the stream has ended or its reader has left. */
  close(): void;
}

const done: IteratorResult<never> = { done: true, value: undefined };

export class PolledStream<Value> implements AsyncIterableIterator<Value> {
  readonly #source: PolledSource<Value>;
  #reader: Deferred<IteratorResult<Value>> | undefined;
  #isClosed = false;

  constructor(source: PolledSource<Value>) {
    this.#source = source;
  }

  /** The source calls this when it may have a value, or has ended. It never throws. */
  wake(): void {
    const reader = this.#reader;
    if (reader === undefined) return;
    this.#reader = undefined;
    try {
      const value = this.#isClosed ? endOfStream : this.#source.take();
      if (value === undefined) {
        this.#reader = reader;
      } else if (value === endOfStream) {
        this.#close();
        reader.resolve(done);
      } else {
        reader.resolve({ done: false, value });
      }
    } catch (error) {
      this.#close();
      reader.reject(error);
    }
  }

  next(): Promise<IteratorResult<Value>> {
    assert(this.#reader === undefined, 'a stream has one reader with one next() at a time');
    const reader = deferred<IteratorResult<Value>>();
    this.#reader = reader;
    this.wake();
    return reader.promise;
  }

  async return(): Promise<IteratorResult<Value>> {
    this.#close();
    this.wake();
    return done;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  #close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#source.close();
  }
}
