/**
 * Decompresses request messages sent with `grpc-encoding: gzip`. A few kilobytes can expand to the maximum message size, so
 * each is decompressed on libuv's thread pool, within that size limit, and only when its handler is about to read it.
 *
 * A process decompresses two at a time, in order, because disk I/O needs the other threads. If more than `waitingMax` are
 * queued, a call fails with LIMIT_EXCEEDED. Source: https://github.com/grpc/grpc/blob/master/doc/compression.md.
 */

import { promisify } from 'node:util';
import * as zlib from 'node:zlib';
import { DomainError, LimitExceeded, Ring } from '@fleetmq/shared';
import { errnoOf } from '@fleetmq/shared/node';

const gunzip = promisify(zlib.gunzip);

const runningMax = 2;
const waitingMax = 1_024;
let running = 0;
const waiting = new Ring<() => void>(waitingMax);

/** Decompresses the messages of one call, which may mix compressed and uncompressed ones. */
export class GzipMessages {
  /** The messages that the frame reader found flagged as compressed. */
  readonly marked = new WeakSet<Uint8Array>();
  readonly #messageBytesMax: number;

  constructor(messageBytesMax: number) {
    this.#messageBytesMax = messageBytesMax;
  }

  /** Resolves with the original message. Rejects with the errors of `inflateMessage`. */
  async open(message: Uint8Array): Promise<Uint8Array> {
    return this.marked.has(message) ? await inflateMessage(message, this.#messageBytesMax) : message;
  }

  /** Decompresses each message on demand. */
  openAll(messages: AsyncIterableIterator<Uint8Array>): AsyncIterableIterator<Uint8Array> {
    return {
      next: async () => {
        const next = await messages.next();
        return next.done === true ? next : { done: false, value: await this.open(next.value) };
      },
      // A generator's `return` would wait for a pending `next`.
      return: async () => (await messages.return?.()) ?? { done: true, value: undefined },
      [Symbol.asyncIterator]() {
        return this;
      },
    };
  }
}

/**
 * Returns the decompressor for a `grpc-encoding`, or undefined if messages are not compressed. Throws UNIMPLEMENTED for an
 * unsupported encoding.
 */
export function gzipMessagesOf(
  encoding: string | string[] | undefined,
  messageBytesMax: number,
): GzipMessages | undefined {
  if (encoding === undefined || encoding === 'identity') return undefined;
  if (encoding === 'gzip') return new GzipMessages(messageBytesMax);
  throw new DomainError('UNIMPLEMENTED', `grpc-encoding "${encoding}" is not supported: use gzip or no compression`);
}

/**
 * Rejects with REQUEST_TOO_LARGE as soon as the output exceeds `messageBytesMax`, with INVALID_REQUEST if the input is
 * truncated or not gzip, and with LIMIT_EXCEEDED if the queue is full. An empty message stays empty.
 */
export async function inflateMessage(message: Uint8Array, messageBytesMax: number): Promise<Uint8Array<ArrayBuffer>> {
  if (message.length === 0) return new Uint8Array();
  await takeTurn();
  try {
    return await gunzip(message, { maxOutputLength: messageBytesMax });
  } catch (error) {
    throw errorOfZlib(error, messageBytesMax);
  } finally {
    const next = waiting.shift();
    if (next === undefined) running--;
    else next();
  }
}

async function takeTurn(): Promise<void> {
  if (running < runningMax) {
    running++;
    return;
  }
  const turn = Promise.withResolvers<void>();
  if (!waiting.push(turn.resolve)) {
    const text = `${waiting.size} messages are queued for decompression: retry, or send uncompressed messages`;
    throw new LimitExceeded(text, { retryAfterMs: 100 });
  }
  await turn.promise;
}

function errorOfZlib(error: unknown, messageBytesMax: number): DomainError {
  if (errnoOf(error) === 'ERR_BUFFER_TOO_LARGE') {
    const text = `a decompressed message exceeds the limit of ${messageBytesMax} bytes`;
    return new DomainError('REQUEST_TOO_LARGE', text, { cause: error });
  }
  return new DomainError('INVALID_REQUEST', 'a message that is marked as gzip cannot be decompressed', {
    cause: error,
  });
}
