/**
 * The server that Connect's conformance runner starts and calls: `node rpc-server.ts DESCRIPTOR_SET`. Every method is a raw
 * route, so the lane serves gRPC, and the same code as in the product serves the other protocols.
 *
 * The runner's module describes the service in `service.proto`, and the exchange on stdin and stdout in `server_compat.proto`.
 */
import { readFileSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { create, createFileRegistry, fromBinary, toBinary } from '@bufbuild/protobuf';
import { FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import { decodeRequest, type RawContext, serviceRoutes, startRpcServer } from '@fleetmq/rpc';
import { DomainError, type ErrorName, errorCatalogue } from '@fleetmq/shared';

const registry = createFileRegistry(fromBinary(FileDescriptorSetSchema, readFileSync(process.argv[2])));
const prefix = 'connectrpc.conformance.v1';
const lengthBytes = 4;

interface StreamRequest {
  readonly fullDuplex?: boolean;
  readonly responseDefinition?: {
    readonly responseData: Uint8Array[];
    readonly error?: { code: number; message?: string };
  };
}

/** Chooses the error by the name of its status, so that the runner also checks which number the product gives that name. */
function errorOf({ code, message = '' }): DomainError {
  const status = registry.getEnum(`${prefix}.Code`).value[code].localName.toLowerCase();
  const name = Object.keys(errorCatalogue).find((each) => errorCatalogue[each].status === status);
  return new DomainError((name ?? 'UNKNOWN_ERROR') as ErrorName, message);
}

/** Describes the requests and their call to the runner. A handler cannot list headers, so this reads the one that cases send. */
function describe(requests: readonly Uint8Array[], { method, header, deadlineMs }: RawContext) {
  const name = 'x-conformance-test';
  return {
    requestHeaders: header(name) === undefined ? [] : [{ name, value: [header(name)] }],
    timeoutMs: deadlineMs === undefined ? undefined : BigInt(Math.floor(deadlineMs)),
    requests: requests.map((value) => ({ typeUrl: `type.googleapis.com/${method.input.typeName}`, value })),
  };
}

async function respond(definition, payload, { method, signal }: RawContext): Promise<Uint8Array> {
  if (definition?.responseDelayMs > 0) await sleep(definition.responseDelayMs, undefined, { signal });
  return toBinary(method.output, create(method.output, { payload }));
}

async function respondOnce(requests: AsyncIterable<Uint8Array> | Uint8Array[], context: RawContext) {
  const received = await Array.fromAsync(requests, (bytes) => Uint8Array.from(bytes));
  const { responseDefinition } = decodeRequest(context.method, received[0] ?? new Uint8Array());
  const { case: outcome, value } = responseDefinition?.response ?? {};
  if (outcome === 'error') throw errorOf(value);
  return respond(responseDefinition, { data: value, requestInfo: describe(received, context) }, context);
}

/** In full duplex, each request gets one response. The remaining responses follow the last request. */
async function* respondMany(requests: AsyncIterable<Uint8Array> | Uint8Array[], context: RawContext) {
  const received: Uint8Array[] = [];
  let first: StreamRequest | undefined;
  let sent = 0;
  const hasNext = () => sent < (first?.responseDefinition?.responseData.length ?? 0);
  const next = () => {
    const requestInfo = received.length > 0 ? describe(received.splice(0), context) : undefined;
    const data = first.responseDefinition.responseData[sent++];
    return respond(first.responseDefinition, { data, requestInfo }, context);
  };
  for await (const bytes of requests) {
    const copy = Uint8Array.from(bytes);
    received.push(copy);
    first ??= decodeRequest(context.method, copy);
    if (!first.fullDuplex) continue;
    if (!hasNext()) break;
    yield await next();
  }
  while (hasNext()) yield await next();
  if (first?.responseDefinition?.error !== undefined) throw errorOf(first.responseDefinition.error);
}

const handlers = {
  unary: (request, context) => respondOnce([request], context),
  idempotentUnary: (request, context) => respondOnce([request], context),
  clientStream: respondOnce,
  serverStream: (request, context) => respondMany([request], context),
  bidiStream: respondMany,
};
// `Unimplemented` is not mounted, so the listener's own response to an unknown method is tested.
const service = registry.getService(`${prefix}.ConformanceService`);
const mounted = { ...service, methods: service.methods.filter(({ localName }) => localName in handlers) };

const input = await buffer(process.stdin);
const settings = fromBinary(registry.getMessage(`${prefix}.ServerCompatRequest`), input.subarray(lengthBytes));
const server = await startRpcServer({
  listen: { host: '127.0.0.1', port: 0 },
  services: [serviceRoutes(mounted, handlers, {})],
  limits: { readMaxBytes: settings.messageReceiveLimit },
});

const addressSchema = registry.getMessage(`${prefix}.ServerCompatResponse`);
const address = toBinary(
  addressSchema,
  create(addressSchema, { host: server.address.host, port: server.address.port }),
);
const length = Buffer.alloc(lengthBytes);
length.writeUInt32BE(address.length);
process.stdout.write(Buffer.concat([length, address]));

// The runner stops this process with a signal, unless it is killed itself.
const runner = process.ppid;
while (process.ppid === runner) await sleep(1_000);
await server.cut();
