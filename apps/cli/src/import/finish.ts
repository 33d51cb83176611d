/**
 * Finishes an import: checks that Kafka has stopped changing, stores the latest settings and the groups' offsets, and opens
 * the topics.
 *
 * Invariant: the topics open only if every partition has been verified up to Kafka's end, and neither those ends nor the
 * groups' offsets have moved for the settling time.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { mapConcurrently } from '@fleetmq/shared/internal';
import { CommandError, exitCode } from '../failure.ts';
import { listOf } from '../output/words.ts';
import { concurrentCalls } from './copier.ts';
import { type GroupPlan, planGroups } from './group-rules.ts';
import { readGroups, type SourceGroup } from './kafka-groups.ts';
import { persist, type RunningImport } from './running-import.ts';
import { changedSettings, raisedRetention, settingsFor } from './settings.ts';
import type { StoredExtent } from './target.ts';

export interface Finished extends GroupPlan {
  /** By partition name. */
  readonly stored: ReadonlyMap<string, StoredExtent>;
}

/** The copy is intact, and the import can be finished once Kafka is idle. */
export class SourceActive extends CommandError {
  constructor(what: string, subjects: readonly string[]) {
    super({
      exitCode: exitCode.failed,
      code: 'SOURCE_ACTIVE',
      message: `${what} ${listOf(subjects)}, so the topics stay closed`,
      advice: 'stop the producers and consumers, and run this again; --follow keeps copying until then',
    });
  }
}

/** Rejects with SourceActive, which leaves the import as it is. */
export async function finishImport(running: RunningImport, settleMs: number): Promise<Finished> {
  const { context } = running;
  const { source, target, options, signal } = context;
  const groupsNow = () =>
    persist(context, async () => {
      // This refreshes the list of brokers, which a failure may have outdated.
      await source.topics();
      return await readGroups(source, options.group, new Set(running.topics.keys()));
    });

  await running.catchUp();
  const ends = new Map(running.partitions.map(({ name, extent }) => [name, extent?.endOffset]));
  const earlierGroups = await groupsNow();
  await sleep(settleMs, undefined, { signal });
  await assertIdle(running, ends);
  const groups = await groupsNow();
  assertGroupsIdle(earlierGroups, groups);

  const stored = await persist(context, () => confirmAll(running));
  const settingNotes = await persist(context, () => updateSettings(running, stored));
  const existing = new Set((await target.admin.groups.list(target.bounds)).map(({ groupId }) => groupId));
  const extents = new Map(running.partitions.map(({ name, extent }) => [name, extent]));
  const plan = planGroups(groups, { extents, existing });
  await mapConcurrently(plan.groups, concurrentCalls, ({ groupId, offsets }) =>
    persist(context, () => target.setOffsets(groupId, offsets)),
  );

  await assertIdle(running, ends);
  await persist(context, () => target.finish([...running.topics.keys()]));
  return { stored, groups: plan.groups, notes: [...settingNotes, ...plan.notes] };
}

async function assertIdle(running: RunningImport, ends: ReadonlyMap<string, number | undefined>): Promise<void> {
  await running.catchUp();
  const { partitions } = running;
  const written = partitions.filter(({ name, extent }) => extent?.endOffset !== ends.get(name));
  if (written.length > 0)
    throw new SourceActive(
      'Kafka is still receiving records in',
      written.map(({ name }) => name),
    );
  const open = partitions.filter(({ extent }) => extent?.stableOffset !== extent?.endOffset);
  if (open.length > 0)
    throw new SourceActive(
      'Kafka has an open transaction in',
      open.map(({ name, extent }) => `${name} from offset ${extent?.stableOffset}`),
    );
}

function assertGroupsIdle(earlier: readonly SourceGroup[], later: readonly SourceGroup[]): void {
  const idsOf = (groups: readonly SourceGroup[]): string[] => groups.map(({ groupId }) => groupId);
  const unstable = later.filter(({ isUnstable }) => isUnstable);
  if (unstable.length > 0)
    throw new SourceActive('Kafka has an open transaction with the offsets of group', idsOf(unstable));
  const positionsOf = ({ offsets }: SourceGroup): string =>
    offsets.map(({ topic, partition, offset }) => [topic, partition, offset]).join();
  const before = new Map(earlier.map((group) => [group.groupId, positionsOf(group)]));
  const moved = later.filter((group) => before.get(group.groupId) !== positionsOf(group));
  if (moved.length > 0) throw new SourceActive('Kafka is still receiving commits from group', idsOf(moved));
}

async function confirmAll(running: RunningImport): Promise<Map<string, StoredExtent>> {
  const entries = await mapConcurrently(running.partitions, concurrentCalls, async (copy) => {
    const stored = await copy.confirm();
    if (stored === undefined) throw new SourceActive('another command has changed the copy of', [copy.name]);
    return [copy.name, stored] as const;
  });
  return new Map(entries);
}

/** Returns a note for each setting that it changes. */
async function updateSettings(running: RunningImport, stored: Finished['stored']): Promise<string[]> {
  const { source, target } = running.context;
  const settings = await source.topicSettings([...running.topics.keys()]);
  const notes = await mapConcurrently([...running.topics], concurrentCalls, async ([name, { plan, partitions }]) => {
    const { config } = await target.admin.describeTopic(name, target.bounds);
    const current = new Map(config.map(({ name, value }) => [name, value]));
    const inKafka = settingsFor(settings.get(name) ?? [], plan.replicationFactor, current).config;
    const changed = changedSettings(current, inKafka);
    const extents = partitions.flatMap(({ name }) => stored.get(name) ?? []);
    const raised = raisedRetention(new Map([...current, ...Object.entries(changed)]), inKafka, extents);
    const set = { ...changed, ...raised };
    if (Object.keys(set).length > 0) await target.admin.alterTopicConfig(name, { set }, target.bounds);
    running.topics.set(name, { plan: { ...plan, config: { ...plan.config, ...set } }, partitions });
    return [
      ...Object.entries(changed).map(
        ([setting, value]) => `${name}: ${setting} was changed to ${value}, to follow Kafka`,
      ),
      ...Object.entries(raised).map(
        ([setting, value]) => `${name}: ${setting} was raised to ${value}, to keep what Kafka has`,
      ),
    ];
  });
  return notes.flat();
}
