import { fromBinary, type Message } from '@bufbuild/protobuf';
import type { GenMessage } from '@bufbuild/protobuf/codegenv2';
import { assertMajor } from '@fleetmq/metadata';
import { DomainError } from '@fleetmq/shared';

/**
 * Throws INVALID_REQUEST if the bytes are not a valid message, and UNSUPPORTED_VERSION if the caller uses another major
 * version.
 */
export function decodeRequest<Request extends Message & { readonly version?: { readonly major: number } | undefined }>(
  schema: GenMessage<Request>,
  bytes: Uint8Array,
): Request {
  let request: Request;
  try {
    request = fromBinary(schema, bytes);
  } catch (error) {
    throw new DomainError('INVALID_REQUEST', `the request is not a valid ${schema.name}`, { cause: error });
  }
  assertMajor(request.version?.major ?? 0);
  return request;
}
