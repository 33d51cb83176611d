/**
 * Plans a restore: which topics it creates, where each partition ends, which transactions it commits, and which offsets
 * and security entries it sets. Planning only reads. This file orders the decisions, and the `plan-` files make them.
 */
import { create } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import { type RestorePlan, RestorePlanSchema } from '@fleetmq/gen/broker/archive';
import { compareText, isBackedUp, isQueue, type TopicImage } from '@fleetmq/metadata';
import { topicStateMessage } from '@fleetmq/metadata/wire';
import { randomId } from '@fleetmq/shared';
import { keyOf, type Range } from '../../../domain/backup/position.ts';
import { rangeToProto } from '../../../wire/backup/positions.ts';
import { chooseBackup, summarizeBackup } from '../catalog.ts';
import { Problems } from '../problems.ts';
import { findCut } from './cut-finder.ts';
import {
  warnOfChanges,
  warnOfExclusion,
  warnOfLag,
  warnOfMisdated,
  warnOfRetention,
  warnOfTiering,
} from './plan-notes.ts';
import { offsetsOf } from './plan-offsets.ts';
import { addLagging, addMissing, chooseBorrowed, sourcesOf, withCopies, withinRetention } from './plan-ranges.ts';
import {
  checkRequest,
  type PlannerOptions,
  type RestoreRequest,
  refuseSecured,
  type TopicDraft,
} from './plan-request.ts';
import { clusterEntriesOf, imageOf, settingsOf } from './plan-settings.ts';
import { QueueStates } from './queue-states.ts';
import { choosePoints } from './restore-points.ts';

export async function planRestore(request: RestoreRequest, options: PlannerOptions): Promise<RestorePlan> {
  const { image, random, nowMs, signal } = options;
  const isWhole = request.topic === '';
  checkRequest(request, image);
  const notes: string[] = [];
  const backup = await chooseBackup(options, { ...request, isOwnWanted: !isWhole }, notes, signal);
  const points = await choosePoints(backup, { ...request, nowMs }, notes, signal);
  if (request.refusesSecured === true) refuseSecured(backup, points.metadata);
  warnOfChanges(points, notes);
  const archived = [...points.metadata.topics, ...points.newTopics].filter(
    ({ state }) => isWhole || state?.internal || state?.name === request.topic,
  );
  const backedUp = archived.map(imageOf).filter(isBackedUp);
  const stored = backedUp.flatMap((topic) => sourcesOf(topic, points));
  const sources = await withCopies(stored, backup, signal);
  const problems = new Problems();
  const reader = { ...backup, signal };
  const queues = new QueueStates();
  const { cut, completedCount, groups, hasMisdated } = await findCut(sources, points, problems, queues, reader);
  if (hasMisdated) warnOfMisdated(points, notes);
  if (completedCount > 0)
    notes.push(`Records from just after that time are included to complete ${completedCount} transactions.`);

  const byTopic = Map.groupBy(sources, ({ range }) => range.topicId);
  const whole = archived
    .flatMap((topic): TopicDraft[] => {
      const source = imageOf(topic);
      const ranges = (byTopic.get(source.topicId) ?? [])
        .map(({ range }) => ({ ...range, endOffset: cut.offsetOf(keyOf(range)) }))
        .filter(({ endOffset }) => endOffset > 0);
      // A whole-cluster restore leaves out a topic created between the points, unless it has records from before the
      // requested time.
      if (source.internal || (points.newTopics.includes(topic) && ranges.length === 0 && isWhole)) return [];
      return [
        { source, ranges, name: request.newName || source.name, ...settingsOf(topic, request, points, image, notes) },
      ];
    })
    .sort((a, b) => compareText(a.name, b.name));
  const topics = await withinRetention(whole, request, options, notes, reader);
  const borrowed = await chooseBorrowed(topics, options, notes, reader);
  await addMissing(topics, borrowed, problems, reader);
  addLagging(sources, problems);
  warnOfExclusion(topics, points, notes);
  warnOfLag(sources, backup, points, notes);
  const offsets = offsetsOf(groups, topics, notes);
  const { security, clusterConfig } = isWhole
    ? clusterEntriesOf(points.metadata, image, notes)
    : { security: [], clusterConfig: {} };
  const timeMs = Math.min(points.timeMs, points.after.timeMs);
  warnOfRetention(topics, new Map([...Object.entries(clusterConfig), ...image.cluster.config]), nowMs - timeMs, notes);
  warnOfTiering(topics, borrowed, options, notes);
  return create(RestorePlanSchema, {
    summary: {
      restoreId: `${Math.floor(nowMs)}-${randomId(random, 4)}`,
      clusterId: backup.archive.clusterId,
      source: summarizeBackup(backup),
      time: timestampFromMs(timeMs),
      wholeCluster: isWhole,
      topics: topics.map(summaryOf),
      groupCount: new Set(offsets.map(({ groupId }) => groupId)).size,
      ...countEntries(security),
      notes,
      problems: problems.toMessages(),
    },
    topics: topics.map(({ source, name, config, replicationFactor, ranges }) => ({
      topic: { state: topicStateMessage({ ...source, name, config }), replicationFactor },
      ranges: ranges.map(rangeToProto),
      borrowedPartitions: ranges.filter((range) => borrowed.has(range)).map(({ partition }) => partition),
      ...(isQueue({ config }) && queues.plan(source.topicId, endOffsetsOf(source, ranges))),
    })),
    offsets,
    committed: [...cut.committed],
    producerIdShift: BigInt(`0x${randomId(random, 7)}`),
    security,
    clusterConfig,
    fromSource: backup.isSource,
  });
}

function endOffsetsOf({ partitionCount }: TopicImage, ranges: readonly Range[]): number[] {
  const offsets = new Array<number>(partitionCount).fill(0);
  for (const { partition, endOffset } of ranges) offsets[partition] = endOffset;
  return offsets;
}

function summaryOf({ name, source, replicationFactor, ranges }: TopicDraft) {
  const offsetCount = BigInt(ranges.reduce((sum, { startOffset, endOffset }) => sum + endOffset - startOffset, 0));
  return { name, sourceName: source.name, partitionCount: source.partitionCount, replicationFactor, offsetCount };
}

function countEntries(security: RestorePlan['security']) {
  const countOf = (kind: string): number => security.filter(({ entry }) => entry.case === kind).length;
  return {
    userCount: countOf('user'),
    aclCount: countOf('acl') + countOf('partitionAcl'),
    quotaCount: countOf('quota'),
  };
}
