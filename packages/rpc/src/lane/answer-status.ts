/**
 * Determines the status of a response from its trailers, from its headers if nothing follows them ("Trailers-Only"), or from
 * the HTTP status if the peer does not speak gRPC. Trailers take precedence, as gRPC specifies.
 * Source: https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md ("Responses").
 */
import { constants, type IncomingHttpHeaders } from 'node:http2';
import { DomainError, type DomainErrorOptions } from '@fleetmq/shared';
import { errorOfHttpStatus, errorOfTrailers } from './status.ts';

/** The outcome of a response. No error means OK. */
export interface Status {
  readonly error: DomainError | undefined;
}

export class AnswerStatus {
  #inTrailers: Status | undefined;
  #inHeaders: Status | undefined;
  #ofHttp: Status | undefined;
  /** The error for a response whose body cannot be gRPC, such as a proxy's error page. */
  #foreignError: DomainError | undefined;

  /** Undefined until a status has arrived. */
  get current(): Status | undefined {
    return this.#inTrailers ?? this.#inHeaders ?? this.#ofHttp;
  }

  /** Throws if the response has HTTP status 200 but is not gRPC. */
  takeHeaders(headers: IncomingHttpHeaders, isUnary: boolean): void {
    const httpStatus = Number(headers[':status']);
    const type = headers['content-type'] ?? '';
    const isGrpc = type.startsWith('application/grpc');
    // A proxy would refuse the same request again. Its limit counts all of a stream's messages, so a new stream can succeed.
    if (httpStatus === 413 && isUnary) this.#foreignError = errorOfHttpStatus(httpStatus);
    else if (httpStatus !== 200 && !isGrpc) this.#foreignError = foreignErrorOf(httpStatus, type);
    if (headers['grpc-status'] !== undefined) this.#inHeaders = { error: errorOfTrailers(headers) };
    else if (httpStatus !== 200) this.#ofHttp = { error: errorOfHttpStatus(httpStatus) };
    else if (!isGrpc) throw foreignErrorOf(httpStatus, type);
  }

  /** Once a body has begun, a status in the headers no longer counts. Throws if the body is not gRPC. */
  takeData(): void {
    if (this.#foreignError !== undefined) throw this.#foreignError;
    this.#inHeaders = undefined;
  }

  takeTrailers(trailers: IncomingHttpHeaders): void {
    if (trailers['grpc-status'] !== undefined) this.#inTrailers = { error: errorOfTrailers(trailers) };
  }
}

function foreignErrorOf(httpStatus: number, type: string): DomainError {
  const text = `the server or a proxy returned HTTP ${httpStatus} with content type "${type}", not gRPC`;
  return new DomainError('NOT_AVAILABLE', text, { outcomeUnknown: true });
}

/** An unreadable response is the peer's fault, not the caller's, and leaves the call's outcome unknown. */
export function errorOfAnswer(error: DomainError): DomainError {
  if (error.outcomeUnknown) return error;
  const code = error.code === 'INVALID_REQUEST' ? 'NOT_AVAILABLE' : error.code;
  return new DomainError(code, `the response cannot be read: ${error.message}`, { outcomeUnknown: true, cause: error });
}

/**
 * Returns the error for a stream that was reset or lost its connection. What gRPC calls INTERNAL or CANCELLED becomes
 * NOT_AVAILABLE, so that the caller tries another node.
 */
export function errorOfReset(rstCode: number, call: string, text: string, options: DomainErrorOptions): DomainError {
  switch (rstCode) {
    case constants.NGHTTP2_ENHANCE_YOUR_CALM:
      return new DomainError('LIMIT_EXCEEDED', `${call}the server is limiting the request rate`, options);
    case constants.NGHTTP2_INADEQUATE_SECURITY:
      return new DomainError('UNAUTHORIZED', `${call}the server requires a more secure connection`, options);
    default:
      return new DomainError('NOT_AVAILABLE', `${call}${text}`, options);
  }
}
