/** Collects the request of a call that has exactly one. */
import { DomainError } from '@fleetmq/shared';
import { FrameReader, type FrameReaderOptions } from './frames.ts';

/** Its methods throw DomainErrors. UNIMPLEMENTED is gRPC's status for a wrong number of messages (statuscodes.md). */
export class SingleRequest {
  readonly #reader: FrameReader;
  #message: Uint8Array | undefined;

  constructor(messageBytesMax: number, options?: FrameReaderOptions) {
    this.#reader = new FrameReader(messageBytesMax, options);
  }

  push(chunk: Uint8Array): void {
    this.#reader.push(chunk, (message) => {
      if (this.#message !== undefined)
        throw new DomainError('UNIMPLEMENTED', 'more than one request message in this call');
      this.#message = message;
    });
  }

  /** Returns the request. Call this when the client has ended its half of the stream. */
  finish(): Uint8Array {
    this.#reader.finish();
    const message = this.#message;
    if (message === undefined) throw new DomainError('UNIMPLEMENTED', 'no request message in this call');
    this.#message = undefined;
    return message;
  }
}

export function noRequestWithin(timeoutMs: number): DomainError {
  return new DomainError('TIMEOUT', `no request within ${timeoutMs} ms`);
}
