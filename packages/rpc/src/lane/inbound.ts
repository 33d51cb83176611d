/**
 * The incoming half of a streaming call, on either side: the messages of an HTTP/2 stream as an async iterator with a limited
 * buffer. While more than `bufferBytesMax` is buffered, the stream is paused and HTTP/2 flow control stops the peer; it resumes
 * when half has been consumed. At most one stream window is in memory in addition.
 *
 * States: open -> finished (queue, then done) or failed (queue, then the error) or dropped (queue discarded).
 * It supports one consumer with one pending `next()`, and never rejects a promise that is not awaited.
 */
import type { Http2Stream } from 'node:http2';
import { assert, type BufferPool, DomainError, Ring } from '@fleetmq/shared';
import { afterPoll } from './after-poll.ts';
import { FrameReader } from './frames.ts';
import { letGoOfChunk } from './received-memory.ts';

export interface InboundOptions {
  /** The maximum message size, in bytes. A larger length prefix fails the call before anything is allocated. */
  readonly messageBytesMax: number;
  /**
   * The stream is paused above this many buffered bytes, where each message counts as 64 bytes more than its length. With
   * 0, the stream flows only while the consumer awaits a message, so an idle consumer holds one stream window and no
   * messages.
   */
  readonly bufferBytesMax: number;
  /** The pool in which large messages are assembled. By default, each gets a new buffer. */
  readonly buffers?: BufferPool | undefined;
  /** See `FrameReaderOptions`. */
  readonly compressed?: WeakSet<Uint8Array> | undefined;
  /** Called at the start of a large message. The stream is paused until the promise resolves. */
  readonly reserve?: ((bytes: number) => Promise<void> | undefined) | undefined;
  /**
   * Wakes a waiting consumer only once the event loop has read all its sockets. The messages of many connections then pass
   * through each layer together, which takes less CPU time than handling each between two system calls.
   */
  readonly wakesAfterPoll?: boolean;
}

const messageOverhead = 64;
/** The queue may exceed its limit by one 64 KiB chunk, which holds at most this many frames. */
const framesPerChunkMax = 16_384;

const done: IteratorResult<Uint8Array> = { done: true, value: undefined };

interface Waiter {
  resolve(result: IteratorResult<Uint8Array> | Promise<IteratorResult<Uint8Array>>): void;
  reject(error: unknown): void;
}

export class Inbound implements AsyncIterableIterator<Uint8Array> {
  #stream: Http2Stream | undefined;
  readonly #reader: FrameReader;
  readonly #bufferBytesMax: number;
  readonly #wakesAfterPoll: boolean;
  readonly #queue: Ring<Uint8Array>;
  readonly #deliver = (message: Uint8Array): void => this.#accept(message);
  #bytes = 0;
  #paused = false;
  #awaitsMemory = false;
  #over = false;
  #isDropped = false;
  #error: DomainError | undefined;
  #waiter: Waiter | undefined;
  #onReturn: (() => void) | undefined;

  constructor(options: InboundOptions) {
    const { messageBytesMax, buffers, compressed, reserve } = options;
    const onLarge = reserve && ((bytes: number): void => void this.#pauseUntil(reserve(bytes)));
    this.#reader = new FrameReader(messageBytesMax, { buffers, letGo: letGoOfChunk, compressed, onLarge });
    this.#bufferBytesMax = options.bufferBytesMax;
    this.#wakesAfterPoll = options.wakesAfterPoll ?? false;
    this.#queue = new Ring(Math.ceil(options.bufferBytesMax / messageOverhead) + framesPerChunkMax);
  }

  /** Sets the stream to pause while the buffer is full. Its owner passes the chunks to `push`. */
  attach(stream: Http2Stream): void {
    this.#stream = stream;
  }

  /** Called once, when the consumer leaves its loop before the end. */
  set onReturn(callback: () => void) {
    this.#onReturn = callback;
  }

  /** Reads a chunk of the stream. Throws a DomainError for invalid gRPC, with which the owner fails the call. */
  push(chunk: Uint8Array): void {
    if (this.#over) return;
    this.#reader.push(chunk, this.#deliver);
    const isEnough = this.#bytes > this.#bufferBytesMax || (this.#bufferBytesMax === 0 && this.#waiter === undefined);
    if (isEnough && !this.#paused) {
      this.#paused = true;
      this.#stream?.pause();
    }
  }

  /** Call this when the peer has ended its half of the stream. Throws INVALID_REQUEST if the last frame is truncated. */
  finish(): void {
    if (this.#over) return;
    this.#reader.finish();
    this.#over = true;
    this.#settle();
  }

  /** Queued messages are still delivered, and then `next()` rejects with this error. */
  fail(error: DomainError): void {
    if (this.#over) return;
    this.#over = true;
    this.#error = error;
    this.#settle();
  }

  /** Discards the queued messages. The consumer gets the error if there is one, and otherwise the end of the stream. */
  drop(error?: DomainError): void {
    while (this.#queue.shift() !== undefined);
    this.#bytes = 0;
    this.#isDropped = true;
    this.#over = true;
    this.#error ??= error;
    this.#settle();
  }

  next(): Promise<IteratorResult<Uint8Array>> {
    const message = this.#queue.shift();
    if (message !== undefined) {
      this.#consumed(message);
      return Promise.resolve({ done: false, value: message });
    }
    if (this.#over) return this.#ending();
    assert(this.#waiter === undefined, 'a message stream has one consumer with one next() at a time');
    this.#resume();
    return new Promise((resolve, reject) => {
      this.#waiter = { resolve, reject };
    });
  }

  return(): Promise<IteratorResult<Uint8Array>> {
    const wasOver = this.#over;
    this.#error = undefined;
    this.drop();
    if (!wasOver) this.#onReturn?.();
    return Promise.resolve(done);
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** The error is thrown only once. After that the iterator is done, like a finished generator. */
  #ending(): Promise<IteratorResult<Uint8Array>> {
    const error = this.#error;
    if (error === undefined) return Promise.resolve(done);
    this.#error = undefined;
    return Promise.reject(error);
  }

  #accept(message: Uint8Array): void {
    const waiter = this.#waiter;
    if (waiter !== undefined) {
      this.#waiter = undefined;
      const wake = (): void => waiter.resolve(this.#isDropped ? this.#ending() : { done: false, value: message });
      if (this.#wakesAfterPoll) afterPoll(wake);
      else wake();
      return;
    }
    if (!this.#queue.push(message)) throw new DomainError('LIMIT_EXCEEDED', 'too many unread messages');
    this.#bytes += message.length + messageOverhead;
  }

  #consumed(message: Uint8Array): void {
    this.#bytes -= message.length + messageOverhead;
    if (this.#bufferBytesMax > 0 && this.#bytes <= this.#bufferBytesMax / 2) this.#resume();
  }

  #resume(): void {
    if (!this.#paused) return;
    this.#paused = false;
    this.#flowIfFree();
  }

  async #pauseUntil(reserving: Promise<void> | undefined): Promise<void> {
    if (reserving === undefined) return;
    this.#awaitsMemory = true;
    this.#stream?.pause();
    await reserving;
    this.#awaitsMemory = false;
    this.#flowIfFree();
  }

  #flowIfFree(): void {
    if (!this.#paused && !this.#awaitsMemory && this.#stream?.destroyed === false) this.#stream.resume();
  }

  #settle(): void {
    const waiter = this.#waiter;
    if (waiter === undefined) return;
    this.#waiter = undefined;
    const error = this.#error;
    this.#error = undefined;
    if (error === undefined) waiter.resolve(done);
    else waiter.reject(error);
  }
}
