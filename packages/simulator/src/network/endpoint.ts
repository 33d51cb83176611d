/**
 * A listener on the simulated network. It serves a real listener's routes as handlers from bytes to bytes, so that the
 * wire formats are simulated too.
 */
import {
  create,
  type DescMessage,
  type DescMethod,
  fromBinary,
  type MessageInitShape,
  toBinary,
} from '@bufbuild/protobuf';
import { type ContextValues, createContextValues } from '@connectrpc/connect';
import {
  connectionKey,
  type PeerConnection,
  type RawContext,
  type RawMessage,
  type RawRoute,
  type ServiceRoutes,
} from '@fleetmq/rpc';
import { concatBytes, DomainError, isDomainError } from '@fleetmq/shared';
import type { SimProcess } from '../process.ts';
import { answersToFirst, mapped } from './queue.ts';

/** What the caller sent along with its messages. */
export interface CallFacts {
  /** Aborts when the caller is gone. */
  readonly signal: AbortSignal;
  /** The remaining time in milliseconds. */
  readonly deadlineMs: number | undefined;
  /** The same object throughout a call. */
  readonly connection: PeerConnection;
  readonly headers: Readonly<Record<string, string>>;
}

type Handler = (request: Uint8Array, facts: CallFacts) => Promise<Uint8Array>;
type StreamHandler = (requests: AsyncIterable<Uint8Array>, facts: CallFacts) => AsyncIterable<Uint8Array>;
type TypedHandler = (input: unknown, context: unknown) => unknown;

export class Endpoint {
  readonly process: SimProcess;
  readonly #draining: AbortSignal;
  readonly #unary = new Map<DescMethod, Handler>();
  readonly #streams = new Map<DescMethod, StreamHandler>();

  constructor(process: SimProcess, routes: readonly ServiceRoutes[], draining: AbortSignal) {
    this.process = process;
    this.#draining = draining;
    for (const each of routes) this.#add(each);
  }

  /** Throws UNIMPLEMENTED if the method is not served here. */
  unary(method: DescMethod): Handler {
    const handler = this.#unary.get(method);
    if (handler === undefined) throw notServed(method);
    return handler;
  }

  /** Throws like `unary`. */
  stream(method: DescMethod): StreamHandler {
    const handler = this.#streams.get(method);
    if (handler === undefined) throw notServed(method);
    return handler;
  }

  #add({ service, typed, raw }: ServiceRoutes): void {
    const handlers = typed as unknown as Partial<Record<string, TypedHandler>>;
    for (const method of service.methods) {
      const route = raw.find((each) => each.method === method);
      const handler = handlers[method.localName];
      if (route?.kind === 'unary') {
        const run = route.handler;
        this.#unary.set(method, async (bytes, facts) => bytesOf(await run(bytes, this.#context(method, facts))));
      } else if (handler !== undefined && method.methodKind === 'unary') {
        this.#unary.set(method, async (bytes, facts) => {
          const answer = await handler(fromBinary(method.input, bytes), new SimTypedContext(facts));
          return encodeResponse(method, answer);
        });
      } else if (handler !== undefined) {
        this.#streams.set(method, typedStream(method, handler));
      } else if (route !== undefined) {
        this.#streams.set(
          method,
          rawStream(route, (facts) => this.#context(method, facts)),
        );
      }
    }
  }

  #context(method: DescMethod, facts: CallFacts): RawContext {
    return new SimRawContext(method, facts, this.#draining);
  }
}

/** Creates its expensive members lazily. */
class SimRawContext implements RawContext {
  readonly method: DescMethod;
  readonly draining: AbortSignal;
  readonly #facts: CallFacts;
  #values: ContextValues | undefined;

  constructor(method: DescMethod, facts: CallFacts, draining: AbortSignal) {
    this.method = method;
    this.draining = draining;
    this.#facts = facts;
  }

  get peer(): string {
    return this.connection.address;
  }

  get signal(): AbortSignal {
    return this.#facts.signal;
  }

  get deadlineMs(): number | undefined {
    return this.#facts.deadlineMs;
  }

  /** An arrow function, because some handlers destructure it from the context. */
  readonly header = (name: string): string | undefined => this.#facts.headers[name];

  get connection(): PeerConnection {
    return this.#facts.connection;
  }

  get values(): ContextValues {
    this.#values ??= createContextValues();
    return this.#values;
  }
}

/** A connection without TLS. */
export function plainConnection(from: number): PeerConnection {
  return {
    address: `client:${from}`,
    encrypted: false,
    protocol: 'http2',
    certificate: undefined,
    node: undefined,
    commonName: undefined,
    certificateExpiresAtMs: undefined,
  };
}

/** Copies the bytes as a socket would, because senders reuse their buffers. */
export function bytesOf(message: RawMessage): Uint8Array {
  if (message instanceof Uint8Array) return new Uint8Array(message);
  if (!('pieces' in message)) return concatBytes(message);
  const bytes = concatBytes(message.pieces);
  message.release();
  return bytes;
}

/** The subset of Connect's handler context that our handlers use. */
class SimTypedContext {
  readonly #facts: CallFacts;
  #values: ContextValues | undefined;

  constructor(facts: CallFacts) {
    this.#facts = facts;
  }

  /** As in Connect, it can be called without its context. */
  readonly timeoutMs = (): number | undefined => this.#facts.deadlineMs;

  get signal(): AbortSignal {
    return this.#facts.signal;
  }

  get requestHeader(): Headers {
    return new Headers(this.#facts.headers);
  }

  get values(): ContextValues {
    this.#values ??= createContextValues().set(connectionKey, this.#facts.connection);
    return this.#values;
  }
}

function rawStream(
  route: Exclude<RawRoute, { readonly kind: 'unary' }>,
  contextOf: (facts: CallFacts) => RawContext,
): StreamHandler {
  switch (route.kind) {
    case 'server_streaming':
      return (requests, facts) =>
        answersToFirst(requests, (request) => mapped(route.handler(request, contextOf(facts)), bytesOf));
    case 'bidi_streaming':
      return (requests, facts) => mapped(route.handler(requests, contextOf(facts)), bytesOf);
    case 'client_streaming':
      return async function* serve(requests, facts) {
        yield bytesOf(await route.handler(requests, contextOf(facts)));
      };
  }
}

function typedStream(method: DescMethod, handler: TypedHandler): StreamHandler {
  const decode = (bytes: Uint8Array): unknown => fromBinary(method.input, bytes);
  const encode = (answer: unknown): Uint8Array => encodeResponse(method, answer);
  const answersTo = (input: unknown, facts: CallFacts): AsyncIterable<Uint8Array> =>
    mapped(handler(input, new SimTypedContext(facts)) as AsyncIterable<unknown>, encode);
  switch (method.methodKind) {
    case 'server_streaming':
      return (requests, facts) => answersToFirst(requests, (request) => answersTo(decode(request), facts));
    case 'client_streaming':
      return async function* serve(requests, facts) {
        yield encode(await handler(mapped(requests, decode), new SimTypedContext(facts)));
      };
    default:
      return (requests, facts) => answersTo(mapped(requests, decode), facts);
  }
}

/** As with Connect, a handler may return a plain object instead of a message. */
function encodeResponse({ output }: DescMethod, response: unknown): Uint8Array {
  return toBinary(output, create(output, response as MessageInitShape<DescMessage>));
}

function notServed(method: DescMethod): DomainError {
  return new DomainError('UNIMPLEMENTED', `${method.name} is not served here`);
}

/** The error as the caller receives it, with only the fields that the status and its detail carry. */
export function overTheWire(error: unknown): DomainError {
  if (!isDomainError(error)) return new DomainError('UNKNOWN_ERROR', String(error));
  const { code, message, retriable, leaderHint, retryAfterMs } = error;
  return new DomainError(code, message, {
    retriable,
    ...(leaderHint === undefined ? {} : { leaderHint }),
    ...(retryAfterMs === undefined ? {} : { retryAfterMs }),
  });
}
