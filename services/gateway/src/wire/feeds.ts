/** Reads the request of OpenFeeds. The requests of its calls stay encoded. */

import { type OpenFeedsRequest, OpenFeedsRequestSchema } from '@fleetmq/gen/client/feeds';
import { DomainError, visitFields, WireReader } from '@fleetmq/shared';
import { feedsPerStreamMax } from '@fleetmq/shared/internal';
import { decodeRequest } from './decode-request.ts';

const waitMaxMs = 30_000;

/** Throws INVALID_REQUEST or UNSUPPORTED_VERSION. */
export function readOpenFeeds(bytes: Uint8Array): Pick<OpenFeedsRequest, 'calls' | 'maxWaitMs'> {
  // Count first, because millions of empty calls fit in a request.
  let count = 0;
  visitFields(new WireReader(bytes), (field) => {
    if (field === OpenFeedsRequestSchema.field.calls.number && ++count > feedsPerStreamMax)
      throw new DomainError('INVALID_REQUEST', `a stream can have at most ${feedsPerStreamMax} calls`);
  });
  const { calls, maxWaitMs } = decodeRequest(OpenFeedsRequestSchema, bytes);
  return { calls, maxWaitMs: Math.min(maxWaitMs, waitMaxMs) };
}
