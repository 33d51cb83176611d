/** The rules and messages of CallService.StreamCalls (client/calls.proto), which its client and its server share. */

import { type DescMethod, fromBinary, toBinary } from '@bufbuild/protobuf';
import { StreamCallsResponseSchema } from '@fleetmq/gen/client/calls';
import { type ErrorResponse, ErrorResponseSchema } from '@fleetmq/gen/common/errors';
import { StreamCallsRequestField, StreamCallsResponseField } from '@fleetmq/gen/fields';
import {
  DomainError,
  fromErrorResponse,
  mapEntryField,
  readBool,
  readBytes,
  readMessage,
  readText,
  readUint32,
  readUint53,
  visitFields,
  WireReader,
  WireWriter,
} from '@fleetmq/shared';
import { readRequestField, traitsOf } from '../call/method-table.ts';
import { joinedMax, messageLength, piecesOf, type RawMessage } from '../lane/frames.ts';

export const streamedCallsMax = 64;
export const streamedCallBytesMax = 64 * 1024;

export interface StreamedCall<Message> {
  readonly id: number;
  readonly path: string;
  readonly timeoutMs: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly message: Message;
}

export function mayBeStreamed(method: DescMethod): boolean {
  return traitsOf(method).sharesStream !== undefined;
}

/** Whether the call needs a stream that takes long polls. */
export function isLongPoll(method: DescMethod, message: RawMessage): boolean {
  const { sharesStream } = traitsOf(method);
  if (typeof sharesStream !== 'object') return false;
  if (!(message instanceof Uint8Array)) return true;
  return readRequestField(method, message, sharesStream.unlessSet, () => true) ?? false;
}

export function encodeCancellation(id: number): Uint8Array {
  const writer = WireWriter.transient(32);
  writer.varintField(StreamCallsRequestField.id, id);
  writer.varintField(StreamCallsRequestField.cancel, 1);
  return writer.finish();
}

/** Encodes the first response. */
export function encodeReady(takesLongPolls: boolean): Uint8Array {
  return WireWriter.transient(32).varintField(StreamCallsResponseField.takesLongPolls, Number(takesLongPolls)).finish();
}

export function readTakesLongPolls(ready: Uint8Array): boolean {
  return fromBinary(StreamCallsResponseSchema, ready).takesLongPolls;
}

export function encodeCall({ id, path, timeoutMs, headers, message }: StreamedCall<RawMessage>): Uint8Array[] {
  const writer = WireWriter.transient(128);
  writer.varintField(StreamCallsRequestField.id, id);
  writer.textField(StreamCallsRequestField.method, path);
  writer.varintField(StreamCallsRequestField.timeoutMs, Math.min(Math.max(1, Math.ceil(timeoutMs)), 2 ** 31 - 1));
  for (const [name, value] of Object.entries(headers)) {
    const entry = WireWriter.transient(name.length + value.length + 32);
    entry.textField(mapEntryField.key, name.toLowerCase());
    writer.bytesField(StreamCallsRequestField.headers, entry.textField(mapEntryField.value, value).finish());
  }
  const pieces = [
    writer.bytesHeader(StreamCallsRequestField.message, messageLength(message)).finish(),
    ...piecesOf(message),
  ];
  // A stream does not copy a larger message, and may still be sending it when a caller that gave up reuses its memory.
  return messageLength(pieces) > joinedMax ? [Buffer.concat(pieces)] : pieces;
}

/** Throws INVALID_REQUEST or REQUEST_TOO_LARGE. */
export function decodeCall(bytes: Uint8Array): StreamedCall<Uint8Array> & { readonly isCancellation: boolean } {
  if (bytes.length > streamedCallBytesMax) {
    const text = `a streamed call of ${bytes.length} bytes is over the limit of ${streamedCallBytesMax} bytes`;
    throw new DomainError('REQUEST_TOO_LARGE', text);
  }
  const headers: Record<string, string> = Object.create(null);
  const call = { id: 0, path: '', timeoutMs: 0, headers, message: bytes.subarray(0, 0), isCancellation: false };
  visitFields(new WireReader(bytes), (field, reader) => {
    if (field === StreamCallsRequestField.id) call.id = readUint53(reader, 'id');
    else if (field === StreamCallsRequestField.method) call.path = readText(reader, 'method', 256);
    else if (field === StreamCallsRequestField.timeoutMs) call.timeoutMs = readUint32(reader, 'timeout_ms');
    else if (field === StreamCallsRequestField.headers) readHeader(readMessage(reader, 'headers'), headers);
    else if (field === StreamCallsRequestField.message) call.message = readBytes(reader, 'message');
    else if (field === StreamCallsRequestField.cancel) call.isCancellation = readBool(reader, 'cancel');
  });
  if (call.id === 0) throw new DomainError('INVALID_REQUEST', 'the id of a streamed call must not be 0');
  return call;
}

function readHeader(entry: WireReader, headers: Record<string, string>): void {
  let [name, value] = ['', ''];
  visitFields(entry, (field, reader) => {
    if (field === mapEntryField.key) name = readText(reader, 'a header name', 256);
    else if (field === mapEntryField.value) value = readText(reader, 'a header value', streamedCallBytesMax);
  });
  headers[name] = value;
}

export function encodeResult(id: number, result: Uint8Array | ErrorResponse): Uint8Array[] {
  const isMessage = result instanceof Uint8Array;
  const bytes = isMessage ? result : toBinary(ErrorResponseSchema, result);
  return [
    WireWriter.transient(32)
      .varintField(StreamCallsResponseField.id, id)
      .bytesHeader(isMessage ? StreamCallsResponseField.message : StreamCallsResponseField.error, bytes.length)
      .finish(),
    bytes,
  ];
}

export function decodeResult(bytes: Uint8Array): { id: number; result: Uint8Array | DomainError } {
  let id = 0;
  let result: Uint8Array | DomainError = bytes.subarray(0, 0);
  visitFields(new WireReader(bytes), (field, reader) => {
    if (field === StreamCallsResponseField.id) id = readUint53(reader, 'id');
    else if (field === StreamCallsResponseField.message) result = readBytes(reader, 'message');
    else if (field === StreamCallsResponseField.error)
      result = fromErrorResponse(fromBinary(ErrorResponseSchema, readBytes(reader, 'error')));
  });
  return { id, result };
}
