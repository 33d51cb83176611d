/** Compares the topics of finished imports with Kafka, and appends the records that have arrived there since. */
import type { ImportTopic } from '@fleetmq/gen/client/import';
import { formatTopicPartition, isDomainError, mapConcurrently } from '@fleetmq/shared';
import { CommandError } from '../failure.ts';
import { countOf, listOf } from '../output/words.ts';
import { liveMembers, type Observation, openTransactions, untilQuiet } from './activity.ts';
import { concurrentCalls, copyPass } from './copier.ts';
import { isTransient, refusal } from './failures.ts';
import type { GroupOffset, SourceGroup } from './kafka-groups.ts';
import type { SourceTopic } from './kafka-source.ts';
import { LateCopy, type LateOptions } from './late-copy.ts';
import { type ImportContext, persist } from './running-import.ts';
import { isImportable, isPattern, topicMatcher } from './selection.ts';
import { readExtents } from './survey.ts';

export interface LatePartition {
  readonly topic: string;
  readonly partition: number;
  /** Both are Kafka's offsets. */
  readonly fromOffset: bigint;
  readonly toOffset: bigint;
  readonly recordCount: number;
}

export interface LateReport {
  readonly lateRecords: number;
  readonly partitions: readonly LatePartition[];
  /** What else Kafka has, or had, that FleetMQ lacks. */
  readonly warnings: readonly string[];
  /** Describes the open transactions, from whose start on nothing can be read yet. */
  readonly openTransactions: string | undefined;
  /** False if there was no time to count all records. */
  readonly isComplete: boolean;
}

interface LateTopics {
  readonly topics: readonly { readonly stored: ImportTopic; readonly source: SourceTopic }[];
  /** Why the other selected topics cannot be compared. */
  readonly warnings: readonly string[];
  readonly hasFinishedImport: boolean;
}

/** Kafka may have been in use for weeks since the import, and a refusal should not read all of that. */
const refusalCountMs = 10_000;

/** Adds what has arrived late to the refusal of a repeated import, which keeps its code even if the comparison fails. */
export async function withLateArrivals(context: ImportContext, { failure }: CommandError): Promise<CommandError> {
  const extended = (findings: readonly string[], advice = failure.advice): CommandError =>
    new CommandError({ ...failure, message: [failure.message, ...findings].join('; '), advice });
  try {
    const selected = await selectTopics(context);
    if (selected.topics.length === 0) return extended(selected.hasFinishedImport ? selected.warnings : []);
    const report = await readLate(context, selected, 'count', refusalCountMs);
    const findings = [describeLate(report), report.openTransactions ?? [], report.warnings].flat();
    if (report.partitions.length === 0 && report.openTransactions === undefined) return extended(findings);
    return extended(findings, "stop Kafka's producers, and add --append-late to copy the late records to new offsets");
  } catch (error) {
    if (!(error instanceof CommandError) && !isTransient(error)) throw error;
    return extended([`the comparison with Kafka failed: ${error.message}`]);
  }
}

export async function copyLate(
  context: ImportContext,
  mode: LateOptions['mode'],
  quietMs: number | undefined,
): Promise<LateReport> {
  const { topics, warnings } = await selectTopics(context);
  if (topics.length === 0) {
    const message = ['no selected topic can take late records', ...warnings].join('; ');
    throw refusal('TOPIC_NOT_FOUND', message, 'check --topic; to start or finish an import, leave out --append-late');
  }
  const names = new Set(topics.map(({ stored }) => stored.name));
  if (quietMs !== undefined && mode === 'append') await untilQuiet(() => observe(context, names), quietMs, context);
  if (mode === 'append') await persist(context, () => addPartitions(context));
  return await readLate(context, await selectTopics(context), mode, Number.POSITIVE_INFINITY);
}

export function describeLate({ lateRecords, partitions, isComplete }: LateReport): string {
  if (partitions.length === 0 && isComplete) return 'the import has finished, and there are no late records to copy';
  const where = partitions.map(
    ({ topic, partition, fromOffset, recordCount }) =>
      `${recordCount} in ${formatTopicPartition(topic, partition)} from offset ${fromOffset}`,
  );
  const count = `${isComplete ? '' : 'at least '}${countOf(lateRecords, 'record')}`;
  return `since the import finished, Kafka has received ${count} that FleetMQ lacks: ${listOf(where)}`;
}

async function selectTopics(context: ImportContext): Promise<LateTopics> {
  const { source, target, options } = context;
  const [all, finished] = await persist(context, () => Promise.all([source.topics(), target.finishedTopics()]));
  const isSelected = topicMatcher(options);
  const imported = new Map(finished.map((each) => [each.name, each]));
  const selected = all.filter(
    (each) => isSelected(each.name) && (imported.has(each.name) || isImportable(each, options)),
  );
  const obstacleOf = ({ name, sourceId }: SourceTopic): string => {
    const stored = imported.get(name);
    if (stored === undefined)
      return 'no import has finished for these topics, which need one of their own with --topic';
    if (stored.sourceId !== sourceId)
      return 'these topics were copied from another cluster, or have been recreated in Kafka';
    return stored.hasEnds ? '' : 'topics that were imported below feature level 22 cannot be compared';
  };
  const byObstacle = Map.groupBy(selected, obstacleOf);
  const topics = (byObstacle.get('') ?? []).map((source) => ({
    source,
    stored: imported.get(source.name) as ImportTopic,
  }));
  byObstacle.delete('');
  const warnings = [...byObstacle].map(([obstacle, which]) => `${obstacle}: ${listOf(which.map(({ name }) => name))}`);
  const missing = (options.topic ?? []).filter((name) => !isPattern(name) && !all.some((each) => each.name === name));
  if (missing.length > 0) warnings.push(`Kafka has no topic named ${listOf(missing)}`);
  return { topics, warnings, hasFinishedImport: selected.some(({ name }) => imported.has(name)) };
}

function observe(context: ImportContext, names: ReadonlySet<string>): Promise<Observation> {
  const { source, groups } = context;
  return persist(context, async () => {
    const partitions = (await source.topics()).flatMap(({ name, partitions }) => (names.has(name) ? partitions : []));
    return { groups: await groups.read(names), extents: await readExtents(source, partitions) };
  });
}

async function addPartitions(context: ImportContext): Promise<void> {
  const { target, say } = context;
  for (const { stored, source } of (await selectTopics(context)).topics) {
    if (stored.partitionCount >= source.partitions.length) continue;
    // The late records keep the partitions that they have in Kafka.
    await target.admin.topics.addPartitions(stored.name, source.partitions.length, { ...target.bounds, force: true });
    say(`${stored.name} now has ${source.partitions.length} partitions, as it does in Kafka`);
  }
}

async function readLate(
  context: ImportContext,
  { topics, warnings }: LateTopics,
  mode: LateOptions['mode'],
  limitMs: number,
): Promise<LateReport> {
  const copies = topics.flatMap(({ stored: { importId, partitionCount }, source }) =>
    source.partitions.map(
      (each) => new LateCopy(each, { ...context, importId, mode, isNew: each.partition >= partitionCount }),
    ),
  );
  const deadlineMs = performance.now() + limitMs;
  await persist(context, async (onProgress) => {
    do {
      const unfinished = copies.filter(({ isDone }) => !isDone);
      relocate(unfinished, topics, await context.source.topics());
      const { hasProgressed, problem } = await copyPass(context.source, unfinished, context.signal);
      if (hasProgressed) onProgress();
      if (problem !== undefined) throw problem;
    } while (copies.some(({ isDone }) => !isDone) && performance.now() < deadlineMs);
  });

  const names = new Set(topics.map(({ stored }) => stored.name));
  const groupWarnings = await persist(context, () => compareGroups(context, names));
  const deleted = copies
    .filter(({ deletedOffsets }) => deletedOffsets > 0)
    .map(({ name, deletedOffsets }) => `${countOf(deletedOffsets, 'offset')} of ${name}`);
  const losses = deleted.length > 0 ? [`Kafka has already deleted late records: ${listOf(deleted)}`] : [];
  return {
    lateRecords: copies.reduce((sum, { recordCount }) => sum + recordCount, 0),
    partitions: copies
      .filter(({ recordCount, isDone }) => recordCount > 0 || !isDone)
      .map(({ source: { topic, partition }, fromOffset = 0, targetOffset, recordCount }) => ({
        topic,
        partition,
        fromOffset: BigInt(fromOffset),
        toOffset: BigInt(targetOffset),
        recordCount,
      })),
    warnings: [...losses, ...warnings, ...groupWarnings],
    openTransactions: openTransactions(new Map(copies.map(({ name, extent }) => [name, extent]))),
    isComplete: copies.every(({ isDone }) => isDone),
  };
}

/** Follows Kafka's leaders. Throws if a topic has been recreated. */
function relocate(copies: readonly LateCopy[], topics: LateTopics['topics'], all: readonly SourceTopic[]): void {
  const now = new Map(all.map((topic) => [topic.name, topic]));
  for (const { name, sourceId } of topics.map(({ stored }) => stored)) {
    if ((now.get(name)?.sourceId ?? sourceId) !== sourceId)
      throw refusal('SOURCE_CHANGED', `topic ${name} has been recreated in Kafka`, `add --exclude-topic ${name}`);
  }
  for (const copy of copies) copy.source = now.get(copy.source.topic)?.partitions[copy.source.partition] ?? copy.source;
}

async function compareGroups(context: ImportContext, topics: ReadonlySet<string>): Promise<string[]> {
  const { groups, extents } = await observe(context, topics);
  // An offset past Kafka's end has not come from reading, and the import has lowered it.
  const isInLog = ({ topic, partition, offset }: GroupOffset): boolean =>
    offset <= (extents.get(formatTopicPartition(topic, partition))?.endOffset ?? offset);
  const areAhead = await mapConcurrently(groups, concurrentCalls, (group) =>
    isAhead(context, { ...group, offsets: group.offsets.filter(isInLog) }),
  );
  const ahead = groups.filter((_, index) => areAhead[index]).map(({ groupId }) => groupId);
  const repeats = `groups that have read further in Kafka will get those records again: ${listOf(ahead)}`;
  return [liveMembers({ groups }) ?? [], ahead.length > 0 ? repeats : []].flat();
}

async function isAhead({ target }: ImportContext, { groupId, offsets }: SourceGroup): Promise<boolean> {
  try {
    const { lags } = await target.admin.groups.describe(groupId, target.bounds);
    const here = new Map(
      lags.map(({ topicPartition: at, committedOffset }) => [
        at && formatTopicPartition(at.topic, at.partition),
        committedOffset,
      ]),
    );
    return offsets.some(
      ({ topic, partition, offset }) => offset > (here.get(formatTopicPartition(topic, partition)) ?? 0),
    );
  } catch (error) {
    if (!isDomainError(error) || error.retriable) throw error;
    // An import needs no permission on the groups, and leaves out those whose IDs are invalid here.
    return error.code === 'GROUP_NOT_FOUND' && offsets.length > 0;
  }
}
