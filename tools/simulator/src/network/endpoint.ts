/**
 * A listener on the simulated network. It runs a real listener's routes from bytes to bytes, each in a real `Call` on the
 * process's virtual time.
 */
import type { DescMethod } from '@bufbuild/protobuf';
import {
  Call,
  type CallEnvironment,
  type CallSource,
  createCallEnvironment,
  internalLimits,
  type PeerConnection,
  type RawMessage,
  type RawRoute,
  type ServiceRoutes,
  streamsRequests,
  streamsResponses,
  typedAsRaw,
} from '@fleetmq/rpc';
import { concatBytes, DomainError, isDomainError, type Logger, silentLogger } from '@fleetmq/shared';
import type { SimProcess } from '../process.ts';
import { answersToFirst } from './queue.ts';

export interface EndpointOptions {
  readonly draining?: AbortSignal;
  /** Called when a handler throws an unexpected error. */
  readonly onBug: (error: unknown) => void;
}

export class Endpoint {
  readonly process: SimProcess;
  readonly #environment: CallEnvironment;
  readonly #routes: ReadonlyMap<DescMethod, RawRoute>;

  constructor(process: SimProcess, services: readonly ServiceRoutes[], { onBug, ...options }: EndpointOptions) {
    const report = ({ err }: { err?: unknown }): void => {
      if (process.isAlive && !isDomainError(err)) onBug(err);
    };
    const logger: Logger = { ...silentLogger, warn: report, error: report };
    const gate = services.find((each) => each.gate !== undefined)?.gate;
    const routes = services.flatMap((each) => [...typedAsRaw(each), ...each.raw]);
    this.process = process;
    this.#environment = createCallEnvironment({ ...options, limits: internalLimits, logger, gate }, process);
    this.#routes = new Map(routes.map((route) => [route.method, route]));
  }

  open(method: DescMethod, source: CallSource, timeoutMs: number | undefined): Call {
    const call = new Call(method, source, this.#environment);
    if (!this.#routes.has(method)) call.fail(new DomainError('UNIMPLEMENTED', `${method.name} is not served here`));
    return call.admit(timeoutMs);
  }

  /** Runs a method that has one response. */
  respond(call: Call, input: Uint8Array | AsyncIterable<Uint8Array>): Promise<Uint8Array> {
    const handle = () => this.#handle(call, input) as Promise<RawMessage>;
    return call.respond(handle, (response) => bytesOf(call.checkSize(response)));
  }

  /** Runs a method of any kind. */
  stream(call: Call, requests: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
    const run = (input: Uint8Array | AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> => {
      if (!streamsResponses(call.method)) return once(this.respond(call, input));
      const handle = () => this.#handle(call, input) as AsyncIterable<RawMessage>;
      return call.stream(handle, (response) => bytesOf(call.checkSize(response)));
    };
    return streamsRequests(call.method) ? run(requests) : answersToFirst(requests, run);
  }

  #handle(call: Call, input: unknown): unknown {
    return this.#routes.get(call.method)?.handler(input as never, call);
  }
}

export async function* once<Value>(value: Value | Promise<Value>): AsyncGenerator<Value> {
  yield value;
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
