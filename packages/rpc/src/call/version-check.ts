/** Checks the API version of each request before a typed handler receives it. */
import type { DescMethod } from '@bufbuild/protobuf';
import { type ApiVersion, ApiVersionSchema } from '@fleetmq/gen/common/types';
import { assertMajor } from '@fleetmq/shared';

/** A typed handler of any method kind. `input` is one request, or an async iterable of them. */
export type TypedHandler = (input: unknown, context: unknown) => unknown;

interface Versioned {
  readonly version?: ApiVersion | undefined;
}

/** The call fails with the status UNSUPPORTED_VERSION. Methods whose requests have no API version are left as they are. */
export function withVersionCheck(method: DescMethod, handler: TypedHandler): TypedHandler {
  if (method.input.field['version']?.message?.typeName !== ApiVersionSchema.typeName) return handler;
  if (method.methodKind === 'unary' || method.methodKind === 'server_streaming') {
    return (request, context) => handler(checked(request as Versioned), context);
  }
  return (requests, context) => handler(eachChecked(requests as AsyncIterable<Versioned>), context);
}

function checked(request: Versioned): Versioned {
  assertMajor(request.version?.major ?? 0);
  return request;
}

async function* eachChecked(requests: AsyncIterable<Versioned>): AsyncGenerator<Versioned> {
  for await (const request of requests) yield checked(request);
}
