/**
 * Lets a gateway and a broker in one process parse a message once between them. They still exchange encoded messages. A sender
 * that knows what its message says adds a summary, and a transport without a socket tells it which copy the receiver gets.
 *
 * Invariants: a summary equals what parsing the message would return, so no receiver depends on having one. It holds positions
 * instead of views, so that it is valid for any copy and keeps no message alive.
 */
import type { WireReader } from '../protobuf/bytes.ts';
import { readMessage } from '../protobuf/fields.ts';

/** The positions of a part of a message. */
export interface Span {
  readonly start: number;
  readonly end: number;
}

/** An `OwnedMessage` of `@fleetmq/rpc`. */
export interface SummarizedMessage {
  readonly pieces: readonly Uint8Array[];
  readonly release: () => void;
  readonly onCopied: (copy: Uint8Array) => void;
}

const keep = (): void => undefined;

export class Summarizer<Summary> {
  readonly #parse: (message: Uint8Array) => Summary;
  readonly #known = new WeakMap<Uint8Array, Summary>();

  constructor(parse: (message: Uint8Array) => Summary) {
    this.#parse = parse;
  }

  /** Returns the sender's summary, or else parses the message and throws the parser's errors. */
  read(message: Uint8Array): Summary {
    return this.#known.get(message) ?? this.#parse(message);
  }

  attach(summary: Summary, pieces: readonly Uint8Array[], release: () => void = keep): SummarizedMessage {
    return { pieces, release, onCopied: (copy) => void this.#known.set(copy, summary) };
  }
}

export function viewAt(message: Uint8Array, { start, end }: Span): Uint8Array {
  return message.subarray(start, end);
}

/** Reads the position of a bytes or message field's content. */
export function readSpan(reader: WireReader, name: string): Span {
  const { position, end } = readMessage(reader, name);
  return { start: position, end };
}
