/**
 * Reads and writes gRPC frames: a flag byte, a four-byte length, then the message. A message within one chunk is returned as
 * a view of that chunk; any other is copied once.
 *
 * It never allocates on the strength of a length prefix: a prefix over the limit is rejected first, and memory is used only for
 * bytes that have arrived. Tiny chunks are coalesced, so that a slow sender does not cost an object per byte.
 * Invariants: 0 <= header bytes < 5 between chunks; held bytes < length of the message being read.
 * Source: https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md ("Length-Prefixed-Message").
 */

import type { Writable } from 'node:stream';
import { type BufferPool, DomainError, ordinaryBufferBytesMax, SharedResponse } from '@fleetmq/shared';
import { isTestedNode } from '../tested-node.ts';

/** One outgoing message, as a single buffer or consecutive pieces. The bytes must not change until the call ends. */
export type RawMessage = Uint8Array | readonly Uint8Array[] | OwnedMessage;

/** A message whose memory the sender wants to reuse. */
export interface OwnedMessage {
  readonly pieces: readonly Uint8Array[];
  /**
   * Called once, when the bytes have been sent or copied, or were discarded with a response that the client did not read.
   * It is never called while the bytes may still be in flight, or for a failed request, which the caller may retry.
   */
  readonly release: () => void;
  /** Receives the copy that a service of the same process gets instead of the message. See `Summarizer`. */
  readonly onCopied?: (copy: Uint8Array) => void;
}

const headerLength = 5;
/** Smaller chunks are coalesced into a block instead of being retained individually. */
const smallChunk = 1_024;
const blockLength = 8_192;
/** A message up to this size is copied into one buffer with its header, because one write is cheaper than two. */
export const joinedMax = 8_192;

const awaitingHeader = -1;

export interface FrameReaderOptions {
  /** The pool in which messages that span several chunks are assembled, if it has buffers of their size. */
  readonly buffers?: BufferPool | undefined;
  /** Called for each chunk that the reader has copied completely. Other chunks belong to the recipients of the messages. */
  readonly letGo?: ((chunk: Uint8Array) => void) | undefined;
  /** Collects the messages that are flagged as compressed. If absent, the call has no encoding, and they are rejected. */
  readonly compressed?: WeakSet<Uint8Array> | undefined;
  /** Called at the start of each message of over 4 MiB. */
  readonly onLarge?: ((bytes: number) => void) | undefined;
}

/** Splits chunks into messages. It throws DomainErrors, and must not be used again after one. */
export class FrameReader {
  readonly #messageBytesMax: number;
  readonly #buffers: BufferPool | undefined;
  readonly #letGo: ((chunk: Uint8Array) => void) | undefined;
  readonly #compressed: WeakSet<Uint8Array> | undefined;
  readonly #onLarge: FrameReaderOptions['onLarge'];
  #isCompressed = false;
  #length = awaitingHeader;
  #headerBytes = 0;
  /** Allocated only if a header spans chunks. */
  #header: Uint8Array | undefined;
  #held: Uint8Array[] = [];
  /** Chunks that are no longer needed once the held pieces have been copied. */
  #heldChunks: Uint8Array[] = [];
  #heldBytes = 0;
  #block: Uint8Array | undefined;
  #blockStart = 0;
  #blockEnd = 0;

  constructor(messageBytesMax: number, { buffers, letGo, compressed, onLarge }: FrameReaderOptions = {}) {
    this.#messageBytesMax = messageBytesMax;
    this.#buffers = buffers;
    this.#letGo = letGo;
    this.#compressed = compressed;
    this.#onLarge = onLarge;
  }

  /** Reads the next chunk, and passes each message that it completes to `deliver`, in order. Retains views of `chunk`. */
  push(chunk: Uint8Array, deliver: (message: Uint8Array) => void): void {
    let at = 0;
    let isDelivered = false;
    let isHeld = false;
    while (at < chunk.length) {
      if (this.#length === awaitingHeader) {
        at = this.#readHeader(chunk, at);
        if (this.#length === awaitingHeader) break;
      }
      const missing = this.#length - this.#heldBytes;
      if (chunk.length - at < missing) {
        if (at < chunk.length) isHeld = this.#hold(chunk.subarray(at));
        break;
      }
      const piece = chunk.subarray(at, at + missing);
      at += missing;
      if (this.#heldBytes === 0) isDelivered = true;
      const message = this.#heldBytes === 0 ? piece : this.#join(piece);
      this.#length = awaitingHeader;
      this.#headerBytes = 0;
      if (this.#isCompressed) this.#mark(message);
      deliver(message);
    }
    if (isDelivered) return;
    if (isHeld) this.#heldChunks.push(chunk);
    else this.#letGo?.(chunk);
  }

  /** Call this at the end of the stream. Throws INVALID_REQUEST if the last frame is truncated. */
  finish(): void {
    if (this.#length === awaitingHeader && this.#headerBytes === 0) return;
    const got = this.#length === awaitingHeader ? this.#headerBytes : headerLength + this.#heldBytes;
    throw new DomainError('INVALID_REQUEST', `the stream ends ${got} bytes into a gRPC frame`);
  }

  #readHeader(chunk: Uint8Array, start: number): number {
    if (this.#headerBytes === 0 && chunk.length - start >= headerLength) {
      this.#length = this.#lengthOf(chunk, start);
      return start + headerLength;
    }
    let at = start;
    this.#header ??= new Uint8Array(headerLength);
    while (this.#headerBytes < headerLength && at < chunk.length) {
      this.#header[this.#headerBytes++] = chunk[at++] as number;
    }
    if (this.#headerBytes === headerLength) this.#length = this.#lengthOf(this.#header, 0);
    return at;
  }

  /** Returns the message length from the complete header at `at`. Throws if its flag or length is not allowed. */
  #lengthOf(bytes: Uint8Array, at: number): number {
    const flag = bytes[at];
    const length =
      (bytes[at + 1] as number) * 0x1_00_00_00 +
      ((bytes[at + 2] as number) << 16) +
      ((bytes[at + 3] as number) << 8) +
      (bytes[at + 4] as number);
    if (flag !== 0) this.#takeFlag(flag);
    if (length > this.#messageBytesMax) {
      throw new DomainError(
        'REQUEST_TOO_LARGE',
        `a message of ${length} bytes is over the limit of ${this.#messageBytesMax} bytes; see limits.message-bytes on a gateway`,
      );
    }
    if (length > ordinaryBufferBytesMax) this.#onLarge?.(length);
    return length;
  }

  #takeFlag(flag: number | undefined): void {
    if (flag !== 1) {
      throw new DomainError('INVALID_REQUEST', `a gRPC frame starts with flag ${flag}, not with 0 or 1`);
    }
    // Neither side declared an encoding, so gRPC requires INTERNAL (compression.md, "ill-constructed message").
    if (this.#compressed === undefined) {
      throw new DomainError('UNKNOWN_ERROR', 'a message is marked as compressed, without an encoding');
    }
    this.#isCompressed = true;
  }

  #mark(message: Uint8Array): void {
    this.#compressed?.add(message);
    this.#isCompressed = false;
  }

  /** Returns true if the piece was retained, and false if it was copied. */
  #hold(piece: Uint8Array): boolean {
    this.#heldBytes += piece.length;
    if (piece.length >= smallChunk) {
      this.#closeBlock();
      this.#held.push(piece);
      return true;
    }
    if (this.#block === undefined || this.#blockEnd + piece.length > this.#block.length) {
      this.#closeBlock();
      this.#block = new Uint8Array(blockLength);
      this.#blockStart = 0;
      this.#blockEnd = 0;
    }
    this.#block.set(piece, this.#blockEnd);
    this.#blockEnd += piece.length;
    return false;
  }

  #closeBlock(): void {
    if (this.#block === undefined || this.#blockEnd === this.#blockStart) return;
    this.#held.push(this.#block.subarray(this.#blockStart, this.#blockEnd));
    this.#blockStart = this.#blockEnd;
  }

  #join(last: Uint8Array): Uint8Array {
    this.#closeBlock();
    // This avoids Node's pool, because the message may be long-lived and must not share its buffer.
    const message = this.#buffers?.take(this.#length)?.bytes ?? Buffer.allocUnsafeSlow(this.#length);
    let at = 0;
    for (const piece of this.#held) {
      message.set(piece, at);
      at += piece.length;
    }
    message.set(last, at);
    if (this.#letGo !== undefined) for (const chunk of this.#heldChunks) this.#letGo(chunk);
    this.#held = [];
    this.#heldChunks = [];
    this.#heldBytes = 0;
    this.#block = undefined;
    return message;
  }
}

/** Returns a message's pieces. */
export function piecesOf(message: RawMessage): readonly Uint8Array[] {
  if (message instanceof Uint8Array) return [message];
  return 'pieces' in message ? message.pieces : message;
}

/** Returns a message's length in bytes. */
export function messageLength(message: RawMessage): number {
  if (message instanceof Uint8Array) return message.length;
  let length = 0;
  for (const piece of piecesOf(message)) length += piece.length;
  return length;
}

/** Like `messageLength`, but only about right if that would have to encode the message. */
export function sizeOf(message: RawMessage): number {
  return message instanceof SharedResponse ? message.size : messageLength(message);
}

/** Returns the buffers that a message keeps in memory, without encoding it. */
export function buffersOf(message: RawMessage): readonly Uint8Array[] {
  return message instanceof SharedResponse ? message.sources : piecesOf(message);
}

/** Call this for a message that will never be sent. */
export function discardMessage(message: RawMessage): void {
  if ('release' in message) message.release();
}

/** Returns a message as one buffer, which is the sender's own if possible. An owned message is copied and released. */
export function joinPieces(message: RawMessage): Uint8Array {
  if (message instanceof Uint8Array) return message;
  const joined = Buffer.concat(piecesOf(message));
  if ('release' in message) message.release();
  return joined;
}

export function copyPieces(message: RawMessage, target: Uint8Array, position: number): void {
  let at = position;
  for (const piece of piecesOf(message)) {
    target.set(piece, at);
    at += piece.length;
  }
}

function writeHeader(target: Uint8Array, length: number): void {
  target[0] = 0;
  target[1] = length >>> 24;
  target[2] = (length >>> 16) & 0xff;
  target[3] = (length >>> 8) & 0xff;
  target[4] = length & 0xff;
}

function joinedFrame(message: RawMessage, length: number): Buffer {
  const frame = Buffer.allocUnsafe(headerLength + length);
  writeHeader(frame, length);
  copyPieces(message, frame, headerLength);
  if ('release' in message) message.release();
  return frame;
}

/** Writes one request as a frame, without copying a large one on a tested Node. Returns false if the writer should wait for `drain`. */
export function writeFrame(stream: Writable, message: RawMessage, length: number = messageLength(message)): boolean {
  if (length <= joinedMax) return stream.write(joinedFrame(message, length));
  // A request is released only once it has been sent, because a failed one may be retried.
  const onWritten = (error?: Error | null): void => {
    if (!error && !stream.destroyed && 'release' in message) message.release();
  };
  // On other versions, Node must never see the sender's memory, which it may keep reading.
  const pieces = isTestedNode ? piecesOf(frameOf(message)) : [joinedFrame(piecesOf(message), length)];
  return writePieces(stream, pieces, onWritten);
}

/** Gives the stream all pieces in one write. */
export function writePieces(
  stream: Pick<Writable, 'cork' | 'uncork' | 'write'>,
  pieces: readonly Uint8Array[],
  onWritten: (error?: Error | null) => void,
): boolean {
  stream.cork();
  for (let index = 0; index < pieces.length - 1; index++) stream.write(pieces[index]);
  const hasCapacity = stream.write(pieces.at(-1), onWritten);
  stream.uncork();
  return hasCapacity;
}

/** Divides consecutive pieces into slices of `sliceBytes`, without copying them. */
export function* slicesOf(pieces: readonly Uint8Array[], sliceBytes: number): Generator<Uint8Array[], void> {
  let slice: Uint8Array[] = [];
  let freeBytes = sliceBytes;
  for (let rest of pieces) {
    while (rest.length > freeBytes) {
      if (freeBytes > 0) slice.push(rest.subarray(0, freeBytes));
      yield slice;
      rest = rest.subarray(freeBytes);
      slice = [];
      freeBytes = sliceBytes;
    }
    slice.push(rest);
    freeBytes -= rest.length;
  }
  yield slice;
}

/** Returns a message with its header, without copying a large one. */
export function frameOf(message: RawMessage): RawMessage {
  const length = messageLength(message);
  if (length <= joinedMax) return joinedFrame(message, length);
  const header = Buffer.allocUnsafe(headerLength);
  writeHeader(header, length);
  const pieces = [header, ...piecesOf(message)];
  return 'release' in message ? { pieces, release: () => message.release() } : pieces;
}

/** Writes the only or last request and ends the stream. */
export function endWithFrame(stream: Writable, message: RawMessage, length: number = messageLength(message)): void {
  if (length <= joinedMax) {
    stream.end(joinedFrame(message, length));
    return;
  }
  writeFrame(stream, message, length);
  stream.end();
}
