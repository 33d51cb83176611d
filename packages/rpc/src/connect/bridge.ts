/**
 * Serves raw routes over Connect (binary and JSON), gRPC-Web and gRPC-JSON, so that each data-path RPC is implemented once.
 * Connect decodes the request, and the bridge re-encodes it for the raw handler. Responses are decoded only for JSON clients;
 * all others get each field's bytes unchanged.
 */
import { create, type DescMessage, type DescMethod, fromBinary, type Message, toBinary } from '@bufbuild/protobuf';
import { EmptySchema } from '@bufbuild/protobuf/wkt';
import type { HandlerContext, MethodImpl } from '@connectrpc/connect';
import type { RawContext, RawRoute } from '../call/routes.ts';
import { convertMessages } from '../call/typed-routes.ts';
import { joinPieces, type RawMessage } from '../lane/frames.ts';

export function bridged(
  { method, handler }: RawRoute,
  contextOf: (context: HandlerContext) => RawContext,
): MethodImpl<DescMethod> {
  return convertMessages(method, (input, context: HandlerContext) => handler(input, contextOf(context)), {
    request: (message: Message) => toBinary(method.input, message),
    response: (bytes: RawMessage, context) => toMessage(method.output, readsJson(context), bytes),
  }) as MethodImpl<DescMethod>;
}

/** Returns the response as a message for Connect to encode. */
function toMessage(output: DescMessage, isJson: boolean, answer: RawMessage): Message {
  const bytes = joinPieces(answer);
  if (isJson) return fromBinary(output, bytes);
  // To a message without fields all of them are unknown, and what is unknown is encoded as it came, in its order.
  const { $unknown = [] } = fromBinary(EmptySchema, bytes);
  return { ...create(output), $unknown };
}

/** A GET says it in its URL, and is rare. */
function readsJson({ requestMethod, requestHeader }: HandlerContext): boolean {
  return requestMethod === 'GET' || requestHeader.get('content-type')?.includes('json') === true;
}
