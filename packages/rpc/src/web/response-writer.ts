/**
 * Writes the frames of a response in order, and reports when each no longer takes memory. Small frames are buffered without waiting.
 * One that exceeds the buffer makes the writer busy until the kernel has it.
 *
 * It gives TLS one slice at a time. Node keeps a buffer as large as a connection's largest write until it closes, so one large
 * message for thousands of browsers would otherwise take that much memory for each, permanently.
 * Source: NodeBIO::set_allocate_tls_hint and FreeEmpty in Node's src/crypto/crypto_bio.{h,cc}.
 */
import { assert, type Clock } from '@fleetmq/shared';
import type { OnLeft } from '../call/push.ts';
import { joinPieces, messageLength, piecesOf, type RawMessage, releaserOf } from '../lane/frames.ts';
import { isTestedNode } from '../tested-node.ts';
import type { Exchange } from './exchange.ts';

/** What a stream may hold for a client that does not read, beyond the responses that its handler accounts for. */
const bufferBytes = 8 * 1024;
/** With its HTTP/2 and TLS headers, this fits in 32 KiB. */
const sliceBytes = 32_000;
/** Many streams may send one frame. */
const slicesByFrame = new WeakMap<readonly Uint8Array[], readonly Uint8Array[]>();

export class ResponseWriter {
  readonly #exchange: Exchange;
  readonly #clock: Clock;
  #readAtMs = Number.NEGATIVE_INFINITY;
  /** Set while the writer is busy. */
  #onSent: OnLeft | undefined;

  constructor(exchange: Exchange, clock: Clock) {
    this.#exchange = exchange;
    this.#clock = clock;
  }

  /** When a slice last left. */
  get readAtMs(): number {
    return this.#readAtMs;
  }

  get isBusy(): boolean {
    return this.#onSent !== undefined;
  }

  /** Returns true if the frame fits in the buffer. Otherwise the writer is busy until it calls `onSent`. */
  write(frame: RawMessage, onSent: OnLeft): boolean {
    assert(!this.isBusy, 'a response writer takes no frame while it is busy');
    const { output } = this.#exchange;
    const pieces = piecesOf(frame);
    if (output.writableLength + messageLength(frame) <= bufferBytes) {
      output.write(pieces.length === 1 && !('release' in frame) ? pieces[0] : joinPieces(frame));
      return true;
    }
    this.#onSent = onSent;
    // On other versions, Node must never see the sender's memory. See `writeFrame`.
    this.#writeLarge(isTestedNode ? frame : joinPieces(frame));
    return false;
  }

  /** Call this when the exchange has closed, because Node may never report the last write. */
  close(): void {
    this.#finish(false);
  }

  #writeLarge(frame: RawMessage): void {
    const { output, connection } = this.#exchange;
    const release = releaserOf(output, frame, connection);
    const onWritten = (error?: Error | null): void => {
      release?.(error);
      this.#finish(!error && !this.#exchange.isGone);
    };
    const pieces = piecesOf(frame);
    if (connection.encrypted) {
      this.#writeInTurn(slicesOf(pieces), 0, onWritten);
      return;
    }
    output.cork();
    for (const piece of pieces.slice(0, -1)) output.write(piece);
    output.write(pieces.at(-1), onWritten);
    output.uncork();
  }

  #writeInTurn(slices: readonly Uint8Array[], index: number, onWritten: (error?: Error | null) => void): void {
    this.#exchange.output.write(slices[index], (error) => {
      this.#readAtMs = this.#clock.monotonicMs();
      if (error || index + 1 === slices.length || this.#exchange.isGone) onWritten(error);
      else this.#writeInTurn(slices, index + 1, onWritten);
    });
  }

  #finish(wasSent: boolean): void {
    const onSent = this.#onSent;
    this.#onSent = undefined;
    onSent?.(wasSent);
  }
}

/** Only a slice that spans pieces is a copy. */
function slicesOf(pieces: readonly Uint8Array[]): readonly Uint8Array[] {
  const known = slicesByFrame.get(pieces);
  if (known !== undefined) return known;
  const groups: Uint8Array[][] = [];
  let room = 0;
  for (let rest of pieces) {
    while (rest.length > 0) {
      if (room === 0) groups.push([]);
      room ||= sliceBytes;
      const part = rest.subarray(0, room);
      groups.at(-1)?.push(part);
      room -= part.length;
      rest = rest.subarray(part.length);
    }
  }
  const slices = groups.map((group) => (group.length === 1 ? (group[0] as Uint8Array) : Buffer.concat(group)));
  slicesByFrame.set(pieces, slices);
  return slices;
}
