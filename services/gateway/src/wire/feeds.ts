/** Reads the request of OpenFeeds. The requests of its calls stay encoded. */

import { type OpenFeedsRequest, OpenFeedsRequestSchema } from '@fleetmq/gen/client/feeds';
import { DomainError, feedsPerStreamMax, visitFields, WireReader } from '@fleetmq/shared';
import { decodeRequest } from './decode-request.ts';

export const waitMaxMs = 30_000;

/** Throws INVALID_REQUEST or UNSUPPORTED_VERSION. */
export function readOpenFeeds(bytes: Uint8Array): Pick<OpenFeedsRequest, 'calls' | 'maxWaitMs'> {
  checkFeedCount(bytes, OpenFeedsRequestSchema.field.calls.number, 'calls');
  const { calls, maxWaitMs } = decodeRequest(OpenFeedsRequestSchema, bytes);
  return { calls, maxWaitMs: Math.min(maxWaitMs, waitMaxMs) };
}

/** Call this before decoding, because millions of empty entries fit in a request. Throws INVALID_REQUEST. */
export function checkFeedCount(request: Uint8Array, listField: number, what: string): void {
  let count = 0;
  visitFields(new WireReader(request), (field) => {
    if (field === listField && ++count > feedsPerStreamMax)
      throw new DomainError('INVALID_REQUEST', `a stream can have at most ${feedsPerStreamMax} ${what}`);
  });
}
