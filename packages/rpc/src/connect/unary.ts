/**
 * A fast path for the most common Connect request: a small, uncompressed POST to a raw unary route. The Connect library
 * spends several times as long on its `Headers`, URL, signals and iterators as such a call's handler does.
 *
 * It accepts only requests whose headers are entirely valid, and leaves all others to the library. It must respond exactly
 * as the library would, so it uses the library's serializers and errors, and connect-unary.test.ts compares the two.
 */
import type { Readable } from 'node:stream';
import type { DescMessage, DescMethod } from '@bufbuild/protobuf';
import { Code, ConnectError, type ContextValues, createContextValues } from '@connectrpc/connect';
import { createMethodSerializationLookup, type MethodSerializationLookup } from '@connectrpc/connect/protocol';
import { codeToHttpStatus, errorToJsonBytes } from '@connectrpc/connect/protocol-connect';
import { DomainError, type ErrorName, type Logger, whenAborted } from '@fleetmq/shared';
import { toConnectError, toDomainError } from '../call/errors.ts';
import type { CallObservation, Gate, LaneLimits } from '../call/limits.ts';
import { methodPath, type RawContext, type RawRoute, type ServiceRoutes } from '../call/routes.ts';
import { connectionKey, connectionOf, type PeerConnection } from '../server/connection.ts';
import type { NodeHandler } from '../server/rpc-server-limits.ts';
import { callBridged } from './bridge.ts';

type Request = Parameters<NodeHandler>[0];
type Response = Parameters<NodeHandler>[1];

/** Returns false, without touching the request, if the library has to serve it. */
export type UnaryHandler = (request: Request, response: Response) => boolean;

export interface UnaryOptions {
  readonly services: readonly ServiceRoutes[];
  readonly limits: LaneLimits;
  readonly logger: Logger;
  readonly draining: AbortSignal;
  /** Aborted when the drain is over: ends the calls that are still open. */
  readonly shutdown: AbortSignal;
  readonly gate: Gate | undefined;
  readonly onCall: ((observation: CallObservation) => void) | undefined;
}

interface Route {
  readonly raw: RawRoute & { readonly kind: 'unary' };
  readonly serialization: MethodSerializationLookup<DescMessage, DescMessage>;
}

/** Larger requests gain little. */
const bodyBytesMax = 64 * 1024;
const [jsonType, protoType] = ['application/json', 'application/proto'];
const cancelled = new DomainError('CANCELLED', 'the client cancelled the call or lost its connection');

export function unaryHandler(options: UnaryOptions, jsonOptions: { ignoreUnknownFields: boolean }): UnaryHandler {
  const { services, limits } = options;
  const routes = new Map<string | undefined, Route>();
  for (const raw of services.flatMap((service) => service.raw)) {
    if (raw.kind !== 'unary') continue;
    const serialization = createMethodSerializationLookup(raw.method, undefined, jsonOptions, limits);
    routes.set(methodPath(raw.method), { raw, serialization });
  }
  return (request, response) => {
    const route = routes.get(request.url);
    if (route === undefined || !isSimple(request, Math.min(bodyBytesMax, limits.readMaxBytes))) return false;
    new UnaryCall(route, request, options).serve(response).catch((error: unknown) => {
      options.logger.debug({ err: error, path: request.url }, 'a response was not delivered');
    });
    return true;
  };
}

function isSimple({ method, headers }: Request, bytesMax: number): boolean {
  const type = headers['content-type'];
  return (
    method === 'POST' &&
    (type === jsonType || type === protoType) &&
    headers['connect-protocol-version'] === '1' &&
    headers['content-encoding'] === undefined &&
    headers['grpc-timeout'] === undefined &&
    /^[1-9]\d{0,9}$/.test(String(headers['connect-timeout-ms'] ?? 1)) &&
    /^[\w.-]+(:\d{1,5})?$/.test(String(headers[':authority'] ?? headers.host ?? '')) &&
    Number(headers['content-length']) <= bytesMax
  );
}

class UnaryCall implements RawContext {
  readonly method: DescMethod;
  readonly connection: PeerConnection;
  readonly draining: AbortSignal;
  readonly values: ContextValues;
  readonly header: RawContext['header'];
  readonly #route: Route;
  readonly #request: Request;
  readonly #options: UnaryOptions;
  readonly #controller = new AbortController();
  #startedAt = performance.now();
  #deadlineAt: number | undefined;

  constructor(route: Route, request: Request, options: UnaryOptions) {
    this.#route = route;
    this.#request = request;
    this.#options = options;
    this.method = route.raw.method;
    this.connection = connectionOf(request);
    this.draining = options.draining;
    this.values = createContextValues().set(connectionKey, this.connection);
    this.header = (name) => {
      const value = request.headers[name];
      return Array.isArray(value) ? value.join(', ') : value;
    };
    const timeout = this.header('connect-timeout-ms');
    if (timeout !== undefined)
      this.#deadlineAt = this.#startedAt + Math.min(Number(timeout), options.limits.maxTimeoutMs);
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  get deadlineMs(): number | undefined {
    return this.#deadlineAt === undefined ? undefined : Math.max(0, this.#deadlineAt - performance.now());
  }

  get peer(): string {
    return this.connection.address;
  }

  async serve(response: Response): Promise<void> {
    const { gate } = this.#options;
    const { serialization } = this.#route;
    const isBinary = this.header('content-type') === protoType;
    try {
      if (gate !== undefined) await this.#observeFailure(async () => gate(this));
      const input = serialization.getI(isBinary).parse(await readBody(this.#request));
      this.#startedAt = performance.now();
      const output = await this.#observeFailure(() =>
        this.#untilEnded(response, () => callBridged(this.#route.raw, input, this, !isBinary)),
      );
      this.#observe('OK');
      respond(response, 200, isBinary ? protoType : jsonType, serialization.getO(isBinary).serialize(output));
    } catch (thrown) {
      const error = ConnectError.from(thrown);
      this.#request.resume();
      respond(response, codeToHttpStatus(error.code), jsonType, errorToJsonBytes(error, undefined));
    }
  }

  /** Runs the handler, but does not wait for it after the deadline, a cancellation or the end of the shutdown. */
  async #untilEnded<Result>(response: Response, handle: () => Promise<Result>): Promise<Result> {
    const { shutdown, limits, logger } = this.#options;
    const { promise, resolve, reject } = Promise.withResolvers<Result>();
    const end = (reason: unknown): void => {
      reject(reason);
      this.#controller.abort(toDomainError(reason, logger));
    };
    const hasOwnDeadline = this.#deadlineAt !== undefined;
    this.#deadlineAt ??= this.#startedAt + limits.defaultTimeoutMs;
    const timer = setTimeout(() => {
      if (hasOwnDeadline) end(new ConnectError('the operation timed out', Code.DeadlineExceeded));
      else end(new DomainError('TIMEOUT', `the default deadline of ${limits.defaultTimeoutMs} ms has passed`));
    }, this.deadlineMs);
    const onClose = (): void => end(cancelled);
    response.once('close', onClose);
    const stopListening = whenAborted(shutdown, () => end(shutdown.reason));
    try {
      shutdown.throwIfAborted();
      handle().then(resolve, reject);
      return await promise;
    } finally {
      clearTimeout(timer);
      response.off('close', onClose);
      stopListening();
    }
  }

  async #observeFailure<Result>(step: () => Promise<Result>): Promise<Result> {
    try {
      return await step();
    } catch (thrown) {
      const error = toDomainError(thrown, this.#options.logger);
      this.#observe(error.code);
      throw thrown instanceof ConnectError ? thrown : toConnectError(error);
    }
  }

  #observe(code: ErrorName | 'OK'): void {
    this.#options.onCall?.({ method: this.method, code, durationMs: performance.now() - this.#startedAt });
  }
}

/** Rejects unless the whole body arrives. Node ends an HTTP/2 request that was reset like a complete one. */
function readBody(request: Request & Readable): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    const finish = (): void => {
      const body = chunks.length === 1 ? (chunks[0] as Buffer) : Buffer.concat(chunks);
      if (body.length === Number(request.headers['content-length'])) resolve(body);
      else reject(toConnectError(cancelled));
    };
    if (request.destroyed) return reject(toConnectError(cancelled));
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    request.on('end', finish);
    request.on('close', () => request.readableEnded || reject(toConnectError(cancelled)));
  });
}

function respond(response: Response, status: number, type: string, body: Uint8Array): void {
  response.statusCode = status;
  response.setHeader('content-type', type);
  response.setHeader('content-length', body.length);
  response.end(body);
}
