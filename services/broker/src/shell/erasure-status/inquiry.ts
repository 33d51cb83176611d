/** Resolves a request for an erasure's status to the logs that can have the data, and to their deadlines. */
import {
  effectiveTopicConfig,
  isQueue,
  type MetadataImage,
  partitionOfId,
  type TopicConfig,
  type TopicImage,
} from '@fleetmq/metadata';
import { type Clock, DomainError, queuesTopic } from '@fleetmq/shared';
import type { BrokerConfig } from '../../config.ts';
import { deadlinesOf, type Schedule } from '../../domain/erasure-status/deadlines.ts';
import { horizonMs, type Inquiry } from '../../domain/erasure-status/holder.ts';
import type { Scope } from '../../domain/erasure-status/store-holders.ts';
import { locateTopic } from '../../domain/topics.ts';

export interface InquiryContext {
  readonly image: MetadataImage;
  readonly config: Pick<BrokerConfig, 'broker' | 'backup'>;
  readonly clock: Clock;
  readonly backup: { readonly isOn: boolean };
}

export interface TopicInquiry extends Inquiry {
  readonly topic: TopicImage;
  readonly config: TopicConfig;
  readonly scope: Scope;
}

type NamedTopic = Pick<TopicImage, 'name' | 'partitionCount'> & { readonly topicId: string };

/** Throws TOPIC_NOT_FOUND or INVALID_REQUEST. */
export function inquiryOf(context: InquiryContext, name: string, erasedAtMs: number | undefined): TopicInquiry {
  const { image, clock } = context;
  if (erasedAtMs !== undefined && (erasedAtMs < 0 || erasedAtMs > horizonMs))
    throw new DomainError(
      'INVALID_REQUEST',
      `the erasure's time of ${erasedAtMs} ms is not between the years 1970 and 3000`,
    );
  const nowMs = Math.ceil(clock.wallMs());
  const topic = locateTopic(image, name);
  const state = isQueue(topic) ? image.topicByName(queuesTopic) : undefined;
  const topics = state === undefined ? [topic] : [topic, state];
  const configOf = (each: TopicImage): TopicConfig => effectiveTopicConfig(each, image.cluster, 1);
  const logs = topics.map((each) => ({ name: each.name, config: configOf(each) }));
  const schedule = scheduleOf(context.config, context.backup.isOn);
  const deadlines = deadlinesOf(erasedAtMs ?? nowMs, logs, schedule);
  return { ...deadlines, nowMs, schedule, topic, config: configOf(topic), scope: scopeOf(topic, topics) };
}

/** It matches by name, because a restored topic has another ID in earlier points and in other clusters' backups. */
export function scopeOf(topic: TopicImage, candidates: readonly NamedTopic[]): Scope {
  return candidates.flatMap(({ name, topicId, partitionCount }): Scope => {
    if (name === topic.name) return [{ topicId }];
    if (name === queuesTopic && isQueue(topic))
      return [{ topicId, partition: partitionOfId(topic.name, partitionCount) }];
    return [];
  });
}

export function scheduleOf({ broker, backup }: InquiryContext['config'], isOn: boolean): Schedule {
  return {
    compactionCheckMs: broker['compaction-check-ms'],
    retentionCheckMs: broker['retention-check-ms'],
    backup: {
      isOn,
      retentionMs: backup['retention-ms'],
      intervalMs: backup['interval-ms'],
      chunkMs: backup['chunk-ms'],
      deadlineMs: backup['erasure-deadline-ms'],
    },
  };
}
