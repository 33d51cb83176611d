/**
 * Plans the commands that raise feature levels without changing what retention deletes from an existing topic. Every
 * prefix of a plan is safe, so an interrupted upgrade can be repeated.
 */
import {
  effectiveTopicConfig,
  granularityLevel,
  hasLevel,
  hasSegmentMarker,
  recordExpiryLevel,
  segmentGranularity,
  segmentMarker,
  type TopicImage,
} from '@fleetmq/metadata';
import type { AlterConfig, SetFeatures } from '../commands.ts';
import type { MetadataView } from '../view.ts';

export interface UpgradePlan {
  readonly commands: readonly (SetFeatures | AlterConfig)[];
  /** Tells the operator which topics keep their rule, and how to change it. */
  readonly note?: string;
}

const namesMax = 10;

export function planUpgrade(view: MetadataView, raise: SetFeatures): UpgradePlan {
  const passes = hasLevel(raise.levels, recordExpiryLevel) && !hasLevel(view.cluster.features, recordExpiryLevel);
  const canStore = hasLevel(raise.levels, granularityLevel);
  const kept = view.topics().filter((topic) => {
    const { compacts, deletes } = effectiveTopicConfig(topic, view.cluster, 1);
    if (passes) return compacts && deletes;
    return canStore && hasSegmentMarker(topic.config) && !topic.config.has(segmentGranularity[0]);
  });
  if (kept.length === 0) return { commands: [raise] };

  const alter = (setting: readonly [string, string], ...remove: string[]): AlterConfig[] =>
    kept.map(({ topicId }) => ({ kind: 'alter-config', topicId, set: new Map([setting]), remove }));
  // This level can store the marker, and does not yet expire records.
  const prepare: SetFeatures = { ...raise, levels: new Map([[recordExpiryLevel.name, recordExpiryLevel.level - 1]]) };
  const before = passes ? [prepare, ...alter(segmentMarker)] : [];
  const after = canStore ? alter(segmentGranularity, segmentMarker[0]) : [];
  return { commands: [...before, raise, ...after], note: noteOf(kept, canStore) };
}

function noteOf(topics: readonly TopicImage[], canStore: boolean): string {
  const names = topics.slice(0, namesMax).map(({ name }) => name);
  const more = topics.length > namesMax ? ` and ${topics.length - namesMax} more` : '';
  const change = canStore ? '-c retention.granularity=record' : `--remove ${segmentMarker[0]}`;
  return `Retention continues to delete only whole segments of these compact,delete topics: ${names.join(', ')}${more}. To expire each key at retention.ms, as new topics do, run "fleetmq topic alter TOPIC ${change}".`;
}
