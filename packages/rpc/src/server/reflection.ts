/**
 * Server reflection, v1 and v1alpha, for tools such as grpcurl and `buf curl`. It lists the mounted services and returns the
 * generated descriptors of their files and imports, and no others. A listener must enable it.
 *
 * v1alpha has the same wire format under another package name, so the v1 code serves both.
 * Spec: https://github.com/grpc/grpc/blob/master/doc/server-reflection.md
 */
import {
  create,
  type DescFile,
  type DescMessage,
  type DescService,
  fromBinary,
  type MessageInitShape,
  type MessageShape,
  toBinary,
} from '@bufbuild/protobuf';
import { FileDescriptorProtoSchema } from '@bufbuild/protobuf/wkt';
import { Code } from '@connectrpc/connect';
import {
  ServerReflection,
  type ServerReflectionRequest,
  ServerReflectionRequestSchema,
  ServerReflectionResponseSchema,
} from '@fleetmq/gen/grpc/reflection/v1/reflection';
import {
  ServerReflection as ServerReflectionAlpha,
  ServerReflectionRequestSchema as ServerReflectionRequestAlphaSchema,
  ServerReflectionResponseSchema as ServerReflectionResponseAlphaSchema,
} from '@fleetmq/gen/grpc/reflection/v1alpha/reflection';
import { type ServiceRoutes, typedRoutes } from '../call/routes.ts';

type Answer = NonNullable<MessageInitShape<typeof ServerReflectionResponseSchema>['messageResponse']>;

/** Creates both versions of the reflection service, which describe `services`. */
export function reflectionRoutes(services: readonly DescService[]): ServiceRoutes[] {
  let answer: ReturnType<typeof createAnswerer> | undefined;
  const respond = (request: ServerReflectionRequest): MessageInitShape<typeof ServerReflectionResponseSchema> => {
    // Most listeners are never asked, so the index of all symbols does not delay their start.
    answer ??= createAnswerer(services);
    return { validHost: request.host, originalRequest: request, messageResponse: answer(request.messageRequest) };
  };
  return [
    typedRoutes(ServerReflection, {
      async *serverReflectionInfo(requests) {
        for await (const request of requests) yield respond(request);
      },
    }),
    typedRoutes(ServerReflectionAlpha, {
      async *serverReflectionInfo(requests) {
        for await (const request of requests) {
          const v1 = recast(ServerReflectionRequestAlphaSchema, request, ServerReflectionRequestSchema);
          const response = create(ServerReflectionResponseSchema, respond(v1));
          yield recast(ServerReflectionResponseSchema, response, ServerReflectionResponseAlphaSchema);
        }
      },
    }),
  ];
}

function recast<Source extends DescMessage, Target extends DescMessage>(
  source: Source,
  message: MessageShape<Source>,
  target: Target,
): MessageShape<Target> {
  return fromBinary(target, toBinary(source, message));
}

function createAnswerer(
  services: readonly DescService[],
): (request: ServerReflectionRequest['messageRequest']) => Answer {
  const files = new Map<string, DescFile>();
  const symbols = new Map<string, DescFile>();
  const addFile = (file: DescFile): void => {
    if (files.has(file.proto.name)) return;
    files.set(file.proto.name, file);
    for (const name of symbolsOf(file)) symbols.set(name, file);
    for (const dependency of file.dependencies) addFile(dependency);
  };
  for (const service of services) addFile(service.file);
  const encoded = new Map<DescFile, Uint8Array>();
  const encode = (file: DescFile): Uint8Array => {
    const bytes = encoded.get(file) ?? toBinary(FileDescriptorProtoSchema, file.proto);
    encoded.set(file, bytes);
    return bytes;
  };
  const names = services.map((service) => ({ name: service.typeName })).sort((a, b) => (a.name < b.name ? -1 : 1));

  return (request) => {
    switch (request.case) {
      case 'listServices':
        return { case: 'listServicesResponse', value: { service: names } };
      case 'fileByFilename':
        return fileAnswer(files.get(request.value), `file ${request.value}`, encode);
      case 'fileContainingSymbol':
        return fileAnswer(symbols.get(request.value.replace(/^\./, '')), `symbol ${request.value}`, encode);
      case 'fileContainingExtension':
        return failure(Code.NotFound, 'this server has no extensions');
      case 'allExtensionNumbersOfType':
        return failure(Code.NotFound, 'this server has no extensions');
      default:
        return failure(Code.InvalidArgument, 'the reflection request is empty');
    }
  };
}

function failure(errorCode: number, errorMessage: string): Answer {
  return { case: 'errorResponse', value: { errorCode, errorMessage } };
}

/** Returns the file, followed by its transitive imports. */
function fileAnswer(file: DescFile | undefined, what: string, encode: (file: DescFile) => Uint8Array): Answer {
  if (file === undefined) return failure(Code.NotFound, `${what} was not found`);
  const closure = new Set<DescFile>();
  const add = (next: DescFile): void => {
    if (closure.has(next)) return;
    closure.add(next);
    for (const dependency of next.dependencies) add(dependency);
  };
  add(file);
  return { case: 'fileDescriptorResponse', value: { fileDescriptorProto: [...closure].map(encode) } };
}

function* symbolsOf(file: DescFile): Iterable<string> {
  for (const service of file.services) {
    yield service.typeName;
    for (const method of service.methods) yield `${service.typeName}.${method.name}`;
  }
  for (const item of file.enums) yield item.typeName;
  for (const message of file.messages) yield* messageSymbols(message);
}

function* messageSymbols(message: DescMessage): Iterable<string> {
  yield message.typeName;
  for (const field of message.fields) yield `${message.typeName}.${field.name}`;
  for (const item of message.nestedEnums) yield item.typeName;
  for (const nested of message.nestedMessages) yield* messageSymbols(nested);
}
