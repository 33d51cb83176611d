/** Checks a query at the gateway without running it. */
import { StreamingService } from '@fleetmq/gen/streaming/stream';
import { type DomainError, isDomainError } from '@fleetmq/shared';
import { cancelled } from '../rpc/errors.ts';
import { checkQueryOptions, type QueryOptions } from './options.ts';
import { ReconnectingStream } from './reconnecting-stream.ts';
import { ResumePoint } from './resume-point.ts';
import { type InvalidExpressionError, type QueryShape, toShape } from './shape.ts';
import { type StreamDeps, StreamLifetime } from './stream-lifetime.ts';
import { decodeQueryPart, encodeOpenQuery } from './wire.ts';

/** The result of `client.validateQuery`. */
export type QueryValidation =
  | (QueryShape & { readonly isValid: true })
  | { readonly isValid: false; readonly error: InvalidExpressionError | DomainError };

export async function validateQuery(given: QueryOptions<unknown, unknown>, deps: StreamDeps): Promise<QueryValidation> {
  try {
    const options = checkQueryOptions('validateQuery()', given, deps.ports);
    const { limit = 0, scanBytesMax, timeMaxMs } = options;
    const pageToken = new ResumePoint('pageToken', options.pageToken).rewind();
    const stream = new StreamLifetime(options, deps);
    const parts = new ReconnectingStream(stream).messages({
      method: StreamingService.method.openQuery,
      nextRequest: () =>
        encodeOpenQuery(deps.clientId, options, {
          limit: Math.min(limit, 1),
          scanBytesMax,
          timeMaxMs,
          pageToken,
          validateOnly: true,
        }),
      decode: (bytes) => decodeQueryPart(bytes, false),
      isShort: true,
    });
    for await (const part of stream.run(parts, false)) {
      if (part.case === 'started') return { isValid: true, ...toShape(part.value) };
    }
    throw cancelled(undefined);
  } catch (error) {
    if (isDomainError(error) && error.code === 'INVALID_REQUEST') return { isValid: false, error };
    throw error;
  }
}
