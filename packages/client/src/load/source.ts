/** Reads the kinds of input that `client.load()` accepts as pieces of bytes. */
import { DomainError, isWellFormed } from '@fleetmq/shared';
import { show } from '../options/check-options.ts';

/** The part of `ReadableStream` that every browser has. Safari cannot iterate one. */
interface WebStream {
  getReader(): { read(): Promise<{ done: boolean; value?: unknown }>; cancel(): Promise<void> };
}

/**
 * A `File` or `Blob`, a web or Node stream, any iterable of bytes or strings, or a `Uint8Array`. A function that opens
 * the same input on each call, such as `() => createReadStream(path)`, lets a CSV load check all of it before storing
 * any.
 */
export type LoadSource = OpenSource | (() => OpenSource);

type OpenSource =
  | { readonly size: number; stream(): WebStream }
  | WebStream
  | AsyncIterable<Uint8Array | string>
  | (Iterable<Uint8Array | string> & object)
  | Uint8Array;

const pieceBytesMax = 64 * 1024;
const encoder = new TextEncoder();

export function sizeOfSource(source: LoadSource): number | undefined {
  if (typeof source === 'function') return undefined;
  if (typeof source !== 'object' || source === null) throw unusable('the input', source);
  if (ArrayBuffer.isView(source)) return source.byteLength;
  if ('stream' in source && typeof source.stream === 'function') return source.size;
  if ('getReader' in source || Symbol.asyncIterator in source || Symbol.iterator in source) return undefined;
  throw unusable('the input', source);
}

export function isRereadable(source: LoadSource): boolean {
  return typeof source === 'function' || Array.isArray(source) || sizeOfSource(source) !== undefined;
}

/** Yields copies, because a source may reuse its buffer. */
export async function* piecesOf(source: LoadSource): AsyncGenerator<Uint8Array> {
  const open = typeof source === 'function' ? source() : source;
  sizeOfSource(open);
  for await (const item of itemsOf(open)) {
    const view = typeof item === 'string' && isWellFormed(item) ? encoder.encode(item) : item;
    if (!ArrayBuffer.isView(view)) throw unusable('a piece of the input', item);
    const bytes = new Uint8Array(view.buffer, view.byteOffset, view.byteLength);
    for (let at = 0; at < bytes.length; at += pieceBytesMax) yield bytes.slice(at, at + pieceBytesMax);
  }
}

function itemsOf(source: OpenSource): AsyncIterable<unknown> | Iterable<unknown> {
  if (ArrayBuffer.isView(source)) return [source];
  if ('getReader' in source) return readStream(source);
  return Symbol.asyncIterator in source || Symbol.iterator in source ? source : readStream(source.stream());
}

async function* readStream(stream: WebStream): AsyncGenerator<unknown> {
  const reader = stream.getReader();
  try {
    for (let next = await reader.read(); !next.done; next = await reader.read()) yield next.value;
  } finally {
    reader.cancel().catch(() => undefined);
  }
}

function unusable(what: string, value: unknown): DomainError {
  const expected = what === 'the input' ? 'a File, a Blob, a stream or bytes' : 'bytes or a well-formed string';
  return new DomainError('INVALID_REQUEST', `${what} is ${show(value)}, expected ${expected}`);
}
