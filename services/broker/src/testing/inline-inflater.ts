/** Decompresses on the calling thread, because nothing in a simulation may complete outside virtual time. */
import { defaultInflationLimits, inflateFrames, verifyCompressed } from '@fleetmq/record';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import type { Checksum } from '@fleetmq/shared';
import type { BatchInflater } from '../shell/fetch/inflater.ts';

export function createInlineInflater(checksum: Checksum): BatchInflater {
  const options = { checksum, codecs: nodeCodecs, limits: defaultInflationLimits };
  return {
    size: 0,
    inflate: async (bytes, accepted, answerBytesMax) =>
      inflateFrames(bytes, { ...options, accepted: new Set(accepted), answerBytesMax }),
    verify: async (records) => void verifyCompressed(records, nodeCodecs),
  };
}
