/** Describes a planned import before it starts: its sizes, its groups, and what stays behind in Kafka. */

import { ListGroups } from '@fleetmq/kafka/messages';
import { DomainError, formatTopicPartition, isDomainError, mapConcurrently } from '@fleetmq/shared';
import { CommandError } from '../failure.ts';
import { countOf, listOf } from '../output/words.ts';
import { brokerDifferences } from './broker-settings.ts';
import { concurrentCalls } from './copier.ts';
import { type Difference, differenceNotes, groupDifferences, mergeDifferences } from './differences.ts';
import { checkKafka, isDenial, isTransient, refusal } from './failures.ts';
import { type GroupPlan, planGroups } from './group-rules.ts';
import type { GroupReader, SourceGroup } from './kafka-groups.ts';
import type { Extent, KafkaSource, SourceAcl, SourcePartition } from './kafka-source.ts';
import type { Plan, PlanOptions } from './plan.ts';
import { matcher } from './selection.ts';
import type { SourceSetting } from './settings.ts';
import type { ImportTarget } from './target.ts';

export interface Survey extends GroupPlan {
  /** By partition name. */
  readonly extents: ReadonlyMap<string, Extent>;
  /** By topic name. Undefined if Kafka does not report them to this user. */
  readonly sizes: ReadonlyMap<string, number> | undefined;
  readonly acls: readonly SourceAcl[];
  readonly differences: readonly Difference[];
  readonly problems: readonly CommandError[];
}

export async function surveyImport(
  source: KafkaSource,
  target: ImportTarget,
  plan: Plan,
  options: PlanOptions,
  groupReader: GroupReader,
): Promise<Survey> {
  const partitions = plan.topics.flatMap(({ source }) => source.partitions);
  const extents = await readExtents(source, partitions);
  const notes = [...plan.notes];
  const open = [...extents].filter(([, { stableOffset, endOffset }]) => stableOffset < endOffset).map(([name]) => name);
  if (open.length > 0) notes.push(`transactions are open, and must end before the import can finish: ${listOf(open)}`);

  const existing = new Set((await target.admin.groups.list(target.bounds)).map(({ groupId }) => groupId));
  const inKafka = await groupReader.read(new Set(plan.topics.map(({ name }) => name)));
  const facts = { extents, existing };
  const { groups, notes: groupNotes } = planGroups(inKafka, facts);
  notes.push(...groupNotes);

  const acls = await source.acls().catch((error: unknown) => {
    const hidden = isDenial(error) ? '; topics and groups that it may not describe are left out without notice' : '';
    notes.push(`ACLs are not listed: ${optionalFailure(error)}${hidden}`);
    return [];
  });
  if (acls.length > 0)
    notes.push(
      `${countOf(acls.length, 'ACL')}, and all users and quotas, are not imported; --print-acls writes commands for the ACLs`,
    );
  const brokerSettings = await source.brokerSettings().catch((error: unknown) => {
    notes.push(`the brokers' own settings are not listed: ${optionalFailure(error)}`);
    return [];
  });
  const differences = await readDifferences(source, target, plan, options, brokerSettings);
  notes.unshift(...differenceNotes(differences, plan.topics.length));
  const sizes = await source.sizes(partitions).catch((error: unknown) => {
    notes.push(`sizes are not listed: ${optionalFailure(error)}`);
    return undefined;
  });
  return { extents, sizes, groups, acls, notes, differences, problems: missingGroups(options.group ?? [], inKafka) };
}

async function readDifferences(
  source: KafkaSource,
  { admin, bounds }: ImportTarget,
  plan: Plan,
  options: PlanOptions,
  brokerSettings: readonly SourceSetting[],
): Promise<Difference[]> {
  const isSelected = matcher(options.group ?? ['*']);
  const found = plan.topics.map(({ differences }) => differences);
  for (const brokerId of source.brokerIds) {
    const { errorCode, groups } = await source.callBroker(brokerId, ListGroups, {});
    checkKafka(errorCode, 'list the groups', 'Describe');
    found.push(groups.filter(({ groupId }) => isSelected(groupId)).flatMap(groupDifferences));
  }
  const { config } = await admin.clusterConfig.describe(bounds);
  found.push(brokerDifferences(brokerSettings, new Map(config.map(({ name, value }) => [name, value]))));
  return mergeDifferences(found.flat());
}

/** A misspelled name must not pass, because offsets cannot be imported once the topics are open. */
function missingGroups(selected: readonly string[], inKafka: readonly SourceGroup[]): CommandError[] {
  const ids = inKafka.map(({ groupId }) => groupId);
  const missing = selected.filter((name) => name !== '*' && !ids.some(matcher([name])));
  if (missing.length === 0) return [];
  const message = `Kafka has no offsets in these topics for group ${listOf(missing)}`;
  return [refusal('GROUP_NOT_FOUND', message, 'correct --group, or leave it out to import all groups')];
}

/** Asks FleetMQ whether it would create each new topic. */
export async function creationProblems({ admin, bounds }: ImportTarget, { topics }: Plan): Promise<CommandError[]> {
  const added = topics.filter(({ storedPartitionCount }) => storedPartitionCount === 0);
  const problems = await mapConcurrently(
    added,
    concurrentCalls,
    async ({ name, partitionCount, replicationFactor, config }) => {
      try {
        await admin.topics.create(name, {
          ...bounds,
          partitions: partitionCount,
          replicationFactor,
          config,
          validateOnly: true,
        });
        return [];
      } catch (error) {
        if (!isDomainError(error) || error.retriable) throw error;
        // An import does not need CREATE, and the plan has its own check for existing topics.
        if (error.code === 'TOPIC_ALREADY_EXISTS' || error.code === 'UNAUTHORIZED') return [];
        return [
          refusal(
            error.code,
            `topic ${name} cannot be created: ${error.message}`,
            'correct that, or add --exclude-topic',
          ),
        ];
      }
    },
  );
  return problems.flat();
}

/** It also fetches from each topic, because reading extents does not need the permission to read records. */
export async function readExtents(
  source: KafkaSource,
  partitions: readonly SourcePartition[],
): Promise<Map<string, Extent>> {
  const extents = new Map<string, Extent>();
  for (const [leaderId, led] of Map.groupBy(partitions, ({ leaderId }) => leaderId)) {
    if (leaderId < 0) throw new DomainError('NOT_AVAILABLE', `a partition of ${led[0]?.topic} has no leader in Kafka`);
    const probes = [];
    for (const [index, extent] of (await source.extents(leaderId, led)).entries()) {
      const each = led[index] as SourcePartition;
      if (extent instanceof DomainError) throw extent;
      extents.set(formatTopicPartition(each.topic, each.partition), extent);
      if (each.partition === 0) probes.push({ ...each, offset: extent.stableOffset, maxBytes: 1 });
    }
    if (probes.length > 0) await source.fetch(leaderId, probes, 0);
  }
  return extents;
}

/** Hosted services leave out or restrict these calls, and an import does not depend on them. */
function optionalFailure(error: unknown): string {
  if (error instanceof CommandError || isTransient(error)) return error.message;
  throw error;
}
