/** The settings that only job queues have, as typed values. They have no cluster-wide defaults. */
import { type TopicSettingName, topicSettings } from './settings.ts';
import type { TopicImage } from './values.ts';

export interface QueueConfig {
  readonly attempts: number;
  readonly backoffMs: number;
  readonly backoffMaxMs: number;
  readonly leaseMs: number;
  readonly deduplicationMs: number;
  readonly isPaused: boolean;
}

/** The `config` values must already have been validated. */
export function effectiveQueueConfig({ config }: Pick<TopicImage, 'config'>): QueueConfig {
  const text = (name: TopicSettingName): string => config.get(name) ?? topicSettings[name].defaultValue;
  return {
    attempts: Number(text('queue.attempts')),
    backoffMs: Number(text('queue.backoff.ms')),
    backoffMaxMs: Number(text('queue.backoff.max.ms')),
    leaseMs: Number(text('queue.lease.ms')),
    deduplicationMs: Number(text('queue.deduplication.ms')),
    isPaused: text('queue.paused') === 'true',
  };
}
