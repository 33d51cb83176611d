/**
 * Adds gRPC-Web's base64 text mode to Connect's handlers, which support only the binary mode. Google's browser client uses text
 * mode by default, and can receive streams only in that mode.
 *
 * Each response chunk is encoded and padded separately, so that none waits for the next.
 * Source: https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-WEB.md ("Text-encoded (response) streams").
 */
import type { UniversalHandler, UniversalHandlerFn } from '@connectrpc/connect/protocol';

const textType = /^application\/grpc-web-text(\+proto)?$/i;

/** Wraps a handler so that it serves both the binary and the text mode of gRPC-Web. */
export function withGrpcWebText(handler: UniversalHandler): UniversalHandler {
  const serve: UniversalHandlerFn = async (request) => {
    const { body } = request;
    if (!textType.test(request.header.get('content-type') ?? '') || !isStream(body)) return handler(request);
    const header = new Headers(request.header);
    header.set('content-type', 'application/grpc-web+proto');
    const answer = await handler({ ...request, header, body: decoded(body) });
    if (answer.body === undefined) return answer;
    const answerHeader = new Headers(answer.header);
    answerHeader.set('content-type', 'application/grpc-web-text+proto');
    return { ...answer, header: answerHeader, body: encoded(answer.body) };
  };
  return Object.assign(serve, handler);
}

function isStream(body: unknown): body is AsyncIterable<Uint8Array> {
  return typeof body === 'object' && body !== null && Symbol.asyncIterator in body;
}

/** Decodes base64 in groups of four characters. Padding may appear mid-stream, wherever the sender ended a chunk. */
export class Base64Reader {
  #rest = '';

  push(chunk: Uint8Array): Uint8Array[] {
    const text = this.#rest + Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength).toString('latin1');
    const whole = text.length - (text.length % 4);
    this.#rest = text.slice(whole);
    const parts = text.slice(0, whole).match(/[^=]+=*/g) ?? [];
    return parts.map((part) => Buffer.from(part, 'base64'));
  }

  /** Returns the bytes of a last group that has no padding. */
  finish(): Uint8Array {
    return Buffer.from(this.#rest, 'base64');
  }
}

export function toBase64(bytes: Uint8Array): Uint8Array {
  return Buffer.from(bytes.toBase64(), 'latin1');
}

async function* decoded(chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  const reader = new Base64Reader();
  for await (const chunk of chunks) yield* reader.push(chunk);
  const rest = reader.finish();
  if (rest.length > 0) yield rest;
}

async function* encoded(chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  for await (const chunk of chunks) yield toBase64(chunk);
}
