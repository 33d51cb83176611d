/** The requests of a local stream that its handler has not read yet. It has one reader and one sender. */
import { DomainError, Ring } from '@fleetmq/shared';

const done: IteratorResult<never> = { done: true, value: undefined };

export class RequestQueue implements AsyncIterableIterator<Uint8Array> {
  readonly #messages = new Ring<Uint8Array>(Number.POSITIVE_INFINITY);
  readonly #bytesMax: number;
  #bytes = 0;
  #hasEnded = false;
  #error: DomainError | undefined;
  #reader: PromiseWithResolvers<IteratorResult<Uint8Array>> | undefined;
  #sender: PromiseWithResolvers<void> | undefined;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** See `RawBidiCall.send`. */
  push(message: Uint8Array): boolean {
    if (this.#error !== undefined) throw this.#error;
    if (this.#hasEnded) throw new DomainError('INVALID_REQUEST', 'a message is sent after the end of the request');
    if (this.#bytes >= this.#bytesMax) {
      throw new DomainError('LIMIT_EXCEEDED', `the send buffer is full (${this.#bytes} bytes): wait for drained()`);
    }
    if (this.#reader === undefined) {
      this.#messages.push(message);
      this.#bytes += message.length;
    } else this.#deliver({ done: false, value: message });
    return this.#hasRoom();
  }

  drained(): Promise<void> {
    if (this.#error !== undefined) return Promise.reject(this.#error);
    if (this.#hasRoom()) return Promise.resolve();
    this.#sender ??= Promise.withResolvers();
    return this.#sender.promise;
  }

  end(): void {
    this.#hasEnded = true;
    this.#deliver(done);
  }

  fail(error: DomainError): void {
    this.#error = error;
    this.#reader?.reject(error);
    this.#sender?.reject(error);
  }

  next(): Promise<IteratorResult<Uint8Array>> {
    if (this.#error !== undefined) return Promise.reject(this.#error);
    const value = this.#messages.shift();
    if (value === undefined) {
      if (this.#hasEnded) return Promise.resolve(done);
      this.#reader = Promise.withResolvers();
      return this.#reader.promise;
    }
    this.#bytes -= value.length;
    if (this.#hasRoom()) {
      this.#sender?.resolve();
      this.#sender = undefined;
    }
    return Promise.resolve({ done: false, value });
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  #hasRoom(): boolean {
    return 2 * this.#bytes < this.#bytesMax;
  }

  #deliver(result: IteratorResult<Uint8Array>): void {
    this.#reader?.resolve(result);
    this.#reader = undefined;
  }
}
