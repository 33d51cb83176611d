/**
 * Serves typed handlers as raw routes. For a small call such as CommitOffsets, the Connect library's `Headers`, signals
 * and iterators cost more CPU time than the handler does.
 *
 * Such a handler gets only a part of Connect's context: `method`, `signal`, `values`, `timeoutMs` and `requestHeader.get`.
 */
import {
  create,
  type DescMessage,
  type DescMethod,
  fromBinary,
  type Message,
  type MessageShape,
  toBinary,
} from '@bufbuild/protobuf';
import { DomainError } from '@fleetmq/shared';
import { connectionKey } from '../server/connection.ts';
import { type RawContext, type RawRoute, type ServiceRoutes, streamsRequests, streamsResponses } from './routes.ts';
import type { TypedHandler } from './version-check.ts';

export function typedAsRaw({ service, typed }: ServiceRoutes): RawRoute[] {
  return service.methods.flatMap((method): RawRoute[] => {
    const handle = typed[method.localName] as TypedHandler | undefined;
    if (handle === undefined) return [];
    const handler = convertMessages(method, (input, call: RawContext) => handle(input, new TypedContext(call)), {
      request: (bytes: Uint8Array) => decodeRequest(method, bytes),
      response: (message: Message) => toBinary(method.output, create(method.output, message)),
    });
    return [{ kind: method.methodKind, method, handler } as RawRoute];
  });
}

/** Wraps a handler of any kind of method, so that each of its requests and responses is converted. */
export function convertMessages<Context, Request, Response>(
  method: DescMethod,
  handle: (input: never, context: Context) => unknown,
  convert: { request(request: Request): unknown; response(response: Response, context: Context): unknown },
): (input: unknown, context: Context) => unknown {
  const hasOneRequest = !streamsRequests(method);
  const start = (input: unknown, context: Context): unknown =>
    handle((hasOneRequest ? convert.request(input as Request) : mapEach(input, convert.request)) as never, context);
  if (!streamsResponses(method))
    return async (input, context) => convert.response((await start(input, context)) as Response, context);
  return (input, context) => mapEach(start(input, context), (each: Response) => convert.response(each, context));
}

async function* mapEach<Value>(values: unknown, map: (value: Value) => unknown): AsyncIterable<unknown> {
  for await (const value of values as AsyncIterable<Value>) yield map(value);
}

/** Throws INVALID_REQUEST if the bytes are not a valid request for this method. */
export function decodeRequest<Input extends DescMessage>(
  { name, input }: { readonly name: string; readonly input: Input },
  bytes: Uint8Array,
): MessageShape<Input> {
  try {
    return fromBinary(input, bytes);
  } catch (error) {
    throw new DomainError('INVALID_REQUEST', `the ${name} request is not valid protobuf`, { cause: error });
  }
}

class TypedContext {
  readonly method: DescMethod;
  readonly values: RawContext['values'];
  readonly requestHeader: Pick<Headers, 'get'>;
  readonly timeoutMs: () => number | undefined;
  readonly #call: RawContext;

  constructor(call: RawContext) {
    this.#call = call;
    this.method = call.method;
    this.values = call.values.set(connectionKey, call.connection);
    this.requestHeader = { get: (name) => call.header(name) ?? null };
    this.timeoutMs = () => call.deadlineMs;
  }

  /** Creating a signal is slow, and most handlers need none. */
  get signal(): AbortSignal {
    return this.#call.signal;
  }
}
