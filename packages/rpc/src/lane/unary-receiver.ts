/** Receives the response of a unary call: exactly one message, then status OK. Anything else is a protocol error. */
import type { BufferPool, DomainError } from '@fleetmq/shared';
import { ForeignError } from '@fleetmq/shared';
import type { Receiver } from './client-call.ts';
import { FrameReader } from './frames.ts';
import { letGoOfChunk } from './received-memory.ts';

export class UnaryReceiver implements Receiver {
  readonly #reader: FrameReader;
  readonly #answer = Promise.withResolvers<Uint8Array>();
  #message: Uint8Array | undefined;

  /** `buffers` is the pool in which a large response is assembled. */
  constructor(readMaxBytes: number, buffers?: BufferPool) {
    this.#reader = new FrameReader(readMaxBytes, { buffers, letGo: letGoOfChunk });
    this.#answer.promise.catch(() => undefined); // Nothing awaits a call that fails before it is sent.
  }

  get answer(): Promise<Uint8Array> {
    return this.#answer.promise;
  }

  push(chunk: Uint8Array): void {
    this.#reader.push(chunk, (message) => {
      if (this.#message !== undefined) throw badAnswer('the server returned two messages for a unary call');
      this.#message = message;
    });
  }

  finish(): void {
    this.#reader.finish();
    if (this.#message === undefined) throw badAnswer('the server returned no message for a unary call');
    this.#answer.resolve(this.#message);
  }

  fail(error: DomainError): void {
    this.#answer.reject(error);
  }
}

/** UNIMPLEMENTED is gRPC's status for a wrong number of response messages (statuscodes.md). */
function badAnswer(text: string): DomainError {
  return new ForeignError('UNIMPLEMENTED', text, { outcomeUnknown: true });
}
