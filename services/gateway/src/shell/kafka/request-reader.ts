/**
 * Splits a connection's bytes into requests, within a memory limit for all connections. Memory is counted as bytes
 * arrive and never by a declared size, so a client that announces a large request and stalls costs nothing.
 */
import { sizeBytes } from '@fleetmq/kafka';
import { concatBytes, DomainError, viewOf, whenAborted } from '@fleetmq/shared';
import type { KafkaSocket } from '@fleetmq/shared/runtime';

/** A connection that holds less than this never waits, so heartbeats and fetches continue while producers do. */
const freeBytes = 64 * 1024;

export class RequestMemory {
  /** The bytes of requests that are still arriving, and of complete ones that have no response yet. */
  partialBytes = 0;
  completeBytes = 0;
  /** Partial requests could fill the memory and never complete, so one at a time may exceed the limit. */
  #exempt: RequestReader | undefined;
  readonly #bytesMax: number;
  readonly #waiters = new Set<() => void>();

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Whether the reader may read more. Between requests it is never exempt, because its client may stay idle. */
  admits(reader: RequestReader, isInRequest: boolean): boolean {
    if (this.completeBytes + this.partialBytes < this.#bytesMax) return true;
    if (this.completeBytes >= this.#bytesMax || !isInRequest) return false;
    this.#exempt ??= reader;
    return this.#exempt === reader;
  }

  /** The reader's request has arrived, or never will. */
  finish(reader: RequestReader): void {
    if (this.#exempt !== reader) return;
    this.#exempt = undefined;
    this.wake();
  }

  /** Resolves after the next call to `wake`, or when the signal aborts. */
  changed(signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        this.#waiters.delete(wake);
        stopListening();
        resolve();
      };
      const stopListening = whenAborted(signal, wake);
      this.#waiters.add(wake);
    });
  }

  wake(): void {
    for (const wake of this.#waiters) wake();
  }
}

export class RequestReader {
  readonly #socket: KafkaSocket;
  readonly #memory: RequestMemory;
  #chunks: Uint8Array[] = [];
  #bufferedBytes = 0;
  #completeBytes = 0;

  constructor(socket: KafkaSocket, memory: RequestMemory) {
    this.#socket = socket;
    this.#memory = memory;
  }

  /**
   * Returns the next request without its size, or undefined at the end of the connection. Its memory counts until
   * `release`. `onStart` is called once its size has arrived. Throws REQUEST_TOO_LARGE before it reads any more.
   */
  async next(
    limit: { readonly bytesMax: number; readonly name: string },
    onStart: () => void,
  ): Promise<Uint8Array | undefined> {
    if (this.#bufferedBytes < sizeBytes && !(await this.#fill(sizeBytes, false))) return undefined;
    const size = viewOf(this.#take(sizeBytes)).getUint32(0);
    if (size > limit.bytesMax) {
      throw new DomainError(
        'REQUEST_TOO_LARGE',
        `a request of ${size} bytes exceeds ${limit.name} (${limit.bytesMax})`,
      );
    }
    onStart();
    if (this.#bufferedBytes < size && !(await this.#fill(size, true))) return undefined;
    this.#completeBytes += size;
    this.#memory.completeBytes += size;
    return this.#take(size);
  }

  release(request: Uint8Array): void {
    this.#completeBytes -= request.length;
    this.#memory.completeBytes -= request.length;
    this.#memory.wake();
  }

  /** Releases everything. Call it once no request is in progress. */
  close(): void {
    this.#memory.partialBytes -= this.#bufferedBytes;
    this.#memory.completeBytes -= this.#completeBytes;
    this.#memory.wake();
  }

  /** Returns false if the connection ends first. */
  async #fill(bytes: number, isInRequest: boolean): Promise<boolean> {
    const memory = this.#memory;
    const { closed } = this.#socket;
    const isSmall = (): boolean => this.#completeBytes + bytes <= freeBytes;
    while (this.#bufferedBytes < bytes) {
      while (!isSmall() && !memory.admits(this, isInRequest) && !closed.aborted) await memory.changed(closed);
      const chunk = await this.#socket.read();
      if (chunk === undefined) break;
      this.#chunks.push(chunk);
      this.#bufferedBytes += chunk.length;
      memory.partialBytes += chunk.length;
    }
    memory.finish(this);
    return this.#bufferedBytes >= bytes;
  }

  #take(bytes: number): Uint8Array {
    const first = this.#chunks[0];
    const isInFirst = first !== undefined && first.length >= bytes;
    const source = isInFirst ? first : concatBytes(this.#chunks);
    const others = isInFirst ? this.#chunks.slice(1) : [];
    this.#chunks = source.length > bytes ? [source.subarray(bytes), ...others] : others;
    this.#bufferedBytes -= bytes;
    this.#memory.partialBytes -= bytes;
    return source.subarray(0, bytes);
  }
}
