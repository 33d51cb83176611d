/** Transcodes a produced batch within the limits of its topic. A large one waits for memory before it is decompressed in full. */

import type { FromKafkaOptions } from '@fleetmq/kafka';
import { fromKafkaBatch, type KafkaBatch } from '@fleetmq/kafka';
import type { TopicConfig } from '@fleetmq/metadata';
import { ordinaryBytesMax, storedInflationLimits, transcodingLimitsOf } from '@fleetmq/record';
import type { Claim } from '@fleetmq/shared';
import { DomainError, isDomainError } from '@fleetmq/shared';
import { collectIfScarce } from '@fleetmq/shared/node';
import type { KafkaSession } from './session.ts';

export interface Transcoded {
  readonly batch: Uint8Array;
  /** Present for a large batch. Release it when the write has ended. */
  readonly claim?: Claim;
}

const ordinaryLimits = { ...storedInflationLimits, inflatedBytesMax: ordinaryBytesMax };

export async function transcode(
  { node, socket, transcoding }: KafkaSession,
  source: KafkaBatch,
  options: FromKafkaOptions,
  config: TopicConfig,
): Promise<Transcoded> {
  if (config.maxMessageBytes <= ordinaryBytesMax)
    return { batch: await fromKafkaBatch(source, options, transcoding).catch(rethrowWithSetting) };
  if (source.records.length <= ordinaryBytesMax) {
    try {
      return { batch: await fromKafkaBatch(source, { ...options, inflationLimits: ordinaryLimits }, transcoding) };
    } catch (error) {
      if (!isDomainError(error) || error.code !== 'RECORD_TOO_LARGE') throw error;
    }
  }
  const inflationLimits = transcodingLimitsOf(config);
  const claim = node.budgets.batches.claim(source);
  // The batch is in memory twice while it is converted.
  await claim.wait(2 * inflationLimits.inflatedBytesMax, socket.closed);
  collectIfScarce();
  try {
    return { batch: await fromKafkaBatch(source, { ...options, inflationLimits }, transcoding), claim };
  } catch (error) {
    claim.release();
    throw error;
  }
}

function rethrowWithSetting(error: unknown): never {
  if (!isDomainError(error) || error.code !== 'RECORD_TOO_LARGE') throw error;
  const advice = "a topic's max.message.bytes above 3 MiB raises that limit to 15 MiB";
  throw new DomainError(error.code, `${error.message}; ${advice}`, { cause: error });
}
