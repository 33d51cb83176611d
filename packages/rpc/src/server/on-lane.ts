/**
 * Serves unary calls on the lane. Brokers make many small calls, whose cost is mostly dispatch, so plain gRPC is served
 * with one decode and one encode and bypasses Connect. Connect and gRPC-Web clients go through the bridge. Streaming
 * calls are unaffected.
 *
 * The only call context that these handlers receive is the abort signal, and the values that hold the caller's rights.
 */
import { create, type DescMethodUnary, type Message, toBinary } from '@bufbuild/protobuf';
import type { HandlerContext } from '@connectrpc/connect';
import { type RawRoute, rawUnary, type ServiceRoutes } from '../call/routes.ts';
import { decodeRequest } from '../call/typed-routes.ts';

type Handler = (request: Message, context: Pick<HandlerContext, 'signal' | 'values'>) => Message | Promise<Message>;

export function onLane({ service, typed, raw }: ServiceRoutes): ServiceRoutes {
  const unary: RawRoute[] = [];
  const streams: ServiceRoutes['typed'] = {};
  for (const [name, handler] of Object.entries(typed)) {
    const method = service.method[name];
    if (method?.methodKind !== 'unary') streams[name] = handler;
    else unary.push(unaryRoute(method as DescMethodUnary, (handler as unknown as Handler).bind(typed)));
  }
  return { service, typed: streams, raw: [...raw, ...unary] };
}

function unaryRoute(method: DescMethodUnary, handler: Handler): RawRoute {
  return rawUnary(method, async (bytes, { signal, values }) => {
    const answer = await handler(decodeRequest(method, bytes), { signal, values });
    return toBinary(method.output, create(method.output, answer));
  });
}
