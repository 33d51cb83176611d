/**
 * Serves raw routes over Connect (binary and JSON), gRPC-Web and gRPC-JSON, so that each data-path RPC is implemented once.
 * Connect decodes the request, and the bridge re-encodes it for the raw handler. Responses are decoded only for JSON clients;
 * all others get each field's bytes unchanged.
 */
import {
  create,
  type DescMessage,
  type DescMethod,
  type DescService,
  fromBinary,
  type Message,
  toBinary,
} from '@bufbuild/protobuf';
import { EmptySchema } from '@bufbuild/protobuf/wkt';
import type { HandlerContext, MethodImpl, ServiceImpl } from '@connectrpc/connect';
import type { RawContext, RawRoute } from '../call/routes.ts';
import { joinPieces, type RawMessage } from '../lane/frames.ts';
import { connectionKey } from '../server/connection.ts';
import { deadlineKey } from './deadline-interceptor.ts';

/** The methods of raw routes for a ConnectRouter. `draining` is the server's signal of the same name; absent: never. */
export function bridgeRaw(
  routes: readonly RawRoute[],
  draining: AbortSignal = new AbortController().signal,
): Partial<ServiceImpl<DescService>> {
  return Object.fromEntries(routes.map((route) => [route.method.localName, bridgeRoute(route, draining)]));
}

/** One method of a raw route. */
export function bridgeRoute(route: RawRoute, draining: AbortSignal): MethodImpl<DescMethod> {
  const { input, output } = route.method;
  const contextOf = (context: HandlerContext): RawContext => bridgedContext(route.method, context, draining);
  switch (route.kind) {
    case 'unary':
      return ((request: Message, context: HandlerContext) =>
        callBridged(route, request, contextOf(context), readsJson(context))) as MethodImpl<DescMethod>;
    case 'server_streaming':
      return ((request: Message, context: HandlerContext) =>
        toMessages(
          output,
          context,
          route.handler(toBinary(input, request), contextOf(context)),
        )) as MethodImpl<DescMethod>;
    case 'client_streaming':
      return (async (requests: AsyncIterable<Message>, context: HandlerContext) =>
        toMessage(
          output,
          readsJson(context),
          await route.handler(encodeAll(input, requests), contextOf(context)),
        )) as MethodImpl<DescMethod>;
    case 'bidi_streaming':
      return ((requests: AsyncIterable<Message>, context: HandlerContext) =>
        toMessages(
          output,
          context,
          route.handler(encodeAll(input, requests), contextOf(context)),
        )) as MethodImpl<DescMethod>;
  }
}

/** Calls a raw unary handler with a decoded request, and returns a message to encode as JSON or as protobuf. */
export async function callBridged(
  { method, handler }: RawRoute & { readonly kind: 'unary' },
  request: Message,
  context: RawContext,
  isJson: boolean,
): Promise<Message> {
  return toMessage(method.output, isJson, await handler(toBinary(method.input, request), context));
}

function bridgedContext(method: DescMethod, context: HandlerContext, draining: AbortSignal): RawContext {
  const connection = context.values.get(connectionKey);
  return {
    method,
    signal: context.signal,
    draining,
    get deadlineMs(): number | undefined {
      const endsAt = context.values.get(deadlineKey);
      const left = context.timeoutMs() ?? (endsAt === undefined ? undefined : endsAt - performance.now());
      return left === undefined ? undefined : Math.max(0, left);
    },
    header: (name) => context.requestHeader.get(name) ?? undefined,
    peer: connection.address,
    connection,
    values: context.values,
  };
}

/** The answer as a message for Connect to encode. */
function toMessage(output: DescMessage, isJson: boolean, answer: RawMessage): Message {
  const bytes = joinPieces(answer);
  if (isJson) return fromBinary(output, bytes);
  // To a message without fields all of them are unknown, and what is unknown is encoded as it came, in its order.
  const { $unknown = [] } = fromBinary(EmptySchema, bytes);
  return { ...create(output), $unknown };
}

async function* toMessages(
  output: DescMessage,
  context: HandlerContext,
  answers: AsyncIterable<RawMessage>,
): AsyncIterable<Message> {
  for await (const answer of answers) yield toMessage(output, readsJson(context), answer);
}

/** A GET says it in its URL, and is rare. */
function readsJson({ requestMethod, requestHeader }: HandlerContext): boolean {
  return requestMethod === 'GET' || requestHeader.get('content-type')?.includes('json') === true;
}

async function* encodeAll(input: DescMessage, messages: AsyncIterable<Message>): AsyncIterable<Uint8Array> {
  for await (const message of messages) yield toBinary(input, message);
}
