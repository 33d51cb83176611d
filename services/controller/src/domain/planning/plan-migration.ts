/**
 * Plans the migration of an old release's metadata to the lowest level at which nodes serve. Brokers migrate nothing themselves,
 * because they read every stored format.
 *
 * Invariants: the migration never changes what retention deletes from an existing topic. Each step follows from the metadata
 * alone, and the last one reaches `servedLevel`, so a migration that was interrupted anywhere continues to the same result.
 */
import {
  type AclRule,
  effectiveTopicConfig,
  hasSegmentMarker,
  isInternalTopic,
  levelOf,
  segmentGranularity,
  segmentMarker,
  servedLevel,
  type TopicImage,
} from '@fleetmq/metadata';
import { certificateNamedBy, isClusterCreate } from '@fleetmq/security';
import { assert } from '@fleetmq/shared';
import type { AlterConfig, SetFeatures } from '../commands.ts';
import { type MetadataView, metadataLevel } from '../view.ts';

/** The last level at which a `compact,delete` topic loses only whole segments by default. It can store `segmentMarker`. */
const markingLevel = 16;
/** The level from which `retention.granularity` can be stored. */
export const granularityLevel = 20;
/** The level from which rules for whole certificate subjects, and for CREATE on the cluster, apply. */
const kafkaAclsLevel = 20;
/** The level from which removed data leaves the disks and the backup by a deadline. */
const removalLevel = 22;
const namesMax = 10;

/** Returns the commands to propose next, in any order. None may be proposed while `awaitedBrokers` returns a broker. */
export function planMigrationStep(view: MetadataView): readonly (SetFeatures | AlterConfig)[] {
  const level = metadataLevel(view);
  assert(level < servedLevel.level, 'the metadata needs no migration');
  if (level < markingLevel) return [raiseTo(markingLevel)];
  if (level === markingLevel) {
    const unmarked = view.topics().filter((topic) => expiresKeys(view, topic) && !hasSegmentMarker(topic.config));
    if (unmarked.length > 0) return unmarked.map((topic) => alter(topic, segmentMarker, []));
  }
  if (level < granularityLevel) return [raiseTo(granularityLevel)];
  const marked = view.topics().filter(({ config }) => hasSegmentMarker(config) && !config.has(segmentGranularity[0]));
  if (marked.length > 0) return marked.map((topic) => alter(topic, segmentGranularity, [segmentMarker[0]]));
  return [raiseTo(servedLevel.level)];
}

/** Returns the brokers that last registered with a release that does not support the migrated metadata. */
export function awaitedBrokers(view: MetadataView): number[] {
  const old = view.brokers().filter(({ features }) => levelOf(features, servedLevel.name) < servedLevel.level);
  return old.map(({ brokerId }) => brokerId);
}

/** Describes the remaining effects that need the operator's consent, each as a phrase that follows "would". */
export function migrationEffects(view: MetadataView): string[] {
  const level = metadataLevel(view);
  const effects: string[] = [];
  const rules = level < kafkaAclsLevel ? view.security.list('acl').filter(wasIgnored) : [];
  if (rules.length > 0) effects.push(`activate ACLs that were stored but ignored: ${listOf(rules.map(describeRule))}`);
  const topics = level < removalLevel ? view.topics().filter((topic) => hasRemovedData(view, topic)) : [];
  if (topics.length > 0) {
    const what = 'the last copies of what is already deleted (erased records, replaced rows and finished jobs)';
    const names = listOf(topics.map(({ name }) => name));
    effects.push(`remove ${what} from the disks and the backup by a deadline, in these topics: ${names}`);
  }
  return effects;
}

function raiseTo(level: number): SetFeatures {
  return { kind: 'set-features', levels: new Map([[servedLevel.name, level]]) };
}

function alter({ topicId }: TopicImage, setting: readonly [string, string], remove: string[]): AlterConfig {
  return { kind: 'alter-config', topicId, set: new Map([setting]), remove };
}

function expiresKeys(view: MetadataView, topic: TopicImage): boolean {
  const { compacts, deletes } = effectiveTopicConfig(topic, view.cluster, 1);
  return compacts && deletes;
}

function hasRemovedData(view: MetadataView, topic: TopicImage): boolean {
  const { compacts, isErasable, isQueue } = effectiveTopicConfig(topic, view.cluster, 1);
  return !isInternalTopic(topic.name) && Boolean(compacts || isErasable || isQueue);
}

function wasIgnored(rule: AclRule): boolean {
  return (rule.allow && isClusterCreate(rule)) || certificateNamedBy(rule.principal) !== undefined;
}

function describeRule({ allow, principal, operation, resourceType, resourceName, prefixed }: AclRule): string {
  const name = JSON.stringify(prefixed ? `${resourceName}*` : resourceName);
  const resource = resourceType === 'cluster' ? 'the cluster' : `${resourceType} ${name}`;
  return `${allow ? 'allow' : 'deny'} ${JSON.stringify(principal)} to ${operation} ${resource}`;
}

function listOf(items: readonly string[]): string {
  const more = items.length > namesMax ? ` and ${items.length - namesMax} more` : '';
  return items.slice(0, namesMax).join(', ') + more;
}
