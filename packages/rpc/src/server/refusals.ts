/**
 * Explains why a request with the wrong path, method or content type was rejected. Connect returns only an HTTP status, which
 * shows a first-time curl user nothing, so each gets an error body in Connect's format, which Connect clients also parse.
 */
import type { DescMethod } from '@bufbuild/protobuf';
import { errorToJson } from '@connectrpc/connect/protocol-connect';
import { DomainError } from '@fleetmq/shared';
import { toConnectError } from '../call/errors.ts';
import { isForPlainHttp } from '../connect/method-options.ts';
import type { NodeHandler } from './rpc-server-limits.ts';

type Request = Parameters<NodeHandler>[0];
type Response = Parameters<NodeHandler>[1];

/** Explains a bare HTTP status from Connect. Returns undefined if the status is not a known rejection. */
export function refusalOf(status: number, method: DescMethod, request: Request): DomainError | undefined {
  switch (status) {
    case 405:
      return request.method === 'OPTIONS'
        ? new DomainError('INVALID_REQUEST', "this origin is not allowed (CORS): add it to the gateway's cors.origins")
        : new DomainError('INVALID_REQUEST', `${method.name} does not accept ${request.method}: send a POST`);
    case 415:
      return new DomainError('INVALID_REQUEST', wrongType(method, request.headers['content-type']));
    case 505:
      return new DomainError('INVALID_REQUEST', `${method.name} is a bidirectional stream, which needs HTTP/2`);
    default:
      return undefined;
  }
}

/** Sends an error response and discards the request body. */
export function refuse(status: number, error: DomainError, request: Request, response: Response): void {
  request.resume();
  response.statusCode = status;
  response.setHeader('content-type', 'application/json');
  response.end(JSON.stringify(errorToJson(toConnectError(error), undefined)));
}

function wrongType(method: DescMethod, type = 'none'): string {
  const what = `${method.name} does not accept the content-type "${type}"`;
  if (method.methodKind !== 'unary')
    return `${what}: it is a stream, which needs a generated client, buf curl or grpcurl`;
  if (isForPlainHttp(method)) return `${what}: for JSON send content-type: application/json (curl --json)`;
  return `${what}: for JSON send content-type: application/json and connect-protocol-version: 1`;
}
