/**
 * Writes the remarks in a plan's `notes` field, which warn an operator of what the restore will lack or do. They never
 * change what is restored.
 */
import { effectiveTopicConfig, isBackedUp, isTiered } from '@fleetmq/metadata';
import type { Range } from '../../../domain/backup/position.ts';
import { type ClusterBackup, formatTime, type Stores } from '../catalog.ts';
import type { NamedSource } from './cut-finder.ts';
import { listed, type TopicDraft } from './plan-request.ts';
import { imageOf } from './plan-settings.ts';
import type { ChosenPoints } from './restore-points.ts';

const staleMs = 3_600_000;

export function warnOfChanges(points: ChosenPoints, notes: string[]): void {
  if (points.before !== undefined && points.hasLaterChanges) {
    const [from, to] = [formatTime(points.before.timeMs), formatTime(points.after.timeMs)];
    notes.push(
      `Topics, settings, users or access rules changed between ${from} and ${to}. They are restored as of the earlier time, so restore to the later one to include the changes.`,
    );
  }
}

export function warnOfMisdated({ before, after }: ChosenPoints, notes: string[]): void {
  if (before === undefined) return;
  const [from, to] = [formatTime(before.timeMs), formatTime(after.timeMs)];
  notes.push(
    `Records written between ${from} and ${to} were dated by a clock that was ahead, so the restore cannot end exactly at the requested time. Those with impossible times are included. A restore to either of these two times is exact.`,
  );
}

export function warnOfExclusion(
  topics: readonly TopicDraft[],
  { before, laterTopics = [] }: ChosenPoints,
  notes: string[],
): void {
  const empty = topics.filter(({ source }) => !isBackedUp(source)).map(({ name }) => name);
  if (empty.length > 0)
    notes.push(`These topics had backup.enable=false, so they are restored without records: ${listed(empty)}.`);
  const laterIds = new Set(laterTopics.map(imageOf).flatMap((topic) => (isBackedUp(topic) ? [] : topic.topicId)));
  const ended = topics.filter(({ source }) => isBackedUp(source) && laterIds.has(source.topicId));
  if (before === undefined || ended.length === 0) return;
  const names = listed(ended.map(({ name }) => name));
  notes.push(
    `These topics got backup.enable=false around that time, so they lack all that was written after ${formatTime(before.timeMs)}, including by transactions: ${names}.`,
  );
}

export function warnOfLag(
  sources: readonly NamedSource[],
  { history }: ClusterBackup,
  points: ChosenPoints,
  notes: string[],
): void {
  const complete = history.points.findLast(({ isComplete, round }) => isComplete && round < points.after.round);
  const isLagging = sources.some(({ position }) => position.behindSinceMs !== 0);
  if (isLagging && complete !== undefined) {
    notes.push(
      `Some partitions were not fully backed up at that time, so transactions that wrote to them may be incomplete. The backup was last complete at ${formatTime(complete.timeMs)}.`,
    );
  }
  if (points.before !== undefined && sources.some(({ isInterrupted }) => isInterrupted)) {
    notes.push(
      `The backup of some partitions restarted around that time. That does not affect a restore to ${formatTime(points.before.timeMs)}.`,
    );
  }
}

/**
 * Warns that retention may delete records as soon as they are restored, because they keep their append times. The
 * warning appears if the restored state is older than an hour, or older than a tenth of the topic's `retention.ms`.
 */
export function warnOfRetention(
  topics: readonly TopicDraft[],
  config: ReadonlyMap<string, string>,
  ageMs: number,
  notes: string[],
): void {
  const expiring = topics.filter((topic) => {
    const { deletes, retentionMs } = effectiveTopicConfig(topic, { config }, topic.replicationFactor);
    return deletes && retentionMs !== undefined && ageMs > Math.min(staleMs, retentionMs / 10);
  });
  if (expiring.length === 0) return;
  const names = listed(expiring.map(({ name }) => name));
  notes.push(
    `Retention applies as soon as the topics open, and may delete the oldest records of ${names}. To keep them, restore with retention.ms=-1.`,
  );
}

export function warnOfTiering(
  topics: readonly TopicDraft[],
  borrowed: ReadonlySet<Range>,
  { own }: Stores,
  notes: string[],
): void {
  const names = topics.filter(({ config }) => isTiered(config)).map(({ name }) => name);
  if (names.length === 0) return;
  notes.push(
    own === undefined
      ? `This cluster has no backup.url, so these tiered topics must fit on its disks: ${listed(names)}.`
      : `The old records of these tiered topics are copied to this cluster's backup.url, which needs space for them: ${listed(names)}.`,
  );
  if (borrowed.size > 0)
    notes.push('The topics open before those records have been copied, so keep this backup until the restore is done.');
}
