/**
 * Writes the frames of one call, for every transport and encoding. Small frames are buffered without waiting. A larger one counts
 * against the budget as it is encoded, and makes the writer busy until the kernel has its last byte.
 *
 * Node reports only that a whole write is complete, so a frame is written in slices, one at a time. Each shows that the client is
 * reading, and Node never has more than one slice of a stream, which keeps its own limit on a connection's memory out of reach.
 */
import {
  afterRunning,
  assert,
  type Claim,
  type DomainError,
  LimitExceeded,
  Pacer,
  runningMs,
  type Timer,
} from '@fleetmq/shared';
import { afterAccepting, nodeClock } from '@fleetmq/shared/node';
import { type Call, cancelledByClient } from '../call/call.ts';
import type { CallEnvironment } from '../call/environment.ts';
import type { OnLeft } from '../call/push.ts';
import type { RawContext } from '../call/routes.ts';
import {
  discardMessage,
  joinPieces,
  messageLength,
  piecesOf,
  type RawMessage,
  slicesOf,
  writePieces,
} from '../lane/frames.ts';
import { isTestedNode } from '../tested-node.ts';
import { hasSentAll } from './connection.ts';
import type { Outlet } from './outlet.ts';

export interface WriterOptions {
  /** What the call may buffer for a client that does not read, without counting it. */
  readonly bufferBytes: number;
  /**
   * Whether TLS gets only the smallest slices. Node keeps a buffer as large as a connection's largest write until it closes, so one
   * large message for thousands of browsers would otherwise take that much memory for each, permanently.
   * Source: NodeBIO::set_allocate_tls_hint and FreeEmpty in Node's src/crypto/crypto_bio.{h,cc}.
   */
  readonly sparesTls?: boolean;
  /** Converts the bytes of each write. */
  readonly convert?: ((bytes: Uint8Array) => Uint8Array) | undefined;
}

/** A response of this size costs less than its call does. */
export const uncountedBytesMax: number = 8 * 1024;
/** For the protocols that browsers use. */
export const webWriting: WriterOptions = { bufferBytes: uncountedBytesMax, sparesTls: true };
/** With its HTTP/2 and TLS headers, this fits in 32 KiB. Its base64 needs no padding. */
const sliceBytesMin = 31_998;
/**
 * Paces the frames that have several slices. The kernel takes megabytes from each connection without blocking, so a large response
 * for each of a thousand callers would otherwise be written in one turn of the event loop, which then lasts for seconds.
 */
const pacer = new Pacer(nodeClock, afterAccepting);

/** The frame that a busy writer is sending. */
interface Sending {
  readonly frame: RawMessage;
  readonly claim: Claim | undefined;
  readonly onLeft: OnLeft | undefined;
  readonly stall: Timer;
  readonly slices: Iterator<Uint8Array[], void>;
  readonly leaveRounds: (() => void) | undefined;
  readonly isLast: boolean;
  readonly isPaced: boolean;
  leftBytes: number;
}

export class ResponseWriter {
  readonly #call: Call;
  readonly #environment: CallEnvironment;
  readonly #outlet: Outlet;
  readonly #options: WriterOptions;
  #sending: Sending | undefined;
  #whenIdle: (() => void) | undefined;

  constructor(call: Call, environment: CallEnvironment, outlet: Outlet, options: WriterOptions) {
    this.#call = call;
    this.#environment = environment;
    this.#outlet = outlet;
    this.#options = options;
  }

  get isBusy(): boolean {
    return this.#sending !== undefined;
  }

  /** Call this just before writing a frame, and before the headers, so that a refusal can still have a status. See `holdResponse`. */
  admit(frame: RawMessage, reserved: Claim | undefined): Claim | undefined {
    if (!this.#fitsInBuffer(frame)) return holdResponse(frame, reserved, this.#call, this.#environment);
    reserved?.release(true);
    return undefined;
  }

  /** Returns true if the frame fits in the buffer. Otherwise the writer is busy until it calls `onLeft`. */
  write(frame: RawMessage, claim: Claim | undefined, onLeft?: OnLeft): boolean {
    if (this.#outlet.isGone || claim !== undefined || !this.#fitsInBuffer(frame)) {
      this.#start(frame, claim, onLeft, false);
      return false;
    }
    const pieces = piecesOf(frame);
    const bytes = pieces.length === 1 && !('release' in frame) ? (pieces[0] as Uint8Array) : joinPieces(frame);
    this.#outlet.output.write(this.#options.convert?.(bytes) ?? bytes);
    return true;
  }

  /** Writes the call's only frame, and ends the response. */
  end(frame: RawMessage, claim: Claim | undefined): void {
    this.#start(frame, claim, undefined, true);
  }

  /** Runs `action` at once, or after the current frame. It replaces an earlier action, and never runs once the writer has closed. */
  whenIdle(action: () => void): void {
    if (this.isBusy) this.#whenIdle = action;
    else action();
  }

  /** Call this when the outlet has closed, because Node may never report the last write. */
  close(): void {
    this.#whenIdle = undefined;
    this.#finish(false);
  }

  #fitsInBuffer(frame: RawMessage): boolean {
    return this.#outlet.output.writableLength + messageLength(frame) <= this.#options.bufferBytes;
  }

  #start(frame: RawMessage, claim: Claim | undefined, onLeft: OnLeft | undefined, isLast: boolean): void {
    assert(!this.isBusy, 'a response writer takes no frame while it is busy');
    if (this.#outlet.isGone) {
      discardMessage(frame);
      claim?.release(false);
      onLeft?.(false);
      return;
    }
    const call = this.#call;
    const { stallMs } = this.#environment.limits;
    const stall = afterSilence(call, this.#environment, stallMs, () => call.giveUp?.(notRead(stallMs)));
    const sliceBytes = this.#sliceBytes();
    const slices = slicesOf(piecesOf(frame), sliceBytes);
    const leaveRounds = this.#outlet.rounds?.join();
    const leftBytes = messageLength(frame);
    const isPaced = leftBytes > sliceBytes;
    this.#sending = { frame, claim, onLeft, stall, slices, leaveRounds, isLast, isPaced, leftBytes };
    this.#scheduleSlice(this.#sending);
  }

  /** A client reports what it has read after about half of its window, so smaller slices would show nothing more. */
  #sliceBytes(): number {
    const { sliceBytes } = this.#environment.limits;
    const { connection, windowBytes } = this.#outlet;
    const { sparesTls, convert } = this.#options;
    if (sliceBytes === Number.POSITIVE_INFINITY) return sliceBytes;
    if (convert !== undefined || (sparesTls === true && connection.encrypted)) return sliceBytesMin;
    return Math.max(sliceBytesMin, Math.min(sliceBytes, Math.floor(windowBytes / 2)));
  }

  #scheduleSlice(sending: Sending): void {
    const { rounds } = this.#outlet;
    const write = (): void => this.#writeSlice(sending);
    const start = sending.isPaced ? (): void => pacer.run(write) : write;
    if (rounds === undefined) start();
    else rounds.schedule(start);
  }

  #writeSlice(sending: Sending): void {
    const { output, isGone } = this.#outlet;
    if (isGone || sending !== this.#sending) {
      this.#onWritten(sending, cancelledByClient);
      return;
    }
    const { convert } = this.#options;
    const slice = sending.slices.next().value as Uint8Array[];
    sending.leftBytes -= messageLength(slice);
    // On other versions, Node must never see the sender's memory, which it may keep reading.
    const copy = convert === undefined && isTestedNode ? undefined : Buffer.concat(slice);
    const pieces = copy === undefined ? slice : [convert?.(copy) ?? copy];
    writePieces(output, pieces, (error) => this.#onWritten(sending, error));
    if (sending.isLast && sending.leftBytes === 0) output.end();
  }

  /**
   * If the outlet has closed, the socket may still read the frame's memory. That is then released only if the socket has nothing left to
   * write, and is otherwise left to the garbage collector. Node may report such a close with an error or without one, and may call back
   * before HTTP/2 has dropped its queue.
   * Source: Http2Stream::Destroy, Http2Session::OnSendData and SendPendingData in Node's src/node_http2.cc, and
   * Http2Stream._destroy in lib/internal/http2/core.js.
   */
  #onWritten(sending: Sending, error: Error | null | undefined): void {
    const { output, connection, isGone } = this.#outlet;
    const isCurrent = sending === this.#sending;
    if (error || output.destroyed || !isCurrent || (isGone && sending.leftBytes > 0)) {
      setImmediate(() => (!isTestedNode || hasSentAll(connection)) && discardMessage(sending.frame));
      if (isCurrent) this.#finish(false);
      return;
    }
    this.#call.readAtMs = runningMs(this.#environment.clock);
    if (sending.leftBytes > 0) {
      this.#scheduleSlice(sending);
      return;
    }
    discardMessage(sending.frame);
    this.#finish(true);
  }

  #finish(wasSent: boolean): void {
    const [sending, next] = [this.#sending, this.#whenIdle];
    this.#sending = undefined;
    this.#whenIdle = undefined;
    sending?.stall.cancel();
    sending?.leaveRounds?.();
    sending?.claim?.release(wasSent);
    next?.();
    sending?.onLeft?.(wasSent);
  }
}

/**
 * Counts an encoded response, in place of what its handler has reserved. Returns undefined if it need not count. If nothing was
 * reserved and the budget is full, it discards the response and throws LIMIT_EXCEEDED. For a response that is not encoded yet,
 * `buffers` are what it keeps in memory.
 */
export function holdResponse(
  response: RawMessage,
  reserved: Claim | undefined,
  call: RawContext,
  { claimFor }: Pick<CallEnvironment, 'claimFor'>,
  buffers?: readonly Uint8Array[],
): Claim | undefined {
  const claim = reserved ?? (messageLength(response) > uncountedBytesMax ? claimFor?.(call) : undefined);
  claim?.watch(call);
  if (claim === undefined || claim.hold(buffers ?? piecesOf(response))) return claim;
  discardMessage(response);
  throw budgetFull();
}

/** The call may have changed something before its response was refused. */
export function budgetFull(): DomainError {
  return new LimitExceeded('the response buffer is full of unread responses (see limits.answer-bytes)', {
    setting: 'limits.answer-bytes',
    retryAfterMs: 100,
    outcomeUnknown: true,
  });
}

/** Calls back once the client has taken no slice for `limitMs` of running time, counted from now at the earliest. */
export function afterSilence(
  call: Pick<Call, 'readAtMs'>,
  environment: CallEnvironment,
  limitMs: number,
  onSilence: () => void,
): Timer {
  const check = (): void => {
    const leftMs = (call.readAtMs ?? Number.NEGATIVE_INFINITY) + limitMs - runningMs(environment.clock);
    if (leftMs >= 1) timer = afterRunning(environment, leftMs, check);
    else onSilence();
  };
  let timer = afterRunning(environment, limitMs, check);
  return { cancel: () => timer.cancel() };
}

function notRead(stallMs: number): DomainError {
  return new LimitExceeded(`the client read nothing for ${stallMs} ms`, {
    setting: 'limits.stall-ms',
    remedy: 'find the client that has stopped reading',
  });
}
