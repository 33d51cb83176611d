/** Derives a topic's settings when they change, and not for each message. The metadata replaces an image that changes. */
import { type ClusterImage, effectiveTopicConfig, type TopicConfig, type TopicImage } from '@fleetmq/metadata';

/** A gateway does not use the one setting that depends on a partition's replicas. */
type GatewayTopicConfig = Omit<TopicConfig, 'minInsyncReplicas'>;

const derived = new WeakMap<TopicImage, { readonly cluster: ClusterImage; readonly config: GatewayTopicConfig }>();

export function configOf(topic: TopicImage, cluster: ClusterImage): GatewayTopicConfig {
  const known = derived.get(topic);
  if (known?.cluster === cluster) return known.config;
  const config = effectiveTopicConfig(topic, cluster, 1);
  derived.set(topic, { cluster, config });
  return config;
}
