/** The settings that only job queues have, as typed values. They have no cluster-wide defaults. */
import { type TopicSettingName, topicSettings } from './settings.ts';
import type { TopicImage } from './values.ts';

export interface QueueConfig {
  readonly attempts: number;
  readonly backoffMs: number;
  readonly backoffMaxMs: number;
  readonly leaseMs: number;
  readonly deduplicationMs: number;
  readonly rateLimit: { readonly max: number; readonly perMs: number } | undefined;
  readonly keepResultsMs: number;
  readonly isPaused: boolean;
  /** These six are absent unless they are in use. */
  readonly keepDeadMs?: number;
  readonly keepDeadCount?: number;
  readonly priorityLevels?: number;
  readonly runningLimit?: number;
  readonly order?: 'added';
  readonly streamTopic?: string;
}

/** The `config` values must already have been validated. */
export function effectiveQueueConfig({ config }: Pick<TopicImage, 'config'>): QueueConfig {
  const text = (name: TopicSettingName): string => config.get(name) ?? topicSettings[name].defaultValue;
  const max = Number(text('queue.rate.max'));
  const keepDeadMs = Number(text('queue.dead.ms'));
  const keepDeadCount = Number(text('queue.dead.max'));
  const priorityLevels = Number(text('queue.priority.levels'));
  const runningLimit = Number(text('queue.running.max'));
  const streamTopic = text('queue.stream.topic');
  return {
    attempts: Number(text('queue.attempts')),
    backoffMs: Number(text('queue.backoff.ms')),
    backoffMaxMs: Number(text('queue.backoff.max.ms')),
    leaseMs: Number(text('queue.lease.ms')),
    deduplicationMs: Number(text('queue.deduplication.ms')),
    rateLimit: max === 0 ? undefined : { max, perMs: Number(text('queue.rate.ms')) },
    keepResultsMs: Number(text('queue.results.ms')),
    isPaused: text('queue.paused') === 'true',
    ...(keepDeadMs >= 0 && { keepDeadMs }),
    ...(keepDeadCount >= 0 && { keepDeadCount }),
    ...(priorityLevels > 1 && { priorityLevels }),
    ...(runningLimit > 0 && { runningLimit }),
    ...(text('queue.order') === 'added' && { order: 'added' }),
    ...(streamTopic !== '' && { streamTopic }),
  };
}
