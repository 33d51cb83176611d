/**
 * A Channel over any Connect transport, in binary format.
 *
 * Raw calls are not decoded. They use a message type without fields, so protobuf keeps everything as unknown fields, in
 * order, and writes it back unchanged (https://protobuf.dev/programming-guides/proto3/#unknowns). Only the outermost
 * tags are read.
 */
import {
  create,
  type DescMessage,
  type DescMethodServerStreaming,
  type DescMethodStreaming,
  type DescMethodUnary,
  fromBinary,
  type Message,
  type MessageInitShape,
  type MessageShape,
  toBinary,
} from '@bufbuild/protobuf';
import { type Empty, EmptySchema } from '@bufbuild/protobuf/wkt';
import { concatBytes } from '@fleetmq/shared';
import { type Channel, encodeRequest, headersOf, type RawMessage } from './channel.ts';
import { toClientError } from './errors.ts';

/** What the channel uses of Connect's `Transport`, whose own declarations compile only with TypeScript's DOM library. */
interface Transport {
  unary<Input extends DescMessage, Output extends DescMessage>(
    method: DescMethodUnary<Input, Output>,
    signal: AbortSignal | undefined,
    timeoutMs: number | undefined,
    headers: Record<string, string> | undefined,
    input: MessageInitShape<Input>,
    contextValues?: never,
  ): Promise<{ readonly message: MessageShape<Output> }>;
  stream<Input extends DescMessage, Output extends DescMessage>(
    method: DescMethodStreaming<Input, Output>,
    signal: AbortSignal | undefined,
    timeoutMs: number | undefined,
    headers: Record<string, string> | undefined,
    input: AsyncIterable<MessageInitShape<Input>>,
    contextValues?: never,
  ): Promise<{ readonly message: AsyncIterable<MessageShape<Output>> }>;
}

/** Adapts a Connect transport of your own, for `createChannelPool` and the constructor of `Client`. */
export function createConnectChannel(address: string, transport: Transport): Channel {
  return {
    address,
    async unary(method, request, call) {
      try {
        const response = await transport.unary(
          method,
          call.signal,
          Math.ceil(call.timeoutMs),
          headersOf(call),
          request,
        );
        return response.message;
      } catch (thrown) {
        encodeRequest(method.input, request);
        throw toClientError(thrown);
      }
    },
    async rawUnary(method, request, call) {
      const carried: DescMethodUnary = { ...method, input: EmptySchema, output: EmptySchema };
      try {
        const response = await transport.unary(
          carried,
          call.signal,
          Math.ceil(call.timeoutMs),
          headersOf(call),
          wrap(request),
        );
        return unwrap(response.message);
      } catch (thrown) {
        throw toClientError(thrown);
      }
    },
    async *rawServerStream(method, request, call) {
      const carried: DescMethodServerStreaming = { ...method, input: EmptySchema, output: EmptySchema };
      try {
        const response = await transport.stream(carried, call.signal, undefined, headersOf(call), once(wrap(request)));
        for await (const message of response.message) yield unwrap(message);
      } catch (thrown) {
        throw toClientError(thrown);
      }
    },
  };
}

function wrap(request: RawMessage): Empty {
  return fromBinary(EmptySchema, ArrayBuffer.isView(request) ? request : concatBytes(request));
}

function unwrap(message: Message): Uint8Array {
  return toBinary(EmptySchema, { ...create(EmptySchema), ...(message.$unknown && { $unknown: message.$unknown }) });
}

async function* once<Item>(item: Item): AsyncGenerator<Item> {
  yield item;
}
