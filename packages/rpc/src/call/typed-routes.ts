/**
 * Serves typed unary methods on the lane. For a small call such as CommitOffsets, the Connect library's `Headers`, signals
 * and iterators cost more CPU time than the handler does.
 *
 * Such a handler gets only a part of Connect's context: `method`, `signal`, `values`, `timeoutMs` and `requestHeader.get`.
 */
import { create, type DescMethod, fromBinary, type Message, toBinary } from '@bufbuild/protobuf';
import { DomainError } from '@fleetmq/shared';
import { connectionKey } from '../server/connection.ts';
import type { RawContext, RawRoute, ServiceRoutes } from './routes.ts';
import type { TypedHandler } from './version-check.ts';

export function typedUnaryRoutes({ service, typed }: ServiceRoutes): RawRoute[] {
  return service.methods.flatMap((method): RawRoute[] => {
    const handle = typed[method.localName] as TypedHandler | undefined;
    if (handle === undefined || method.methodKind !== 'unary') return [];
    const handler = async (request: Uint8Array, call: RawContext): Promise<Uint8Array> => {
      const response = await handle(decodeRequest(method, request), new TypedContext(call));
      return toBinary(method.output, create(method.output, response as Message));
    };
    return [{ kind: 'unary', method, handler }];
  });
}

/** Throws INVALID_REQUEST for bytes that are not a request of this method. */
export function decodeRequest(method: DescMethod, request: Uint8Array): Message {
  try {
    return fromBinary(method.input, request);
  } catch (cause) {
    throw new DomainError('INVALID_REQUEST', `the ${method.name} request is not valid protobuf`, { cause });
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
