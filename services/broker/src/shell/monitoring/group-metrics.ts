/**
 * Consumer lag of the groups that this broker coordinates, with or without members. It is measured only when the
 * metrics are collected, and reads the coordinators' state without writing to their logs.
 */
import type { Group } from '@fleetmq/coordinator';
import { groupsTopic } from '@fleetmq/metadata';
import type { MetadataWatch } from '@fleetmq/metadata/link';
import { isDomainError } from '@fleetmq/shared';
import type { MetricsRegistry, Reading } from '@fleetmq/shared/node';
import { type Lag, measureLag } from '../coordinators/group-lag.ts';
import type { GroupHost, Groups } from '../coordinators/groups.ts';
import type { PeerQuestions } from '../coordinators/peer-questions.ts';

export interface GroupMetricsParts {
  readonly groups: Groups;
  readonly peers: PeerQuestions;
  readonly watch: MetadataWatch;
}

interface TopicLag extends Lag {
  readonly groupId: string;
  readonly memberCount: number;
  readonly activeAtMs: number;
  readonly topic: string;
}

interface Measurement {
  /** At most `seriesMax` entries. */
  readonly lags: readonly TopicLag[];
  readonly omitted: number;
}

export function observeGroups(registry: MetricsRegistry, parts: GroupMetricsParts, seriesMax: number): void {
  let pending: Promise<Measurement> | undefined;
  const add = (name: string, help: string, labels: string[], read: (found: Measurement) => Reading[]): void =>
    registry.sampled({ name: `fleetmq_group_${name}`, help, labels, seriesMax }, () => {
      pending ??= measure(parts, seriesMax).finally(() => {
        pending = undefined;
      });
      return pending.then(read);
    });
  add(
    'lag_records',
    'Offsets that the group has yet to commit, including deleted ones.',
    ['group', 'topic'],
    ({ lags }) =>
      lags.flatMap(({ groupId, topic, records: value }) =>
        value === undefined ? [] : { labels: [groupId, topic], value },
      ),
  );
  add('lag_seconds', 'Age of the oldest record that the group has not committed.', ['group', 'topic'], ({ lags }) =>
    lags.flatMap(({ groupId, topic, ms }) => (ms === undefined ? [] : { labels: [groupId, topic], value: ms / 1_000 })),
  );
  add('members', 'Members of each group whose lag is reported.', ['group'], ({ lags }) => {
    const counts = new Map(lags.map(({ groupId, memberCount }) => [groupId, memberCount]));
    return [...counts].map(([groupId, value]) => ({ labels: [groupId], value }));
  });
  add('omitted_series', 'Pairs of group and topic that exceed limits.metric-series.', [], ({ omitted }) => [
    { value: omitted },
  ]);
}

async function measure(parts: GroupMetricsParts, seriesMax: number): Promise<Measurement> {
  const topics = (name: string) => parts.watch.image.topicByName(name);
  const groups = (await loadHosts(parts)).flatMap(({ coordinator }) =>
    [...coordinator.groups].map(([groupId, group]) => {
      const activity = { memberCount: group.members.size, activeAtMs: lastActiveMs(group) };
      return { groupId, ...activity, offsets: coordinator.progress(groupId, topics) };
    }),
  );
  const found = await measureLag(groups, parts.peers.lagLookups(new AbortController().signal));
  const lags = groups.flatMap(({ groupId, memberCount, activeAtMs }, index) =>
    [...(found[index]?.byTopic ?? [])].map(([topic, lag]) => ({ groupId, memberCount, activeAtMs, topic, ...lag })),
  );
  if (lags.length > seriesMax) lags.sort(compareLags);
  return { lags: lags.slice(0, seriesMax), omitted: Math.max(0, lags.length - seriesMax) };
}

/** An abandoned group's lag grows forever, so lag decides only among groups that are equally active. */
function compareLags(a: TopicLag, b: TopicLag): number {
  return b.activeAtMs - a.activeAtMs || (b.ms ?? 0) - (a.ms ?? 0) || (b.records ?? 0) - (a.records ?? 0);
}

/** When the group last had a member or a commit. All groups with members get the same, highest value. */
function lastActiveMs({ members, head, offsets }: Group): number {
  if (members.size > 0) return Number.MAX_SAFE_INTEGER;
  return [...offsets.values()].reduce((last, { committedAtMs }) => Math.max(last, committedAtMs), head.emptySinceMs);
}

/** Loads the partitions that nobody has used since a failover. One that fails to load does not hide the others. */
export async function loadHosts({ groups, watch }: GroupMetricsParts): Promise<GroupHost[]> {
  if (!watch.isLoaded) return [];
  const length = watch.image.topicByName(groupsTopic)?.partitionCount ?? 0;
  const hosts = Array.from({ length }, (_, partition) =>
    groups.hostAt(partition, 'internal').catch((error: unknown) => {
      if (isDomainError(error)) return [];
      throw error;
    }),
  );
  return (await Promise.all(hosts)).flat();
}
